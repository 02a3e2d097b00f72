package dev.coracle.internal.records;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Finds the incompatible changes between two schemas. The reverse of an allowed change is accepted too, since it may be
 * a rollback. If a stored value uses a part that was rolled back, decoding fails rather than misreading the value.
 */
public final class ShapeChanges {
    /**
     * An incompatible schema change.
     *
     * @param moved whether a record component has changed its position
     */
    public record Change(String text, boolean moved) {}

    private final Shape before;
    private final Shape after;
    private final Set<List<Integer>> compared = new HashSet<>();
    private final List<Change> changes = new ArrayList<>();
    private boolean removed;

    private ShapeChanges(Shape before, Shape after) {
        this.before = before;
        this.after = after;
    }

    public static List<Change> forbidden(Shape before, Shape after) {
        ShapeChanges search = new ShapeChanges(before, after);
        search.compareByName(before.codecs(), after.codecs());
        return search.changes.stream().distinct().toList();
    }

    /**
     * Returns whether the new schema lacks any components, permitted types or constants of the old one, as happens
     * after a rollback.
     */
    public static boolean removesAny(Shape before, Shape after) {
        ShapeChanges search = new ShapeChanges(before, after);
        search.compareByName(before.codecs(), after.codecs());
        return search.removed;
    }

    private void compareByName(List<Shape.Part> oldParts, List<Shape.Part> newParts) {
        List<String> oldNames = names(oldParts);
        for (Shape.Part part : newParts) {
            int position = oldNames.indexOf(part.name());
            if (position >= 0) {
                compare(part.name(), oldParts.get(position), part);
            }
        }
    }

    private void compare(String where, Shape.Part oldPart, Shape.Part newPart) {
        Shape.Type old = before.types().get(oldPart.type());
        Shape.Type now = after.types().get(newPart.type());
        if (!old.kind().equals(now.kind())) {
            changes.add(new Change(where + " changed from " + text(old) + " to " + text(now), false));
        } else if (now.kind().equals(Shape.RECORD)) {
            if (compared.add(List.of(oldPart.type(), newPart.type()))) {
                compareComponents(old, now);
            }
        } else if (now.kind().equals(Shape.SEALED) || now.kind().equals(Shape.ENUM)) {
            if (compared.add(List.of(oldPart.type(), newPart.type()))) {
                compareAlternatives(where, old, now);
            }
        } else {
            for (int i = 0; i < Math.min(old.parts().size(), now.parts().size()); i++) {
                compare(where, old.parts().get(i), now.parts().get(i));
            }
        }
    }

    private void compareComponents(Shape.Type old, Shape.Type now) {
        List<String> oldNames = names(old.parts());
        removed |= now.parts().size() < oldNames.size();
        for (int i = 0; i < now.parts().size(); i++) {
            Shape.Part part = now.parts().get(i);
            String where = now.name() + "." + part.name();
            int position = oldNames.indexOf(part.name());
            if (position >= 0 && position != i) {
                changes.add(new Change(where + " moved from position " + (position + 1) + " to " + (i + 1), true));
            } else if (position < 0
                    && i < oldNames.size()
                    && old.parts().get(i).name().startsWith(ShapeUnion.REMOVED)) {
                changes.add(new Change(where + " is in the place of the removed " + oldNames.get(i), false));
            } else if (i < oldNames.size()) {
                compare(where, old.parts().get(i), part);
            }
        }
    }

    /**
     * Compares the permitted types or constants of two versions of a type. An upgrade only adds names, and a rollback
     * only removes them. A change that does both is a rename or a different type, and is reported.
     */
    private void compareAlternatives(String where, Shape.Type old, Shape.Type now) {
        List<String> lost = namesOnlyIn(old, now);
        List<String> gained = namesOnlyIn(now, old);
        removed |= !lost.isEmpty();
        if (!lost.isEmpty() && !gained.isEmpty()) {
            changes.add(new Change(where + ": " + text(now) + " has " + gained + " in place of " + lost, false));
        }
        compareByName(old.parts(), now.parts());
    }

    private static List<String> namesOnlyIn(Shape.Type type, Shape.Type other) {
        List<String> others = names(other.parts());
        return type.parts().stream()
                .map(Shape.Part::name)
                .filter(name -> !name.startsWith(ShapeUnion.REMOVED) && !others.contains(name))
                .toList();
    }

    private static List<String> names(List<Shape.Part> parts) {
        return parts.stream().map(ShapeUnion::plainName).toList();
    }

    private static String text(Shape.Type type) {
        return switch (type.kind()) {
            case Shape.RECORD, Shape.ENUM -> type.kind() + " " + type.name();
            case Shape.SEALED -> "sealed interface " + type.name();
            default -> type.name();
        };
    }
}
