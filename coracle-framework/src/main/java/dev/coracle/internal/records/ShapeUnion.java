package dev.coracle.internal.records;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Merges into a schema the parts that only an earlier schema has, and marks them as removed. Stored values may still
 * use those parts, so their positions must not be reused.
 */
public final class ShapeUnion {
    /** The prefix that marks the name of a removed part. No Java identifier starts with it. */
    static final String REMOVED = "-";

    private static final int ABSENT = -1;

    private final Shape before;
    private final Shape after;
    private final List<Shape.Type> types = new ArrayList<>();
    private final Map<List<Integer>, Integer> indexes = new HashMap<>();

    private ShapeUnion(Shape before, Shape after) {
        this.before = before;
        this.after = after;
    }

    /** Returns the union of two schemas. Where they conflict, {@code after} wins. */
    public static Shape of(Shape before, Shape after) {
        ShapeUnion union = new ShapeUnion(before, after);
        return new Shape(union.unite(before.codecs(), after.codecs(), true), union.types);
    }

    static String plainName(Shape.Part part) {
        return part.name().startsWith(REMOVED) ? part.name().substring(REMOVED.length()) : part.name();
    }

    private List<Shape.Part> unite(List<Shape.Part> oldParts, List<Shape.Part> newParts, boolean byName) {
        List<Shape.Part> left = new ArrayList<>(oldParts);
        List<Shape.Part> parts = new ArrayList<>();
        for (Shape.Part part : newParts) {
            Optional<Shape.Part> old = left.stream()
                    .filter(each -> !byName || plainName(each).equals(part.name()))
                    .findFirst();
            old.ifPresent(left::remove);
            parts.add(new Shape.Part(
                    part.name(), indexOf(old.map(Shape.Part::type).orElse(ABSENT), part.type())));
        }
        left.forEach(part -> parts.add(new Shape.Part(REMOVED + plainName(part), indexOf(part.type(), ABSENT))));
        return parts;
    }

    private int indexOf(int oldIndex, int newIndex) {
        int index = types.size();
        Integer known = indexes.putIfAbsent(List.of(oldIndex, newIndex), index);
        if (known != null) {
            return known;
        }
        Shape.Type type = newIndex == ABSENT
                ? before.types().get(oldIndex)
                : after.types().get(newIndex);
        boolean hasOld =
                oldIndex != ABSENT && before.types().get(oldIndex).kind().equals(type.kind());
        // Reserve the type's index before adding its parts, which may refer back to it.
        types.add(type);
        List<Shape.Part> parts = type.kind().equals(Shape.ENUM)
                ? type.parts().stream()
                        .map(constant -> new Shape.Part(constant.name(), index))
                        .toList()
                : unite(
                        hasOld ? before.types().get(oldIndex).parts() : List.of(),
                        newIndex == ABSENT ? List.of() : type.parts(),
                        type.kind().equals(Shape.SEALED));
        types.set(index, new Shape.Type(type.kind(), type.name(), parts));
        return index;
    }
}
