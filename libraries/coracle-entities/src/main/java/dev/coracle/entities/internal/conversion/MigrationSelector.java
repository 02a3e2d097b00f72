package dev.coracle.entities.internal.conversion;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Selects the functions that lead from a written type's revision to the reader's. Each function increases the revision,
 * and the converter copies fields only between equal revisions. No function can therefore be skipped or repeated.
 */
final class MigrationSelector {
    /**
     * The result of a selection.
     *
     * @param path the functions to apply, in order
     * @param isDetermined if false, the value must be refused, and the path only serves to explain the refusal
     */
    record Selection(List<ValueMigration> path, boolean isDetermined) {
        static final Selection NONE = new Selection(List.of(), true);
    }

    private final SchemaTypeNode from;
    private final SchemaTypeNode to;
    private final List<ValueMigration> migrations;
    private final List<List<ValueMigration>> paths;

    MigrationSelector(SchemaTypeNode from, SchemaTypeNode to, List<ValueMigration> migrations) {
        this.from = from;
        this.to = to;
        this.migrations = migrations;
        boolean isUpToDate = to.canBeRevised() && from.revision >= to.revision;
        paths = isUpToDate ? List.of() : pathsBetween(from, to, migrations, (function, rest) -> true);
    }

    /** Returns true if functions without revisions may be involved, which only {@link MigrationInference} can select. */
    boolean needsInference() {
        return !from.isRevised()
                && (!to.isRevised() || !from.kind.equals(to.kind) || from.hasFunctions() || paths.size() > 1);
    }

    /**
     * Selects the shortest path. If different classes have the written revision, one must be a copy of the written type.
     *
     * @param fits tests whether all written fields have a declared place in a function's input
     */
    Selection select(Predicate<ValueMigration> fits) {
        List<List<ValueMigration>> fitting =
                paths.stream().filter(path -> fits.test(path.get(0))).toList();
        if (fitting.isEmpty()) {
            return paths.isEmpty() ? Selection.NONE : new Selection(paths.get(0), false);
        }
        SchemaTypeNode input = fitting.get(0).get(0).input();
        boolean hasOneInput = fitting.stream()
                .allMatch(path -> input.hasSameStructure(path.get(0).input()));
        return fitting.stream()
                .filter(path -> hasOneInput || from.isDescribedBy(path.get(0).input(), to))
                .findFirst()
                .map(path -> new Selection(path, true))
                .orElse(new Selection(fitting.get(0), false));
    }

    /** Returns true if another path to a revised type suits the written type as well as the selected one. */
    boolean hasRival(Selection selection) {
        return to.isRevised()
                && !selection.path().isEmpty()
                && alternativesTo(selection.path()).anyMatch(selection.path().get(0)::hasTwinInput);
    }

    /** Returns the first functions of the paths that neither extend the given path nor are a part of it. */
    Stream<ValueMigration> alternativesTo(List<ValueMigration> path) {
        return pathsBetween(from, to, migrations, (function, rest) -> true).stream()
                .filter(other -> !path.contains(other.get(0)) && !other.contains(path.get(0)))
                .map(other -> other.get(0));
    }

    /**
     * Returns true if a function is new to the writer and takes the written fields, although the revision is unchanged.
     */
    boolean lacksNewRevision(ValueMigration function) {
        if (from.revision != to.revision || !function.produces(to)) {
            return false;
        }
        List<String> layout = List.of(ValueMigration.layoutOf(from));
        return layout.contains(ValueMigration.layoutOf(function.input()))
                && Collections.frequency(from.migratedFrom, layout) < Collections.frequency(to.migratedFrom, layout);
    }

    /** Returns true if other functions lead from the same revision to the reader's type. */
    boolean repeatsRevision(ValueMigration function) {
        return pathsBetween(function.input(), to, migrations, (first, rest) -> true).stream()
                .anyMatch(path -> !path.get(0).equals(function));
    }

    /**
     * Returns the chains of functions that start at the revision of {@code from} and end at {@code to}, shortest first.
     *
     * @param mayPrecede tests whether a function may be put in front of a chain
     */
    static List<List<ValueMigration>> pathsBetween(
            SchemaTypeNode from,
            SchemaTypeNode to,
            List<ValueMigration> migrations,
            BiPredicate<ValueMigration, List<ValueMigration>> mayPrecede) {
        Set<ValueMigration> seen = new HashSet<>();
        List<List<ValueMigration>> paths = new ArrayList<>();
        paths.add(List.of());
        for (int i = 0; i < paths.size(); i++) {
            List<ValueMigration> rest = paths.get(i);
            for (ValueMigration function : migrations) {
                if (function.produces(rest.isEmpty() ? to : rest.get(0).input())
                        && mayPrecede.test(function, rest)
                        && seen.add(function)) {
                    paths.add(Stream.concat(Stream.of(function), rest.stream()).toList());
                }
            }
        }
        paths.removeIf(path -> path.isEmpty() || path.get(0).input().revision != from.revision);
        return paths;
    }
}
