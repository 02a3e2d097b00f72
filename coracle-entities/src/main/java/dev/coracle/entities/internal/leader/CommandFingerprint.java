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
 * Identifies a command, in order to distinguish a retry from a different command with the same idempotency key.
 * Comparing bytes is not enough, because another version of the application may encode the retry differently.
 *
 * @param command the encoded command without its schema tag
 * @param schema the schema of the command's bytes
 */
record CommandFingerprint(byte[] command, ValueSchema schema) {
    /**
     * Returns the fingerprint of a command that has run. The command is converted to the leader's schema first, because
     * the shard stores that schema and can look it up when a retry arrives.
     */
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
