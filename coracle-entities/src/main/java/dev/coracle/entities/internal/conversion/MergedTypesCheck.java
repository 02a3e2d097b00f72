package dev.coracle.entities.internal.conversion;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * Finds distinct written classes that become one class, although a function for one could be applied to the other.
 * Functions are selected by revisions and fields, so nothing would tell the values of those classes apart.
 */
public final class MergedTypesCheck {
    private final List<TypeConversion> types = new ArrayList<>();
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

    public List<String> problems() {
        return types.stream()
                .filter(type -> !type.functions().isEmpty())
                .filter(type -> types.stream().anyMatch(other -> areMerged(type, other) && mayConfuse(type, other)))
                .map(type -> DeclarationAdvice.merge(type.from(), type.to()))
                .distinct()
                .toList();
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
        boolean hasAlternative = type.converter().hasAlternative(type.from(), type.to());
        // Release ead0210e accepted merges without revisions, so their backups are refused only for an actual conflict.
        if (!type.to().isRevised()) {
            return sharesFunctions && hasAlternative;
        }
        return hasAlternative || (sharesFunctions && !mayBeBackup);
    }

    /** Returns true if a class would pass a function that was deployed for the former values of another class. */
    private static boolean adoptsFunction(TypeConversion type, SchemaTypeNode other) {
        return !type.route().input().name.equals(type.from().name)
                && type.functions().stream()
                        .map(function -> function.input().signature())
                        .anyMatch(other.migratedFrom::contains);
    }
}
