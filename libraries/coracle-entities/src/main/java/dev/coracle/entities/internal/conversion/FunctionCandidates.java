package dev.coracle.entities.internal.conversion;

import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/** Several direct functions without revisions, whose inputs a written type fits. */
public record FunctionCandidates(List<ValueMigration> functions) {
    /**
     * Returns the key of the function that was deployed first. If the schemas do not show that, returns the function
     * that a history without notes implies, which is the first one with the fewest fields.
     */
    public String earliestIn(List<ValueSchema> deployed) {
        Comparator<ValueMigration> byAge = Comparator.comparingInt(function -> deployed.stream()
                .flatMap(schema -> schema.type.reachableTypes().stream())
                .mapToInt(type -> positionOf(function, type))
                .min()
                .orElse(0));
        return Collections.min(
                        functions,
                        byAge.thenComparingInt(
                                function -> function.input().fields.size()))
                .key();
    }

    /** A type follows the functions that it lists, and precedes the function whose input is its copy. */
    private static int positionOf(ValueMigration function, SchemaTypeNode type) {
        int position = 2 * type.migratedFrom.size();
        if (type.migratedFrom.contains(function.input().signature())) {
            return position - 1;
        }
        return function.key().equals(ValueMigration.keyOf(type)) ? position : Integer.MAX_VALUE;
    }
}
