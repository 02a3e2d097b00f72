package dev.coracle.entities.internal.conversion;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;

/**
 * Finds distinct written classes that become one class, although a function for one could be applied to the other.
 * Functions are selected by revisions and fields, so nothing would tell the values of those classes apart.
 */
public final class MergedTypesCheck {
    private final List<TypeConversion> types = new ArrayList<>();
    private final List<TypeConversion> olderTypes = new ArrayList<>();
    private final boolean mayBeBackup;

    /**
     * Creates an empty check.
     *
     * @param mayBeBackup whether an unknown release may have merged the classes before they got a common function
     */
    public MergedTypesCheck(boolean mayBeBackup) {
        this.mayBeBackup = mayBeBackup;
    }

    /** Adds the classes of a conversion, except those that an earlier deployment has already converted. */
    public MergedTypesCheck add(SchemaToSchemaValueConverter conversion, Collection<String> converted) {
        for (TypeConversion type : conversion.types()) {
            if (!type.to().isScalar() && !type.to().isContainer() && !converted.contains(type.from().name)) {
                types.add(type);
            }
        }
        return this;
    }

    /** Adds the classes of a schema that precedes the other added ones, and that stored values may still have. */
    public void addOlder(SchemaToSchemaValueConverter conversion) {
        conversion.types().stream().filter(type -> !type.functions().isEmpty()).forEach(olderTypes::add);
    }

    public List<String> problems() {
        Stream<String> confusable = types.stream()
                .filter(type -> !type.functions().isEmpty())
                .filter(type -> types.stream().anyMatch(other -> areMerged(type, other) && mayConfuse(type, other)))
                .map(type -> DeclarationAdvice.merge(type.from(), type.to()));
        Stream<String> early = types.stream()
                .filter(type ->
                        types.stream().anyMatch(other -> areMerged(type, other) && hadSeparateFunctions(type, other)))
                .map(type -> DeclarationAdvice.earlyMerge(type.to()));
        return Stream.concat(confusable, early).distinct().toList();
    }

    /** Returns true if the former values of both classes, which may be in a backup, would pass one class's function. */
    private boolean hadSeparateFunctions(TypeConversion type, TypeConversion other) {
        if (type.from().isRevised()
                && type.functions().isEmpty()
                && other.functions().isEmpty()) {
            return other.from().isRevised() && type.to().hasFunctions();
        }
        return type.from().hasFunctions() && other.from().hasFunctions() && hasSharedOlderFunction(type.to());
    }

    private boolean hasSharedOlderFunction(SchemaTypeNode result) {
        for (TypeConversion type : olderTypes) {
            for (TypeConversion other : olderTypes) {
                boolean sharesFunctions = type.functions().equals(other.functions());
                if (sharesFunctions && type.to().name.equals(result.name) && areMerged(type, other)) {
                    return true;
                }
            }
        }
        return false;
    }

    private static boolean areMerged(TypeConversion type, TypeConversion other) {
        boolean areDistinct = !type.from().name.equals(other.from().name)
                || (type.converter().equals(other.converter()) && !type.from().hasSameStructure(other.from()));
        return areDistinct
                && type.to().name.equals(other.to().name)
                && type.to().hasSameStructure(other.to());
    }

    private boolean mayConfuse(TypeConversion type, TypeConversion other) {
        boolean sharesFunctions = type.functions().equals(other.functions());
        if (!sharesFunctions && adoptsFunction(type, other.from())) {
            return true;
        }
        List<SchemaTypeNode> alternatives = type.converter().alternativeInputs(type.from(), type.to());
        // Stored histories may contain merges without revisions, so their backups are refused only for an actual
        // conflict.
        if (!type.to().isRevised()) {
            boolean mayBeMergedEarlier = mayBeBackup && type.from().hasSameStructure(other.from());
            return sharesFunctions
                    && alternatives.stream().anyMatch(input -> !mayBeMergedEarlier || isRival(type, input));
        }
        return !alternatives.isEmpty() || (sharesFunctions && !mayBeBackup);
    }

    /** Returns true if an input has the fields of the selected one, or if it alone is named after the written class. */
    private static boolean isRival(TypeConversion type, SchemaTypeNode input) {
        SchemaTypeNode selected = type.route().input();
        String name = type.from().name;
        return input.hasSameStructure(selected) || (input.name.contains(name) && !selected.name.contains(name));
    }

    /** Returns true if a class would pass a function that was deployed for the former values of another class. */
    private static boolean adoptsFunction(TypeConversion type, SchemaTypeNode other) {
        return !type.route().input().name.equals(type.from().name)
                && type.functions().stream()
                        .map(function -> function.input().signature())
                        .anyMatch(other.migratedFrom::contains);
    }
}
