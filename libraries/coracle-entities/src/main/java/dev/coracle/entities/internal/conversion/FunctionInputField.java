package dev.coracle.entities.internal.conversion;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A stored field that is renamed or dropped before it reaches a function.
 *
 * @param function the function's key
 * @param target the field's name in the function's input, or the empty string if the field is dropped
 */
public record FunctionInputField(String type, String name, String function, String target) {
    /** Returns such fields of a conversion, each with its function's input. */
    public static Map<FunctionInputField, SchemaTypeNode> allIn(SchemaToSchemaValueConverter conversion) {
        Map<FunctionInputField, SchemaTypeNode> fields = new LinkedHashMap<>();
        for (TypeConversion each : conversion.types()) {
            if (each.functions().isEmpty() || !each.from().kind.equals(SchemaTypeNode.RECORD)) {
                continue;
            }
            ValueMigration first = each.functions().get(0);
            for (String name : each.from().fieldNames()) {
                SchemaTypeNode.Field field = each.route().targets().get(name);
                String target = field == null ? "" : field.name();
                if (!target.equals(name)) {
                    fields.put(new FunctionInputField(each.from().name, name, first.key(), target), first.input());
                }
            }
        }
        return fields;
    }

    /** Describes the recorded fields that a conversion would pass to the same function in another way. */
    public static List<String> changes(
            Collection<FunctionInputField> recorded, SchemaToSchemaValueConverter conversion) {
        List<String> problems = new ArrayList<>();
        allIn(conversion).forEach((field, input) -> {
            for (FunctionInputField before : recorded) {
                if (before.hasSameSource(field)
                        && !recorded.contains(field)
                        && (before.target.isEmpty() || input.field(before.target) != null)) {
                    problems.add(before.refusal(input.name));
                }
            }
        });
        return problems;
    }

    public boolean hasSameSource(FunctionInputField other) {
        return type.equals(other.type) && name.equals(other.name) && function.equals(other.function);
    }

    private String refusal(String input) {
        String declaration = target.isEmpty()
                ? DeclarationAdvice.droppedField(input, name)
                : DeclarationAdvice.renamedField(input, name, target);
        return "The function from " + input + " would receive the stored " + type + "." + name
                + " differently than in earlier versions. Declare only " + declaration + " for that field";
    }
}
