package dev.coracle.entities.internal.conversion;

import dev.coracle.Codec;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * An application's function that converts the values of a former type, together with the codecs of both types.
 *
 * @param input the source type, together with the declarations that it inherits from later versions of the type
 * @param inputNames the simple name of the input's class, followed by its declared former names
 * @param isReviewed whether the application has reviewed its functions for the revision of this function's result
 */
public record ValueMigration(
        SchemaTypeNode input,
        List<String> inputNames,
        ValueSchema source,
        Codec<@Nullable Object> sourceCodec,
        ValueSchema target,
        Codec<@Nullable Object> targetCodec,
        Function<Object, ?> function,
        boolean isReviewed) {

    /** Identifies this function across versions by its input's revision or fields. Class names and nested records may change. */
    public String key() {
        return keyOf(input);
    }

    static String keyOf(SchemaTypeNode input) {
        return input.isRevised() ? "@" + input.revision : layoutOf(input);
    }

    /** Returns a hash of a type's fields, which ignores their order and the contents of nested classes. */
    static String layoutOf(SchemaTypeNode type) {
        String fields = type.fields.stream()
                .map(field -> field.name() + ":" + outline(field.type()))
                .sorted()
                .collect(Collectors.joining(","));
        return Long.toHexString(ValueSchema.hash((outline(type) + fields).getBytes(StandardCharsets.UTF_8)));
    }

    static String outline(SchemaTypeNode type) {
        return type.isContainer()
                ? type.kind
                        + type.fields.stream()
                                .map(field -> outline(field.type()))
                                .toList()
                : type.isScalar() ? type.name : type.kind;
    }

    /** Applies a later type's renames and drops to the input. Returns true if that has added a declaration. */
    boolean inheritDeclarations(SchemaTypeNode later) {
        boolean isChanged = false;
        for (SchemaTypeNode.Field field : later.fields) {
            List<String> names = input.fieldNames().stream()
                    .filter(name ->
                            name.equals(field.name()) || field.formerNames().contains(name))
                    .toList();
            for (String former : field.formerNames()) {
                if (names.size() == 1 && isUndeclared(former)) {
                    input.addFormerName(names.get(0), former);
                    isChanged = true;
                }
            }
        }
        return input.droppedFields.addAll(
                        later.droppedFields.stream().filter(this::isUndeclared).toList())
                || isChanged;
    }

    private boolean isUndeclared(String name) {
        return !input.droppedFields.contains(name)
                && input.fields.stream()
                        .noneMatch(field ->
                                field.name().equals(name) || field.formerNames().contains(name));
    }

    /** Returns true if this function can convert a subtype that a sealed interface no longer permits. */
    public boolean isForRemovedSubtype() {
        return target.type.kind.equals(SchemaTypeNode.SEALED) && !input.kind.equals(SchemaTypeNode.SEALED);
    }

    /** Returns true if this function's results have the schema of an earlier function's input, and would pass it again. */
    public boolean returnsToInputOf(List<ValueMigration> functions) {
        List<ValueMigration> earlier = new ArrayList<>(List.of(this));
        for (int i = 0; i < earlier.size() && target.type.hasAmbiguousSignature(); i++) {
            SchemaTypeNode type = earlier.get(i).input;
            if (type.hasSameStructure(target.type)) {
                return true;
            }
            earlier.addAll(functions.stream()
                    .filter(each -> each.produces(type) && !earlier.contains(each))
                    .toList());
        }
        return false;
    }

    /** Returns true if a schema has a type with a later revision, which lists a function with this input. */
    public boolean hasRevisedResultIn(ValueSchema schema) {
        return schema.type.reachableTypes().stream()
                .anyMatch(type -> type.revision > input.revision && type.migratedFrom.contains(input.signature()));
    }

    /** Returns true if two functions take different classes that have the same fields. */
    boolean hasTwinInput(ValueMigration other) {
        boolean areDistinct = !input.name.equals(other.input.name) || (!equals(other) && produces(other.target.type));
        return areDistinct && input.hasSameStructure(other.input);
    }

    /** Returns true if this function converts between numbers that could also be converted without it. */
    public boolean widensNumber() {
        return input.isScalar() && target.type.isScalar() && NumberConversion.widens(input, target.type);
    }

    public boolean lacksRevision() {
        return input.canBeRevised() && target.type.canBeRevised() && !target.type.isRevised();
    }

    public boolean produces(SchemaTypeNode type) {
        return target.type.name.equals(type.name) && target.type.hasSameStructure(type);
    }

    /**
     * Migrates one value. The argument and the result use the generic, class-independent form that
     * {@code GenericValueCodec} describes.
     */
    @Nullable
    Object apply(Object generic) {
        Object old = sourceCodec.decode(source.values.encode(generic));
        try {
            return target.values.decode(targetCodec.encode(
                    Objects.requireNonNull(function.apply(Objects.requireNonNull(old)), "the function returned null")));
        } catch (RuntimeException | AssertionError | LinkageError | StackOverflowError e) {
            throw new IllegalArgumentException("the migration from " + source.type.name + " threw " + e, e);
        }
    }
}
