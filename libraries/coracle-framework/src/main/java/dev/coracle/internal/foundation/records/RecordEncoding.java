package dev.coracle.internal.foundation.records;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Constructor;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.UndeclaredThrowableException;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The encoding of a record: the number of components, followed by the components in order. Trailing components with
 * default values are omitted, so that older versions of the record, which lack them, can still read the value.
 */
final class RecordEncoding extends TypeEncoding.Reference {
    private static final MethodHandles.Lookup LOOKUP = MethodHandles.lookup();
    private static final MethodType CALL = MethodType.methodType(Object.class, Object.class);

    private final Class<?> type;
    private final RecordComponent[] components;
    private final TypeEncoding[] types;
    private final MethodHandle[] accessors;

    /** The record's canonical constructor, adapted to take an array of all component values. */
    private final MethodHandle constructor;

    RecordEncoding(Class<?> type) {
        this.type = type;
        components = type.getRecordComponents();
        types = new TypeEncoding[components.length];
        accessors = new MethodHandle[components.length];
        Class<?>[] parameters =
                Arrays.stream(components).map(RecordComponent::getType).toArray(Class<?>[]::new);
        try {
            for (int i = 0; i < components.length; i++) {
                accessors[i] = LOOKUP.unreflect(accessible(components[i].getAccessor()))
                        .asType(CALL);
            }
            Constructor<?> canonical = accessible(type.getDeclaredConstructor(parameters));
            constructor = LOOKUP.unreflectConstructor(canonical)
                    .asFixedArity()
                    .asSpreader(Object[].class, components.length)
                    .asType(CALL);
        } catch (NoSuchMethodException | IllegalAccessException e) {
            throw new IllegalArgumentException(type.getSimpleName() + ": its constructor cannot be called", e);
        }
    }

    private <M extends AccessibleObject> M accessible(M member) {
        if (!member.trySetAccessible()) {
            Module here = RecordEncoding.class.getModule();
            throw new IllegalArgumentException(type.getSimpleName() + ": its module must allow reflection with \"opens "
                    + type.getPackageName() + (here.isNamed() ? " to " + here.getName() : "")
                    + ";\" in the module-info of "
                    + type.getModule().getName());
        }
        return member;
    }

    /** Resolves the encodings of the component types, which may refer recursively to this record. */
    void resolve(ResolvedJavaType generic, TypeEncodingResolver resolver) {
        for (int i = 0; i < types.length; i++) {
            types[i] = resolver.of(generic.resolve(components[i].getGenericType()), name(i));
        }
    }

    private String name(int component) {
        return type.getSimpleName() + "." + components[component].getName();
    }

    @Override
    void writeValue(Object value, BinaryValueWriter out) {
        @Nullable Object[] values = new Object[types.length];
        for (int i = 0; i < types.length; i++) {
            values[i] = call(accessors[i], value);
        }
        int count = types.length;
        while (count > 0 && types[count - 1].isDefault(values[count - 1])) {
            count--;
        }
        out.enter();
        out.size(count);
        for (int i = 0; i < count; i++) {
            try {
                types[i].write(values[i], out);
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException(name(i) + ": " + e.getMessage(), e);
            }
        }
        out.leave();
    }

    @Override
    Object readValue(int size, BinaryValueReader in) {
        boolean mayIgnoreRest = in.mayIgnoreRest;
        if (size > types.length && !mayIgnoreRest) {
            throw new LenientResultDecoder.UnknownComponentsException(type.getSimpleName() + ": the bytes have " + size
                    + " components, and this version knows " + types.length + ": update this node");
        }
        in.enter();
        @Nullable Object[] values = new Object[types.length];
        for (int i = 0; i < types.length; i++) {
            in.mayIgnoreRest = mayIgnoreRest
                    && i == Math.min(size, types.length) - 1
                    && (types[i] instanceof RecordEncoding || types[i] instanceof SealedInterfaceEncoding);
            try {
                values[i] = i < size ? types[i].read(in) : types[i].defaultValue();
            } catch (RuntimeException e) {
                throw new IllegalArgumentException(name(i) + ": " + e.getMessage(), e);
            }
        }
        if (size > types.length) {
            in.skipRest();
        }
        in.leave();
        try {
            return Objects.requireNonNull(call(constructor, values));
        } catch (RuntimeException e) {
            throw new IllegalArgumentException(
                    type.getSimpleName() + ": its constructor rejected the decoded values: " + e, e);
        }
    }

    private static @Nullable Object call(MethodHandle method, Object argument) {
        try {
            return (Object) method.invokeExact(argument);
        } catch (RuntimeException | Error e) {
            throw e;
        } catch (Throwable e) {
            throw new UndeclaredThrowableException(e);
        }
    }
}
