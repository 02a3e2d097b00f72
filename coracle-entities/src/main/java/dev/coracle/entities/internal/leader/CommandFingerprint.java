package dev.coracle.entities.internal.leader;

import dev.coracle.entities.internal.conversion.SchemaToSchemaValueConverter;
import dev.coracle.entities.internal.conversion.SchemaToSchemaValueConverter.Mode;
import dev.coracle.entities.internal.conversion.ValueSchema;
import dev.coracle.entities.internal.format.RowValueFormats;
import dev.coracle.entities.internal.format.SchemaHistory;
import dev.coracle.entities.internal.format.SchemaTaggedValue;
import dev.coracle.entities.internal.schema.EntityRequestTypeRegistry;
import dev.coracle.entities.internal.schema.SchemaVersion;
import dev.coracle.entities.internal.schema.ShardSchemas;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Tells a retry from another command that reuses an idempotency key. A retry may come from another version of the
 * application, and then has other bytes than the original command.
 *
 * @param command the command without its tag
 * @param schema the schema of the command's bytes
 */
record CommandFingerprint(byte[] command, ValueSchema schema) {
    /** Returns a command that has run, in the leader's own schema, which the shard has recorded. */
    static CommandFingerprint of(byte[] request, ShardSchemas schemas) {
        CommandFingerprint sent = asSent(request, schemas);
        SchemaVersion.RequestClass own = schemas.own.classNamed(EntityRequestTypeRegistry.classOf(sent.command));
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
            // The application's constructors and migrations may throw anything, which must not stop the replica.
            return sent;
        }
    }

    private static CommandFingerprint asSent(byte[] request, ShardSchemas schemas) {
        SchemaTaggedValue tagged = new SchemaTaggedValue(request);
        String role = tagged.isTagged() ? "" : ShardSchemas.roleOfRequest(request);
        return new CommandFingerprint(tagged.value(), schemas.writerOf(tagged, role, schemas.own.requests.schema));
    }

    /** Returns true if a request is a retry of the command whose outcome is stored. */
    static boolean isRetry(byte[] request, RowValueFormats.Kept kept, ShardSchemas schemas) {
        SchemaTaggedValue tagged = new SchemaTaggedValue(request);
        boolean hasSameSchema =
                kept.commandSchema() == 0 || !tagged.isTagged() || kept.commandSchema() == tagged.schemaId();
        if (hasSameSchema && checksum(tagged.value()) == kept.fingerprint()) {
            return true;
        }
        try {
            ValueSchema original = schemaOf(kept, SchemaHistory.REQUEST + schemas.untaggedNameOf(request), schemas);
            return asSent(request, schemas).matches(original, kept)
                    || of(request, schemas).matches(original, kept);
        } catch (Throwable undecodable) {
            return false;
        }
    }

    /** Returns the schema of a stored outcome's command. {@code role} matters only if the outcome has no schema ID. */
    static @Nullable ValueSchema schemaOf(RowValueFormats.Kept kept, String role, ShardSchemas schemas) {
        byte[] imported = kept.importedSchema();
        return imported == null
                ? schemas.find(kept.commandSchema(), role)
                : ValueSchema.withId(kept.commandSchema(), () -> imported);
    }

    /**
     * Converts this command to the original's schema, and compares the checksums. If a field of the original cannot be
     * restored, for example because the field was dropped, compares only the classes.
     */
    private boolean matches(@Nullable ValueSchema original, RowValueFormats.Kept kept) {
        if (original == null || !original.type.fields.get(0).matches(schema.type.fields.get(0))) {
            return false;
        }
        SchemaToSchemaValueConverter conversion =
                new SchemaToSchemaValueConverter(schema.type, original.type, Mode.LENIENT, List.of());
        return !conversion.isComplete()
                || checksum(conversion.convert(command, schema, original)) == kept.fingerprint();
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
