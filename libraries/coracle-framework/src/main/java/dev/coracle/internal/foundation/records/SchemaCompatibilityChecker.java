package dev.coracle.internal.foundation.records;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Finds the incompatible changes between two versions of a codec's schema.
 *
 * <p>Undoing a compatible change also counts as compatible, because the application may have been rolled back. An
 * example is removing a record's last component. This is safe because a stored value that uses the removed component
 * fails to decode instead of being misread.
 */
public final class SchemaCompatibilityChecker {
    /**
     * An incompatible schema change.
     *
     * @param key the text from which the change's ID is computed. IDs are stored, so a rename's key must not change
     */
    public record Change(Kind kind, String text, String key) {
        public enum Kind {
            /** A record component has changed its position. */
            MOVED,
            /** A position has another name, so its component was either renamed or replaced. */
            RENAMED,
            /** A type's encoding has changed. */
            RETYPED,
            /** Permitted subtypes or constants were both added and removed. */
            ALTERNATIVES
        }

        Change(Kind kind, String text) {
            this(kind, text, text);
        }
    }

    /** A part of one of the new schema's types. */
    private record Position(int type, int part) {}

    private final CodecSchema before;
    private final CodecSchema after;
    private final Set<List<Integer>> compared = new HashSet<>();
    private final Map<Change, List<Position>> changes = new LinkedHashMap<>();

    /** The part that is being compared. */
    private Position current = new Position(0, 0);

    private boolean removed;

    private SchemaCompatibilityChecker(CodecSchema before, CodecSchema after) {
        this.before = before;
        this.after = after;
    }

    public static List<Change> forbidden(CodecSchema before, CodecSchema after) {
        SchemaCompatibilityChecker search = new SchemaCompatibilityChecker(before, after);
        search.compareByName(before.codecs(), after.codecs());
        return List.copyOf(search.changes.keySet());
    }

    /** Returns the new schema, in which each record ends before its first component that has one of the given changes. */
    static CodecSchema cutAt(List<Change> refused, CodecSchema before, CodecSchema after) {
        SchemaCompatibilityChecker search = new SchemaCompatibilityChecker(before, after);
        search.compareByName(before.codecs(), after.codecs());
        List<CodecSchema.Type> types = new ArrayList<>(after.types());
        for (Change change : refused) {
            for (Position cut : search.changes.getOrDefault(change, List.of())) {
                CodecSchema.Type type = types.get(cut.type);
                List<CodecSchema.Part> parts =
                        type.parts().stream().limit(cut.part).toList();
                types.set(cut.type, new CodecSchema.Type(type.kind(), type.name(), parts));
            }
        }
        return new CodecSchema(after.codecs(), types);
    }

    private void add(Change change) {
        changes.computeIfAbsent(change, key -> new ArrayList<>()).add(current);
    }

    /**
     * Returns whether the new schema lacks any components, permitted types or constants of the old one, as happens
     * after a rollback.
     */
    public static boolean removesAny(CodecSchema before, CodecSchema after) {
        SchemaCompatibilityChecker search = new SchemaCompatibilityChecker(before, after);
        search.compareByName(before.codecs(), after.codecs());
        return search.removed;
    }

    private void compareByName(List<CodecSchema.Part> oldParts, List<CodecSchema.Part> newParts) {
        List<String> oldNames = names(oldParts);
        for (CodecSchema.Part part : newParts) {
            int position = oldNames.indexOf(CodecSchemaMerger.plainName(part));
            if (position >= 0) {
                compare(part.name(), oldParts.get(position), part);
            }
        }
    }

    private void compare(String where, CodecSchema.Part oldPart, CodecSchema.Part newPart) {
        CodecSchema.Type old = before.typeOf(oldPart);
        CodecSchema.Type now = after.typeOf(newPart);
        if (!old.kind().equals(now.kind())) {
            add(new Change(Change.Kind.RETYPED, where + " changed from " + text(old) + " to " + text(now)));
        } else if (now.kind().equals(CodecSchema.RECORD)) {
            if (compared.add(List.of(oldPart.type(), newPart.type()))) {
                Position outer = current;
                compareComponents(old, now, newPart.type());
                current = outer;
            }
        } else if (now.kind().equals(CodecSchema.SEALED) || now.kind().equals(CodecSchema.ENUM)) {
            if (compared.add(List.of(oldPart.type(), newPart.type()))) {
                compareAlternatives(where, old, now);
            }
        } else {
            for (int i = 0; i < Math.min(old.parts().size(), now.parts().size()); i++) {
                compare(where, old.parts().get(i), now.parts().get(i));
            }
        }
    }

    private void compareComponents(CodecSchema.Type old, CodecSchema.Type now, int nowIndex) {
        List<String> oldNames = names(old.parts());
        removed |= now.parts().size() < oldNames.size();
        for (int i = 0; i < now.parts().size(); i++) {
            CodecSchema.Part part = now.parts().get(i);
            String where = now.name() + "." + part.name();
            current = new Position(nowIndex, i);
            int position = oldNames.indexOf(part.name());
            if (position >= 0 && position != i) {
                add(new Change(Change.Kind.MOVED, where + " moved from position " + (position + 1) + " to " + (i + 1)));
            } else if (i < oldNames.size()) {
                CodecSchema.Part oldPart = old.parts().get(i);
                // If the old component has moved or had another type, that change is reported instead.
                if (position < 0
                        && !names(now.parts()).contains(oldNames.get(i))
                        && before.typeOf(oldPart)
                                .kind()
                                .equals(after.typeOf(part).kind())) {
                    String was = old.name() + "." + oldNames.get(i);
                    String text = where + " is in the place of "
                            + (oldPart.name().startsWith(CodecSchemaMerger.REMOVED) ? "the removed " : "")
                            + oldNames.get(i);
                    String key = i + " " + (was.compareTo(where) < 0 ? was + " " + where : where + " " + was);
                    add(new Change(Change.Kind.RENAMED, text, key));
                }
                compare(where, oldPart, part);
            }
        }
    }

    /**
     * Compares two versions of a sealed interface or enum by the names of their permitted subtypes or constants. An
     * upgrade may add names, and a rollback may remove names. Doing both is reported as incompatible, because it
     * indicates a rename or an unrelated type.
     */
    private void compareAlternatives(String where, CodecSchema.Type old, CodecSchema.Type now) {
        List<String> lost = namesOnlyIn(old, now);
        List<String> gained = namesOnlyIn(now, old);
        removed |= !lost.isEmpty();
        if (!lost.isEmpty() && !gained.isEmpty()) {
            add(new Change(
                    Change.Kind.ALTERNATIVES, where + ": " + text(now) + " has " + gained + " in place of " + lost));
        }
        compareByName(old.parts(), now.parts());
    }

    private static List<String> namesOnlyIn(CodecSchema.Type type, CodecSchema.Type other) {
        List<String> others = names(other.parts());
        return type.parts().stream()
                .map(CodecSchema.Part::name)
                .filter(name -> !name.startsWith(CodecSchemaMerger.REMOVED) && !others.contains(name))
                .toList();
    }

    static List<String> names(List<CodecSchema.Part> parts) {
        return parts.stream().map(CodecSchemaMerger::plainName).toList();
    }

    private static String text(CodecSchema.Type type) {
        return switch (type.kind()) {
            case CodecSchema.RECORD, CodecSchema.ENUM -> type.kind() + " " + type.name();
            case CodecSchema.SEALED -> "sealed interface " + type.name();
            default -> type.name();
        };
    }
}
