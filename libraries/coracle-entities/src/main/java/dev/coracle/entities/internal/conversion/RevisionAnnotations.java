package dev.coracle.entities.internal.conversion;

import dev.coracle.entities.SchemaRevision;
import java.lang.reflect.GenericArrayType;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.lang.reflect.WildcardType;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** The {@link SchemaRevision}s of the records and enums that a Java type contains. */
final class RevisionAnnotations {
    private final Set<Type> visited = new HashSet<>();
    private final Map<Class<?>, Integer> revisions = new LinkedHashMap<>();

    RevisionAnnotations(Type root) {
        visit(root);
    }

    int revisionOf(SchemaTypeNode type) {
        List<Class<?>> classes = revisions.keySet().stream()
                .filter(each -> DeclaredSchemaChanges.describes(type, each))
                .toList();
        if (classes.stream().map(revisions::get).distinct().count() > 1) {
            throw new IllegalArgumentException("@SchemaRevision: " + classes
                    + " have the same simple name and fields, but different revisions; rename one class");
        }
        return classes.isEmpty() ? 1 : revisions.getOrDefault(classes.get(0), 1);
    }

    private void visit(Type type) {
        if (!visited.add(type)) {
            return;
        }
        if (type instanceof Class<?> plain) {
            visitClass(plain);
        } else if (type instanceof ParameterizedType generic) {
            visit(generic.getRawType());
            Stream.of(generic.getActualTypeArguments()).forEach(this::visit);
        } else if (type instanceof GenericArrayType array) {
            visit(array.getGenericComponentType());
        } else if (type instanceof WildcardType wildcard) {
            Stream.of(wildcard.getUpperBounds()).forEach(this::visit);
        } else if (type instanceof TypeVariable<?> variable) {
            Stream.of(variable.getBounds()).forEach(this::visit);
        }
    }

    private void visitClass(Class<?> type) {
        SchemaRevision annotation = type.getAnnotation(SchemaRevision.class);
        int revision = annotation == null ? 1 : annotation.value();
        if (revision > 0 && (type.isRecord() || type.isEnum())) {
            revisions.put(type, revision);
        } else if (annotation != null) {
            throw new IllegalArgumentException("@SchemaRevision(" + revision + ") on " + type.getSimpleName()
                    + ": use a positive number, and annotate only records and enums");
        }
        if (type.isRecord()) {
            Stream.of(type.getRecordComponents())
                    .map(RecordComponent::getGenericType)
                    .forEach(this::visit);
        } else if (type.isSealed()) {
            Stream.of(type.getPermittedSubclasses()).forEach(this::visit);
        } else if (type.isArray()) {
            visit(type.getComponentType());
        }
    }
}
