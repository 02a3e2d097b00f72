package dev.coracle.internal.foundation.records;

import dev.coracle.Codec;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Tests whether another process can decode a value, given only the schema of its codec. */
public final class ForeignDecoder {
    private final GenericValueCodec records;

    /**
     * Creates a decoder for the first codec of a schema.
     *
     * @throws IllegalArgumentException if the schema is corrupt, or has a type that this release does not know
     */
    public ForeignDecoder(CodecSchema schema) {
        CodecSchema.Part root = schema.codecs().get(0);
        for (int depth = 0; depth < BinaryValueWriter.MAX_DEPTH && isWrapper(schema.typeOf(root)); depth++) {
            root = schema.typeOf(root).parts().get(0);
        }
        records = new GenericValueCodec(new CodecSchema(List.of(root), schema.types()), true);
    }

    private static boolean isWrapper(CodecSchema.Type type) {
        return (type.kind().equals(CodecSchema.NULLABLE) || type.kind().equals(CodecSchema.LIST))
                && !type.parts().isEmpty();
    }

    /** Returns why a value that {@code writer} has encoded cannot be decoded, or null if it can. */
    public @Nullable String problem(Codec<?> writer, byte[] value) {
        try {
            WrappedRecordCodecs.mapRecords(writer, value, bytes -> {
                records.decode(bytes);
                return bytes;
            });
            return null;
        } catch (IllegalArgumentException e) {
            return String.valueOf(e.getMessage());
        }
    }
}
