package dev.coracle.entities.internal.conversion;

import dev.coracle.entities.internal.conversion.SchemaToSchemaValueConverter.Route;
import dev.coracle.entities.internal.conversion.SchemaTypeNode.Field;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiPredicate;

/**
 * Checks that a new version reads a stored value as if the previous version had rewritten it first. If each deployment
 * passes this check, a value's result does not depend on when it is read.
 */
public final class ConversionConsistencyCheck {
    public final Set<String> problems = new LinkedHashSet<>();

    /** The stored fields, as {@code Type.field}, that have their original name again and need no declaration. */
    public final Set<String> restoredNames = new HashSet<>();

    private final SchemaToSchemaValueConverter fromPrevious;
    private final SchemaToSchemaValueConverter direct;
    private final BiPredicate<SchemaTypeNode, SchemaTypeNode> hasFunctionBetween;
    private final Set<List<SchemaTypeNode>> visited = new HashSet<>();

    /**
     * Compares the direct conversion of a stored schema with the conversion in two steps.
     *
     * @param hasFunctionBetween tests whether a function separates a stored type from the previous version's type
     */
    public ConversionConsistencyCheck(
            SchemaToSchemaValueConverter fromPrevious,
            SchemaToSchemaValueConverter direct,
            BiPredicate<SchemaTypeNode, SchemaTypeNode> hasFunctionBetween) {
        this.fromPrevious = fromPrevious;
        this.direct = direct;
        this.hasFunctionBetween = hasFunctionBetween;
        compare(direct.writer, fromPrevious.writer, direct.reader, direct.reader);
    }

    /** Compares the conversion from {@code stored} to {@code current} with that from {@code previous} to {@code twin}. */
    private void compare(SchemaTypeNode stored, SchemaTypeNode previous, SchemaTypeNode current, SchemaTypeNode twin) {
        List<SchemaTypeNode> types = List.of(stored, previous, current, twin);
        if (!visited.add(types) || stored.kind.equals("Void") || previous.kind.equals("Void")) {
            return;
        }
        if (types.stream().anyMatch(type -> type.kind.equals(SchemaTypeNode.OPTIONAL))) {
            compare(
                    stored.withoutOptional(),
                    previous.withoutOptional(),
                    current.withoutOptional(),
                    twin.withoutOptional());
        } else if (types.stream().allMatch(type -> type.isContainer() && type.kind.equals(current.kind))) {
            for (int i = 0; i < current.fields.size(); i++) {
                compare(
                        stored.fields.get(i).type(),
                        previous.fields.get(i).type(),
                        current.fields.get(i).type(),
                        twin.fields.get(i).type());
            }
        } else {
            compareRoutes(stored, previous, current, twin);
        }
    }

    private void compareRoutes(
            SchemaTypeNode stored, SchemaTypeNode previous, SchemaTypeNode current, SchemaTypeNode twin) {
        Route actual = direct.routeOf(stored, current);
        Route expected = fromPrevious.routeOf(previous, twin);
        boolean hasSameFunctions = actual.functions().equals(expected.functions());
        if (hasFunctionBetween.test(stored, previous) && !isFunctionElsewhere(stored, previous)) {
            if (hasSameFunctions) {
                problems.add("The function between " + stored.describe() + " and " + previous.describe()
                        + " was deleted, but stored values may still need it. Restore its migrate declaration, or run"
                        + " `coracle entities migrate` with the previous version first");
            } else if (!stored.isChoice()) {
                stored.fields.forEach(field -> compareSharedClass(field, previous, expected, actual));
            }
        } else if (hasSameFunctions) {
            if (!stored.isScalar()) {
                compareFields(stored, previous, expected, actual);
            }
        } else if (actual.functions().isEmpty() || !direct.exactInputs.contains(stored.name)) {
            problems.add("The stored " + stored.describe() + " would not pass the same functions as "
                    + previous.describe() + ". " + DeclarationAdvice.directFunction(stored, current));
        }
    }

    /** A shard records functions by a type's simple name, so a recorded function may concern another field. */
    private boolean isFunctionElsewhere(SchemaTypeNode stored, SchemaTypeNode previous) {
        if (stored.isScalar() && previous.isScalar()) {
            // No function can convert between a primitive and its wrapper.
            return NumberConversion.widens(stored, previous) && NumberConversion.widens(previous, stored);
        }
        return stored.revision == previous.revision
                && direct.hasSeveralRoutes(stored.name)
                && stored.hasFunctions()
                && stored.migratedFrom.equals(previous.migratedFrom)
                && (!stored.hasAmbiguousSignature() || stored.hasSameStructure(previous));
    }

    /** Continues with a nested class that a function's input shares with the later versions of its record. */
    private void compareSharedClass(Field field, SchemaTypeNode previous, Route second, Route route) {
        Field middle = previous.field(field.name());
        Field expected = second.targets().get(field.name());
        Field actual = route.targets().get(field.name());
        if (middle != null
                && expected != null
                && actual != null
                && field.type().reachableTypes().stream().anyMatch(type -> !type.isScalar() && !type.isContainer())
                && actual.type().toString().equals(expected.type().toString())
                && actual.type().hasSameStructure(expected.type())) {
            compare(field.type(), middle.type(), actual.type(), expected.type());
        }
    }

    private void compareFields(SchemaTypeNode stored, SchemaTypeNode previous, Route second, Route route) {
        SchemaToSchemaValueConverter toPrevious =
                new SchemaToSchemaValueConverter(stored, previous, direct.mode, List.of());
        stored.fields.forEach(field -> compareField(field, toPrevious, second, route));
    }

    private void compareField(Field field, SchemaToSchemaValueConverter toPrevious, Route second, Route route) {
        SchemaTypeNode stored = toPrevious.writer;
        String place = stored.name + "." + field.name();
        Field middle = toPrevious.routeOf(stored, toPrevious.reader).targets().get(field.name());
        SchemaTypeNode input = direct.removedSubtypes.get(field.type());
        if (middle != null && input != null && input.equals(fromPrevious.removedSubtypes.get(middle.type()))) {
            compare(field.type(), middle.type(), input, input);
        }
        Field expected = middle == null ? null : second.targets().get(middle.name());
        Field actual = route.targets().get(field.name());
        if (middle != null
                && actual != null
                && expected != null
                && actual.name().equals(expected.name())) {
            if (actual.name().equals(field.name()) && !middle.name().equals(field.name())) {
                restoredNames.add(stored.kind.equals(SchemaTypeNode.SEALED) ? field.name() : place);
            }
            if (!stored.kind.equals(SchemaTypeNode.ENUM)) {
                compare(field.type(), middle.type(), actual.type(), expected.type());
            }
            return;
        }
        boolean correctsGuess = toPrevious.assumedRenames.containsKey(place) && direct.declarations.contains(place);
        // After a rollback, the previous version lacks a field without having dropped it.
        boolean wasUnknown =
                middle == null && !toPrevious.declarations.contains(place) && !direct.assumedRenames.containsKey(place);
        if ((actual == null && expected == null) || correctsGuess || wasUnknown) {
            return;
        }
        String owner = route.input().name;
        String advice = route.input().field(field.name()) != null || stored.isChoice()
                ? "Run `coracle entities migrate` with the previous version before you reuse the name " + field.name()
                : "Declare only "
                        + (expected == null
                                ? DeclarationAdvice.droppedField(owner, field.name())
                                : DeclarationAdvice.renamedField(owner, field.name(), expected.name()))
                        + " for that field";
        problems.add("The stored " + place + " would be " + (actual == null ? "dropped" : "read as " + actual.name())
                + ", but the previous version " + (middle == null ? "dropped it" : "read it as " + middle.name())
                + ". " + advice);
    }
}
