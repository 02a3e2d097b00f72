package dev.coracle.entities.internal.conversion;

import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;

/**
 * Summarizes a record or an enum that has the first revision. If functions lead a type back to a former layout, a
 * backup or an export file with that layout cannot show whether its values need them.
 *
 * @param fields a hash of the fields, which ignores their order
 * @param order a hash of the fields' order
 * @param functions a hash of the input of each function that returns the type
 */
public record TypeLayout(String fields, String order, List<String> functions) {
    /** Returns the layouts of the types in a schema. */
    public static List<TypeLayout> allIn(ValueSchema schema) {
        return unrevisedTypesIn(schema).map(TypeLayout::of).toList();
    }

    /** Describes each type of the next schema that returns to a former layout, and has gained a function since then. */
    public static List<String> cycles(Collection<TypeLayout> former, ValueSchema previous, ValueSchema next) {
        return unrevisedTypesIn(next)
                .filter(type -> type.hasFunctions() && of(type).returnsTo(former, allIn(previous)))
                .map(DeclarationAdvice::formerLayout)
                .toList();
    }

    private boolean returnsTo(Collection<TypeLayout> former, List<TypeLayout> previous) {
        return former.stream()
                .filter(old -> hasFieldsOf(old) && !old.functions.containsAll(functions))
                .anyMatch(old -> previous.stream().noneMatch(hasOrderOf(old) ? this::hasOrderOf : this::hasFieldsOf));
    }

    private boolean hasFieldsOf(TypeLayout other) {
        return fields.equals(other.fields);
    }

    private boolean hasOrderOf(TypeLayout other) {
        return hasFieldsOf(other) && order.equals(other.order);
    }

    private static Stream<SchemaTypeNode> unrevisedTypesIn(ValueSchema schema) {
        return schema.type.reachableTypes().stream().filter(type -> type.canBeRevised() && !type.isRevised());
    }

    private static TypeLayout of(SchemaTypeNode type) {
        return new TypeLayout(
                ValueMigration.layoutOf(type),
                hash(type.fieldNames()),
                type.migratedFrom.stream().map(TypeLayout::hash).toList());
    }

    private static String hash(List<String> names) {
        return Integer.toHexString(names.toString().hashCode());
    }
}
