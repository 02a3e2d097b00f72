package dev.coracle.store.internal.model;

import dev.coracle.internal.foundation.records.CodecSchema;
import dev.coracle.internal.foundation.records.WriterSchema;
import java.util.ArrayList;
import java.util.List;

/**
 * The form of a map's schema that the leader may delete while the map is empty.
 *
 * <p>It lists the codec twice, the second time without fields. Clients of release 10 assume that a schema is never
 * deleted, and this form keeps them safe. They compare their records with the first entry, but the second seems to lack
 * their fields. Their readers therefore keep comparing, and their writers rewrite the schema in a permanent form.
 */
public final class TemporaryMapSchema {
    private TemporaryMapSchema() {}

    public static boolean isTemporary(WriterSchema recorded) {
        List<CodecSchema.Part> codecs = recorded.declared().codecs();
        return codecs.size() == 2 && codecs.get(0).name().equals(codecs.get(1).name());
    }

    /** Returns the temporary form of a schema with one codec. */
    public static CodecSchema of(CodecSchema schema) {
        CodecSchema.Part codec = schema.codecs().get(0);
        List<CodecSchema.Type> types = new ArrayList<>(schema.types());
        CodecSchema.Part second = addWithoutFields(codec, types);
        return new CodecSchema(List.of(codec, second), types);
    }

    private static CodecSchema.Part addWithoutFields(CodecSchema.Part part, List<CodecSchema.Type> types) {
        CodecSchema.Type type = types.get(part.type());
        boolean isWrapper = type.kind().startsWith("Codec.");
        List<CodecSchema.Part> parts =
                isWrapper ? List.of(addWithoutFields(type.parts().get(0), types)) : List.of();
        types.add(new CodecSchema.Type(type.kind(), type.name(), parts));
        return new CodecSchema.Part(part.name(), types.size() - 1);
    }

    /** Returns a recorded schema without its second entry, if it has one. */
    public static CodecSchema plain(WriterSchema recorded) {
        CodecSchema declared = recorded.declared();
        return new CodecSchema(declared.codecs().stream().limit(1).toList(), declared.types());
    }
}
