package dev.coracle.entities.internal.leader;

import dev.coracle.entities.internal.conversion.SchemaToSchemaValueConverter;
import dev.coracle.entities.internal.conversion.SchemaToSchemaValueConverter.Mode;
import dev.coracle.entities.internal.conversion.SchemaTypeNode;
import dev.coracle.entities.internal.conversion.ValueSchema;
import dev.coracle.entities.internal.format.RowValueFormats;
import dev.coracle.entities.internal.format.SchemaHistory;
import dev.coracle.entities.internal.format.SchemaTaggedValue;
import dev.coracle.entities.internal.schema.SchemaVersion;
import dev.coracle.entities.internal.schema.ShardSchemas;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a command, in order to distinguish a retry from a different command with the same idempotency key.
 * Comparing bytes is not enough, because another version of the application may encode the retry differently.
 *
 * @param command the encoded command without its schema tag
 * @param schema the schema of the command's bytes
 */
record CommandFingerprint(byte[] command, ValueSchema schema) {
    /**
     * Returns the fingerprint of a command that has run. If the shard can look up the sender's schema later, the command
     * stays as it was sent, so that a leader of any version recognizes an identical retry.
     */
    static CommandFingerprint of(byte[] request, ShardSchemas schemas) {
        return schemas.recorded().isTag(new SchemaTaggedValue(request).schemaId())
                ? asSent(request, schemas)
                : inOwnSchema(request, schemas);
    }

    private static CommandFingerprint inOwnSchema(byte[] request, ShardSchemas schemas) {
        CommandFingerprint sent = asSent(request, schemas);
        SchemaVersion.RequestClass own = schemas.own.classNamed(new SchemaTaggedValue(sent.command).className());
        if (own != null
                && schemas.own.requests.conversionFrom(sent.schema, Mode.STRICT).isPositional()) {
            return new CommandFingerprint(sent.command, own.schema());
        }
        try {
            Object decoded = schemas.decodeRequest(request);
            return new CommandFingerprint(
                    schemas.type.requests().encode(decoded),
                    schemas.own.classOf(decoded).schema());
        } catch (Throwable undecodable) {
            // Fall back to the command as it was sent. Decoding runs the application's constructors and migrations, and
            // their exceptions must not stop the replica.
            return sent;
        }
    }

    private static CommandFingerprint asSent(byte[] request, ShardSchemas schemas) {
        SchemaTaggedValue tagged = new SchemaTaggedValue(request);
        String role = tagged.isTagged() ? "" : ShardSchemas.roleOfRequest(request);
        return new CommandFingerprint(tagged.value(), schemas.writerOf(tagged, role, schemas.own.requests.schema));
    }

    /**
     * Returns true if a request is a retry of the command whose outcome is stored. Only that command's checksum is
     * known, and functions cannot be reversed, so a request that a function may have derived from it counts as a retry.
     */
    static boolean isRetry(byte[] request, RowValueFormats.Kept kept, ShardSchemas schemas) {
        SchemaTaggedValue tagged = new SchemaTaggedValue(request);
        boolean hasSameSchema =
                kept.commandSchema() == 0 || !tagged.isTagged() || kept.commandSchema() == tagged.schemaId();
        if (hasSameSchema && checksum(tagged.value()) == kept.fingerprint()) {
            return true;
        }
        try {
            ValueSchema original = schemaOf(kept, SchemaHistory.REQUEST + schemas.untaggedNameOf(request), schemas);
            CommandFingerprint sent = asSent(request, schemas);
            CommandFingerprint converted = inOwnSchema(request, schemas);
            if (sent.matches(original, kept) || converted.matches(original, kept)) {
                return true;
            }
            if (original == null) {
                return false;
            }
            if (converted.schema.id == original.id && needsFunction(sent.schema, schemas)) {
                // The leader has applied the functions between the two schemas, and the checksums still differ.
                return false;
            }
            CommandFingerprint retry = sent.hasClassOf(original) ? sent : converted;
            if (retry.hasClassOf(original)) {
                return hasFunctionSince(retry.schema, original) || hasFunctionSince(original, retry.schema);
            }
            // The function for a removed command may return any of the remaining commands.
            return !hasClass(original, schemas) && needsFunction(original, schemas) && hasClass(sent.schema, schemas);
        } catch (Throwable undecodable) {
            return false;
        }
    }

    /**
     * Returns true if the commands have different classes, one of which the leader neither has nor converts. Another
     * version may then have a function that converts one command to the other.
     */
    static boolean needsOtherVersion(byte[] request, RowValueFormats.Kept kept, ShardSchemas schemas) {
        try {
            CommandFingerprint sent = asSent(request, schemas);
            ValueSchema original = schemaOf(kept, "", schemas);
            return original != null
                    && !sent.hasClassOf(original)
                    && Stream.of(sent.schema, original)
                            .anyMatch(each -> !hasClass(each, schemas) && !needsFunction(each, schemas));
        } catch (RuntimeException corrupt) {
            return false;
        }
    }

    /** Returns true if a retry has another class than the command that has run. */
    static boolean hasOtherClass(byte[] retry, RowValueFormats.Kept kept, ShardSchemas schemas) {
        long id = kept.commandSchema();
        if (id == 0 || id == new SchemaTaggedValue(retry).schemaId()) {
            return false;
        }
        ValueSchema original = schemaOf(kept, "", schemas);
        return original != null && !asSent(retry, schemas).hasClassOf(original);
    }

    private static boolean hasClass(ValueSchema command, ShardSchemas schemas) {
        return schemas.own.requests.schema.type.fields.stream().anyMatch(command.type.fields.get(0)::matches);
    }

    private static boolean needsFunction(ValueSchema command, ShardSchemas schemas) {
        SchemaToSchemaValueConverter conversion = schemas.own.requests.conversionFrom(command, Mode.STRICT);
        return conversion.convertsRemovedSubtype() || !conversion.functions.isEmpty();
    }

    /** Ignores types with revisions, because {@link #matches} already notices their functions. */
    private static boolean hasFunctionSince(ValueSchema newer, ValueSchema older) {
        return newer.type.reachableTypes().stream()
                .filter(type -> type.hasFunctions() && !type.isRevised())
                .anyMatch(type -> older.type.reachableTypes().stream().noneMatch(old -> hasPassedFunctions(old, type)));
    }

    private static boolean hasPassedFunctions(SchemaTypeNode old, SchemaTypeNode type) {
        // A schema lists functions only by their inputs' fields, which several removed subtypes may share.
        boolean hasRemovedOption = type.isChoice()
                && old.fields.stream().anyMatch(option -> type.fields.stream().noneMatch(option::matches));
        return (!hasRemovedOption && !type.hasFunctionUnknownTo(old))
                // The untagged schema lists no functions.
                || (old.name.equals(type.name) && old.hasSameStructure(type));
    }

    private boolean hasClassOf(ValueSchema other) {
        return other.type.fields.get(0).matches(schema.type.fields.get(0));
    }

    /**
     * Returns the schema of the command whose outcome is stored for an idempotency key. If no schema ID was stored with
     * the outcome, the schema is looked up under the name {@code role}.
     */
    static @Nullable ValueSchema schemaOf(RowValueFormats.Kept kept, String role, ShardSchemas schemas) {
        byte[] imported = kept.importedSchema();
        return imported == null
                ? schemas.find(kept.commandSchema(), role)
                : ValueSchema.withId(kept.commandSchema(), () -> imported);
    }

    /**
     * Checks whether this command is a retry of the one that produced {@code kept}. Converts this command to the schema
     * {@code original}, and compares the checksums. If the conversion cannot fill every field, for example because a
     * field was dropped, compares only the command classes.
     */
    private boolean matches(@Nullable ValueSchema original, RowValueFormats.Kept kept) {
        if (original == null || !hasClassOf(original)) {
            return false;
        }
        SchemaToSchemaValueConverter conversion =
                new SchemaToSchemaValueConverter(schema.type, original.type, Mode.LENIENT, List.of());
        try {
            return !conversion.isComplete()
                    || checksum(conversion.convert(command, schema, original)) == kept.fingerprint();
        } catch (IllegalArgumentException notRepresentable) {
            return false;
        }
    }

    /** Returns the CRC-32C and the length of the command. */
    long checksum() {
        return checksum(command);
    }

    private static long checksum(byte[] command) {
        CRC32C checksum = new CRC32C();
        checksum.update(command);
        return checksum.getValue() << Integer.SIZE | command.length;
    }
}
