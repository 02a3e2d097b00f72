package dev.coracle.internal.foundation.records;

import java.lang.reflect.GenericArrayType;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.lang.reflect.WildcardType;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * A Java type whose type variables have been replaced by their arguments.
 *
 * @param raw the type's class, or {@code Object} for a type variable that has no argument
 * @param name the type's name in error messages
 * @param arguments the type arguments that affect the encoding, or the element type of an array
 */
record ResolvedJavaType(Class<?> raw, String name, List<ResolvedJavaType> arguments) {
    /**
     * The maximum total number of nested type arguments. The limit stops the infinite expansion of types such as
     * {@code record Nest<T>(T value, Nest<List<T>> next)}.
     */
    private static final int MAX_SIZE = 100;

    ResolvedJavaType {
        TypeEncodingResolver.require(
                size(arguments) < MAX_SIZE,
                name + ": more than " + MAX_SIZE + " type arguments are nested;"
                        + " a generic record must not contain itself with a longer argument");
    }

    private static int size(List<ResolvedJavaType> types) {
        return types.stream().mapToInt(type -> 1 + size(type.arguments)).sum();
    }

    static ResolvedJavaType of(Class<?> type) {
        return of(type, type.isArray() ? List.of(of(type.getComponentType())) : List.of());
    }

    private static ResolvedJavaType of(Class<?> raw, List<ResolvedJavaType> arguments) {
        // If no field uses the type variables, as in record Id<T>(long value), drop the type arguments. This allows
        // even arguments that the codec does not support.
        boolean unused = !arguments.isEmpty() && isComposite(raw) && !usesVariable(raw, new HashSet<>());
        return new ResolvedJavaType(raw, raw.getTypeName(), unused ? List.of() : arguments);
    }

    /** Returns whether a class is a record or a sealed interface. */
    static boolean isComposite(Class<?> type) {
        return type.isRecord() || (type.isInterface() && type.isSealed());
    }

    private static boolean usesVariable(Type type, Set<Type> seen) {
        Type[] parts = {};
        if (type instanceof ParameterizedType generic) {
            Class<?> raw = (Class<?>) generic.getRawType();
            parts = isComposite(raw) ? new Type[] {raw} : generic.getActualTypeArguments();
        } else if (type instanceof WildcardType wildcard) {
            parts = wildcard.getUpperBounds();
        } else if (!(type instanceof Class<?> known)) {
            return true;
        } else if (isComposite(known) && seen.add(known)) {
            parts = known.isRecord()
                    ? Arrays.stream(known.getRecordComponents())
                            .map(part -> part.getGenericType())
                            .toArray(Type[]::new)
                    : known.getPermittedSubclasses();
        }
        return Arrays.stream(parts).anyMatch(part -> usesVariable(part, seen));
    }

    /**
     * Resolves a type that appears in this type's declaration, substituting this type's arguments for its type
     * variables.
     */
    ResolvedJavaType resolve(Type type) {
        if (type instanceof Class<?> known) {
            return of(known);
        }
        if (type instanceof WildcardType wildcard) {
            return resolve(wildcard.getUpperBounds()[0]);
        }
        if (type instanceof GenericArrayType array) {
            ResolvedJavaType element = resolve(array.getGenericComponentType());
            return of(element.raw.arrayType(), List.of(element));
        }
        if (type instanceof ParameterizedType generic) {
            return of(
                    (Class<?>) generic.getRawType(),
                    Arrays.stream(generic.getActualTypeArguments())
                            .map(this::resolve)
                            .toList());
        }
        return argument(type, raw.getTypeParameters());
    }

    /** Returns the type argument that corresponds to a declared type variable, or {@code Object} if there is none. */
    private ResolvedJavaType argument(Type variable, Type[] declared) {
        int position = Arrays.asList(declared).indexOf(variable);
        return position < 0 || arguments.isEmpty()
                ? new ResolvedJavaType(Object.class, variable.getTypeName(), List.of())
                : arguments.get(position);
    }

    /**
     * Returns the records and enums that this sealed interface permits, directly or through other sealed interfaces.
     */
    List<ResolvedJavaType> permitted() {
        List<ResolvedJavaType> all = new ArrayList<>();
        for (Class<?> subtype : raw.getPermittedSubclasses()) {
            if (subtype.isInterface() && subtype.isSealed()) {
                all.addAll(subtype(subtype).permitted());
            } else if (subtype.isRecord() || subtype.isEnum()) {
                all.add(subtype(subtype));
            } else {
                throw new IllegalArgumentException(raw.getSimpleName() + ": it permits " + subtype.getTypeName()
                        + ", which must be a record, an enum or a sealed interface");
            }
        }
        return all;
    }

    private ResolvedJavaType subtype(Class<?> subtype) {
        List<ResolvedJavaType> inherited = new ArrayList<>();
        for (Type parent : subtype.getGenericInterfaces()) {
            if (parent instanceof ParameterizedType generic && generic.getRawType() == raw) {
                for (TypeVariable<?> variable : subtype.getTypeParameters()) {
                    inherited.add(argument(variable, generic.getActualTypeArguments()));
                }
            }
        }
        return of(subtype, inherited);
    }
}
