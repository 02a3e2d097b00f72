package dev.coracle.internal.management.backup;

import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.records.WriterSchema;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The last entry of a backup whose data has records. It has no data, and its context is "CoraShape" followed by the
 * {@link WriterSchema}. Older releases restore it as an ordinary empty entry, whereas they would refuse a new field.
 */
public final class BackupSchemaEntry {
    private static final byte[] MAGIC = "CoraShape".getBytes(StandardCharsets.US_ASCII);

    private BackupSchemaEntry() {}

    public static Entry of(long term, long index, WriterSchema schema) {
        byte[] context = new ByteWriter()
                .rest(MAGIC)
                .rest(schema.withAccepted(Set.of()).encode())
                .toByteArray();
        return new Entry(term, index, EntryType.NORMAL, null, context);
    }

    /** Returns the schema in an entry, or null if it is an ordinary entry. */
    static @Nullable WriterSchema schemaIn(Entry entry) {
        byte[] context = entry.context();
        return entry.isEmpty()
                        && context != null
                        && context.length > MAGIC.length
                        && Arrays.equals(context, 0, MAGIC.length, MAGIC, 0, MAGIC.length)
                ? WriterSchema.decodeOrUnknown(Arrays.copyOfRange(context, MAGIC.length, context.length))
                : null;
    }
}
