package dev.coracle.internal.records;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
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
     * @param moved whether a record component has changed its position
     */
    public record Change(String text, boolean moved) {}

    private final CodecSchema before;
    private final CodecSchema after;
    private final Set<List<Integer>> compared = new HashSet<>();
    private final List<Change> changes = new ArrayList<>();
    private boolean removed;

    private SchemaCompatibilityChecker(CodecSchema before, CodecSchema after) {
        this.before = before;
        this.after = after;
    }

    public static List<Change> forbidden(CodecSchema before, CodecSchema after) {
        SchemaCompatibilityChecker search = new SchemaCompatibilityChecker(before, after);
        search.compareByName(before.codecs(), after.codecs());
        return search.changes.stream().distinct().toList();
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
            int position = oldNames.indexOf(part.name());
            if (position >= 0) {
                compare(part.name(), oldParts.get(position), part);
            }
        }
    }

    private void compare(String where, CodecSchema.Part oldPart, CodecSchema.Part newPart) {
        CodecSchema.Type old = before.types().get(oldPart.type());
        CodecSchema.Type now = after.types().get(newPart.type());
        if (!old.kind().equals(now.kind())) {
            changes.add(new Change(where + " changed from " + text(old) + " to " + text(now), false));
        } else if (now.kind().equals(CodecSchema.RECORD)) {
            if (compared.add(List.of(oldPart.type(), newPart.type()))) {
                compareComponents(old, now);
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

    private void compareComponents(CodecSchema.Type old, CodecSchema.Type now) {
        List<String> oldNames = names(old.parts());
        removed |= now.parts().size() < oldNames.size();
        for (int i = 0; i < now.parts().size(); i++) {
            CodecSchema.Part part = now.parts().get(i);
            String where = now.name() + "." + part.name();
            int position = oldNames.indexOf(part.name());
            if (position >= 0 && position != i) {
                changes.add(new Change(where + " moved from position " + (position + 1) + " to " + (i + 1), true));
            } else if (position < 0
                    && i < oldNames.size()
                    && old.parts().get(i).name().startsWith(CodecSchemaMerger.REMOVED)) {
                changes.add(new Change(where + " is in the place of the removed " + oldNames.get(i), false));
            } else if (i < oldNames.size()) {
                compare(where, old.parts().get(i), part);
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
            changes.add(new Change(where + ": " + text(now) + " has " + gained + " in place of " + lost, false));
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

    private static List<String> names(List<CodecSchema.Part> parts) {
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
