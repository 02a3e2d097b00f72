package dev.coracle.entities.internal.conversion;

import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Finds the functions between records or enums that are new to the written schemas, and have no revision. */
public final class MissingRevisionCheck {
    private final Set<ValueMigration> applied = new HashSet<>();
    private final Set<ValueMigration> deployed = new HashSet<>();
    private final Map<ValueMigration, SchemaTypeNode> skipped = new LinkedHashMap<>();

    public MissingRevisionCheck add(SchemaToSchemaValueConverter conversion) {
        for (TypeConversion type : conversion.types()) {
            applied.addAll(type.functions());
            SchemaTypeNode start = type.route().input();
            // A function that leads to an exact copy of the written type is meant for older values.
            boolean maySkip = type.functions().isEmpty() || !type.from().isDescribedBy(start, type.to());
            for (ValueMigration function : conversion.migrations) {
                if (function.lacksRevision() && function.produces(start)) {
                    if (timesListed(function, type.from()) >= timesListed(function, start)) {
                        deployed.add(function);
                    } else if (maySkip) {
                        skipped.putIfAbsent(function, type.from());
                    }
                }
            }
        }
        skipped.keySet().removeIf(function -> applied.contains(function) || deployed.contains(function));
        return this;
    }

    /** Describes the new functions that convert no written type, although written values become their result. */
    public List<String> skippedFunctions() {
        return skipped.keySet().stream().map(this::describe).toList();
    }

    /** Also recognizes a function for a current class that no written schema has. */
    public boolean isNew(ValueMigration function, List<SchemaTypeNode> written, List<SchemaTypeNode> current) {
        boolean isListed = written.stream().anyMatch(type -> timesListed(function, type) > 0);
        return applied.contains(function)
                || skipped.containsKey(function)
                || (!isListed && current.stream().anyMatch(function::produces));
    }

    public String describe(ValueMigration function) {
        SchemaTypeNode written = skipped.get(function);
        String input = function.input().name;
        String effect = written == null
                ? ""
                : ", and would not convert the stored " + written.describe() + ". If it should, give " + input
                        + " exactly those fields. Otherwise also add a function from an exact copy, which keeps the values";
        return "The function from " + input + " has no revision" + effect + ". "
                + DeclarationAdvice.nextRevision(function.target().type);
    }

    private static int timesListed(ValueMigration function, SchemaTypeNode type) {
        return Collections.frequency(type.migratedFrom, function.input().signature());
    }
}
