package dev.coracle.entities.internal.conversion;

import dev.coracle.entities.internal.conversion.MigrationSelector.Selection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.Predicate;

/**
 * Infers which functions a value needs if the application has declared functions without increasing a revision. Such a
 * schema lists only the signatures of its functions' inputs. {@link ConversionConsistencyCheck} verifies the result
 * against the shard's history.
 */
final class MigrationInference {
    private final SchemaTypeNode from;
    private final SchemaTypeNode to;
    private final List<ValueMigration> migrations;
    private final BiPredicate<SchemaTypeNode, SchemaTypeNode> fits;

    /** The paths that consist of functions which the value may still need, shortest first. */
    private final List<List<ValueMigration>> paths;

    /**
     * Prepares the inference for one pair of types.
     *
     * @param fits tests whether all fields of one type have a declared place in another type
     */
    MigrationInference(
            SchemaTypeNode from,
            SchemaTypeNode to,
            List<ValueMigration> migrations,
            BiPredicate<SchemaTypeNode, SchemaTypeNode> fits) {
        this.from = from;
        this.to = to;
        this.migrations = migrations;
        this.fits = fits;
        // A value that lists a function has passed the earlier ones, unless they have the same signature.
        paths = MigrationSelector.pathsBetween(
                from,
                to,
                migrations,
                (function, rest) ->
                        !hasPassed(function) && (rest.isEmpty() || !isListed(rest.get(0)) || isListed(function)));
    }

    /**
     * Selects the recorded function, or else one whose input is a copy of the type, or else the earliest that fits.
     *
     * @param isRecorded tests whether the shard has recorded a function as the first one for the written type
     * @param isUpToDate whether the shard's history shows that no function has been added since the type was written
     */
    Selection select(Predicate<ValueMigration> isRecorded, boolean isUpToDate) {
        if (from.kind.equals("Void")) {
            return Selection.NONE;
        }
        List<List<ValueMigration>> recorded = filter(paths, path -> isRecorded.test(path.get(0)));
        if (recorded.isEmpty() && from.hasFunctions()) {
            // If the recorded function returns to an earlier layout, the next one looks as if the value had passed it.
            recorded = filter(
                    MigrationSelector.pathsBetween(from, to, migrations, (function, rest) -> true),
                    path -> !hasPassed(path.get(0)) && isRecorded.test(path.get(0)));
        }
        if (recorded.isEmpty() && (paths.isEmpty() || from.hasSameStructure(to))) {
            return Selection.NONE;
        }
        List<List<ValueMigration>> fitting = recorded.isEmpty() ? fittingPaths() : recorded;
        List<List<ValueMigration>> exact = filter(fitting, path -> from.hasSameStructure(startOf(path)));
        if (exact.isEmpty()) {
            exact = filter(fitting, path -> from.isDescribedBy(startOf(path), to));
        }
        if (!exact.isEmpty()) {
            return new Selection(exact.get(0), true);
        }
        return recorded.isEmpty() ? withoutExactInput(fitting, isUpToDate) : earliestOf(recorded, true);
    }

    private Selection withoutExactInput(List<List<ValueMigration>> fitting, boolean isUpToDate) {
        boolean listsAllFunctions =
                !to.hasFunctionUnknownTo(from) && from.migratedFrom.size() >= to.migratedFrom.size();
        if (from.hasFunctions() && listsAllFunctions && from.isDescribedBy(to, to)) {
            // Only nested classes have changed since the value was written.
            return Selection.NONE;
        }
        List<List<ValueMigration>> copies = filter(paths, path -> from.isDescribedBy(startOf(path), to));
        if (copies.isEmpty() && fitting.isEmpty() && to.isRevised()) {
            copies = filter(paths, path -> isReorderedInput(path.get(0)));
        }
        if (!copies.isEmpty()) {
            // The function is meant for this type, but a nested class lacks a declaration.
            return new Selection(copies.get(0), false);
        }
        List<List<ValueMigration>> open = filter(
                fitting,
                path -> path.stream()
                        .noneMatch(function -> mayLieBetween(function) && (isUpToDate || hasRemovedField(function))));
        List<List<ValueMigration>> ambiguous = filter(open, path -> mayLieBetween(path.get(0)));
        return ambiguous.isEmpty()
                ? earliestOf(filter(open, this::mayStillNeed), false)
                : new Selection(ambiguous.get(0), false);
    }

    /** A listed function remains a candidate only if an earlier function has the same signature. */
    private boolean mayStillNeed(List<ValueMigration> path) {
        return !isListed(path.get(0))
                || (sharesSignature(path) && !resemblesOutput(path))
                || hasEarlierOrder(path.get(0));
    }

    private Selection earliestOf(List<List<ValueMigration>> fitting, boolean isRecorded) {
        List<List<ValueMigration>> reordered =
                filter(fitting, path -> isListed(path.get(0)) && isReorderedInput(path.get(0)));
        if (reordered.size() == 1) {
            return new Selection(reordered.get(0), true);
        }
        for (List<ValueMigration> path : fitting) {
            if (fitting.stream().allMatch(other -> precedes(path, other))) {
                boolean mayHavePassed = isListed(path.get(0))
                        && path.stream().anyMatch(function -> fits.test(from, function.target().type));
                return new Selection(path, isRecorded || !mayHavePassed);
            }
        }
        return fitting.isEmpty() ? withoutFittingFunction() : new Selection(fitting.get(0), false);
    }

    /** Returns true if the written type fits a function, and its schema does not show that it has passed that function. */
    boolean mayPrecedeFunction() {
        return !from.isScalar()
                && fittingPaths().stream()
                        .map(path -> path.get(path.size() - 1))
                        .anyMatch(last -> !isListed(last)
                                || isReorderedInput(last)
                                || (last.input().hasAmbiguousSignature() && !from.hasSameStructure(to)));
    }

    /** Returns true if a selected path leaves out functions that the writer did not list, and that take the written fields. */
    boolean skipsCycle(List<ValueMigration> selected) {
        return !from.isScalar()
                && paths.stream()
                        .anyMatch(path -> path.size() > selected.size()
                                && path.containsAll(selected)
                                && (!selected.isEmpty() || path.get(0).key().equals(ValueMigration.keyOf(from)))
                                && !isListed(path.get(path.size() - selected.size() - 1))
                                && fits.test(from, startOf(path)));
    }

    /** Returns the functions that the written type fits, if they are direct and its schema favors none of them. */
    Optional<FunctionCandidates> candidates() {
        List<List<ValueMigration>> fitting =
                from.isScalar() || paths.size() < 2 ? List.of() : filter(fittingPaths(), this::mayStillNeed);
        boolean isOpen = fitting.stream()
                .allMatch(path -> path.size() == 1 && !isListed(path.get(0)) && !from.isDescribedBy(startOf(path), to));
        return fitting.size() > 1 && isOpen
                ? Optional.of(new FunctionCandidates(
                        fitting.stream().map(path -> path.get(0)).toList()))
                : Optional.empty();
    }

    private List<List<ValueMigration>> fittingPaths() {
        return filter(paths, path -> fits.test(from, startOf(path)));
    }

    /** Allows a conversion by name only if the written type is evidently newer than the input of each function. */
    private Selection withoutFittingFunction() {
        List<List<ValueMigration>> open = filter(
                paths, path -> !from.isScalar() && startOf(path).kind.equals(from.kind) && !isListed(path.get(0)));
        if (open.stream().allMatch(path -> path.size() > 1 || hasFieldAddedAfter(startOf(path)))) {
            return Selection.NONE;
        }
        Comparator<List<ValueMigration>> bySharedFields = Comparator.comparingLong(path -> from.fieldNames().stream()
                .filter(startOf(path).fieldNames()::contains)
                .count());
        return new Selection(
                open.stream().max(bySharedFields.thenComparingInt(List::size)).orElseThrow(), false);
    }

    /** Returns true if the reader has another function with the same signature, which the writer may have meant. */
    private boolean sharesSignature(List<ValueMigration> path) {
        List<String> signature = startOf(path).signature();
        return startOf(path).hasAmbiguousSignature()
                || Collections.frequency(path.get(0).target().type.migratedFrom, signature)
                        > Collections.frequency(from.migratedFrom, signature);
    }

    /** Returns true if the written type differs from a function's input in an order that the function does not change. */
    private boolean hasEarlierOrder(ValueMigration function) {
        List<String> input = function.input().fieldNames();
        List<String> output = function.target().type.fieldNames();
        List<String> kept = filter(input, output::contains);
        return isReorderedInput(function)
                && kept.equals(filter(output, input::contains))
                && !kept.equals(filter(from.fieldNames(), kept::contains));
    }

    private boolean isReorderedInput(ValueMigration function) {
        return ValueMigration.keyOf(from).equals(function.key())
                && !ValueMigration.keyOf(function.target().type).equals(function.key());
    }

    /** Returns true if the written fields have the types of a function's result, but not those of the path's input. */
    private boolean resemblesOutput(List<ValueMigration> path) {
        return !hasFieldTypesOf(startOf(path))
                && path.stream().anyMatch(function -> hasFieldTypesOf(function.target().type));
    }

    private boolean hasFieldTypesOf(SchemaTypeNode type) {
        return from.fields.stream()
                .allMatch(field -> type.droppedFields.contains(field.name())
                        || type.fields.stream()
                                .anyMatch(other -> other.matches(field)
                                        && ValueMigration.outline(other.type())
                                                .equals(ValueMigration.outline(field.type()))));
    }

    private boolean hasFieldAddedAfter(SchemaTypeNode input) {
        return from.fields.stream().anyMatch(field -> hasPlace(field, to) && !hasPlace(field, input));
    }

    private boolean hasPlace(SchemaTypeNode.Field field, SchemaTypeNode type) {
        return type.fields.stream()
                .anyMatch(other -> (other.name().equals(field.name())
                                || field.formerNames().contains(other.name()))
                        && (type.kind.equals(SchemaTypeNode.ENUM) || fits.test(field.type(), other.type())));
    }

    /**
     * Returns true if a path starts at the same version of the type as another path, or at an earlier one. A history
     * without notes implies the input with the fewest fields, so that choice must agree with the order of the declarations.
     */
    private boolean precedes(List<ValueMigration> path, List<ValueMigration> other) {
        boolean isDeclaredFirst = migrations.indexOf(path.get(0)) < migrations.indexOf(other.get(0));
        int addedFields = startOf(other).fields.size() - startOf(path).fields.size();
        return path.containsAll(other) || (!other.containsAll(path) && isDeclaredFirst && addedFields >= 0);
    }

    /** Returns true if the writer declared a function whose input has the same signature as this function's. */
    private boolean isListed(ValueMigration migration) {
        return !migration.input().isScalar()
                && !migration.input().isRevised()
                && from.migratedFrom.contains(migration.input().signature());
    }

    /** If the written type has the listed signature itself, the writer may have meant an earlier function. */
    private boolean hasPassed(ValueMigration migration) {
        return isListed(migration)
                && !from.signature().equals(migration.input().signature())
                && !mayLieBetween(migration);
    }

    /** Returns true if two functions have the listed signature, and drops or renames lead the written type back to it. */
    private boolean mayLieBetween(ValueMigration migration) {
        return isListed(migration)
                && sharesSignature(List.of(migration))
                && !migration.input().fieldNames().containsAll(from.fieldNames())
                && fits.test(from, migration.input());
    }

    /** Returns true if the written type has lost a field of a listed input, and only the function explains that. */
    private boolean hasRemovedField(ValueMigration function) {
        return from.fieldNames().stream().noneMatch(function.source().type::hadField)
                && function.input().fields.stream()
                        .anyMatch(field -> !from.hadField(field.name())
                                && from.fields.stream().noneMatch(field::matches)
                                && function.target().type.field(field.name()) == null);
    }

    private SchemaTypeNode startOf(List<ValueMigration> path) {
        return path.isEmpty() ? to : path.get(0).input();
    }

    private static <T> List<T> filter(List<T> list, Predicate<T> test) {
        return list.stream().filter(test).toList();
    }
}
