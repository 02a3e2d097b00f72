package dev.coracle.entities.internal.conversion;

import dev.coracle.Codec;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** An application's function that converts the values of a former type, together with the codecs of both types. */
public record ValueMigration(
        ValueSchema source,
        Codec<@Nullable Object> sourceCodec,
        ValueSchema target,
        Codec<@Nullable Object> targetCodec,
        Function<Object, ?> function) {

    boolean produces(SchemaTypeNode type) {
        return target.type.name.equals(type.name) && target.type.hasSameStructure(type);
    }

    /**
     * Migrates one value. The argument and the result use the generic, class-independent form that
     * {@code Codec.ofShape} describes.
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
