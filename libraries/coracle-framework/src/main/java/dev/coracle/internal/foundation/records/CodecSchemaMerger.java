package dev.coracle.internal.foundation.records;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Merges an earlier schema into the current one. Record components, permitted types and enum constants that only the
 * earlier schema has are kept, and marked as removed. Stored values may still use them, so their positions must not be
 * reused.
 */
public final class CodecSchemaMerger {
    /**
     * The prefix that marks a record component, subtype or enum constant as removed. No Java identifier starts with it.
     */
    static final String REMOVED = "-";

    private static final int ABSENT = -1;

    private final CodecSchema before;
    private final CodecSchema after;
    private final List<CodecSchema.Type> types = new ArrayList<>();
    private final Map<List<Integer>, Integer> indexes = new HashMap<>();

    private CodecSchemaMerger(CodecSchema before, CodecSchema after) {
        this.before = before;
        this.after = after;
    }

    /** Returns the union of two schemas. Where they conflict, {@code after} wins. */
    public static CodecSchema of(CodecSchema before, CodecSchema after) {
        CodecSchemaMerger union = new CodecSchemaMerger(before, after);
        return new CodecSchema(union.unite(before.codecs(), after.codecs(), true), union.types);
    }

    static String plainName(CodecSchema.Part part) {
        return plainName(part.name());
    }

    static String plainName(String name) {
        return name.startsWith(REMOVED) ? name.substring(REMOVED.length()) : name;
    }

    private List<CodecSchema.Part> unite(
            List<CodecSchema.Part> oldParts, List<CodecSchema.Part> newParts, boolean byName) {
        List<CodecSchema.Part> left = new ArrayList<>(oldParts);
        List<CodecSchema.Part> parts = new ArrayList<>();
        for (CodecSchema.Part part : newParts) {
            Optional<CodecSchema.Part> old = left.stream()
                    .filter(each -> !byName || plainName(each).equals(plainName(part)))
                    .findFirst();
            old.ifPresent(left::remove);
            parts.add(new CodecSchema.Part(
                    part.name(), indexOf(old.map(CodecSchema.Part::type).orElse(ABSENT), part.type())));
        }
        left.forEach(part -> parts.add(new CodecSchema.Part(REMOVED + plainName(part), indexOf(part.type(), ABSENT))));
        return parts;
    }

    private int indexOf(int oldIndex, int newIndex) {
        int index = types.size();
        Integer known = indexes.putIfAbsent(List.of(oldIndex, newIndex), index);
        if (known != null) {
            return known;
        }
        CodecSchema.Type type = newIndex == ABSENT
                ? before.types().get(oldIndex)
                : after.types().get(newIndex);
        boolean hasOld =
                oldIndex != ABSENT && before.types().get(oldIndex).kind().equals(type.kind());
        // Reserve the type's index before adding its parts, which may refer back to it.
        types.add(type);
        List<CodecSchema.Part> parts = type.kind().equals(CodecSchema.ENUM)
                ? type.parts().stream()
                        .map(constant -> new CodecSchema.Part(constant.name(), index))
                        .toList()
                : unite(
                        hasOld ? before.types().get(oldIndex).parts() : List.of(),
                        newIndex == ABSENT ? List.of() : type.parts(),
                        type.kind().equals(CodecSchema.SEALED));
        types.set(index, new CodecSchema.Type(type.kind(), type.name(), parts));
        return index;
    }
}
