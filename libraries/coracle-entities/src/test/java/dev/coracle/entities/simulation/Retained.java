package dev.coracle.entities.simulation;

import dev.coracle.entities.internal.rows.RowStore;
import dev.coracle.entities.internal.schema.EntitySchema;
import dev.coracle.entities.internal.services.ServiceAndTaskHandlerRegistry;
import dev.coracle.entities.internal.shard.ShardStateMachine;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Set;

/** Measures the collections that a replica keeps on the heap, without its rows, the application's types and its host's services. */
final class Retained {
    private static final Set<String> IGNORED_PACKAGES = Set.of(
            EntitySchema.class.getPackageName(),
            ServiceAndTaskHandlerRegistry.class.getPackageName(),
            Retained.class.getPackageName());

    private final Set<Object> found = Collections.newSetFromMap(new IdentityHashMap<>());

    private int largest;

    private Retained() {}

    static int largestCollectionOf(ShardStateMachine shard) throws IllegalAccessException {
        Retained retained = new Retained();
        retained.visit(shard.state());
        return retained.largest;
    }

    private void visit(Object object) throws IllegalAccessException {
        if (object == null
                || object instanceof RowStore
                || IGNORED_PACKAGES.contains(object.getClass().getPackageName())
                || !found.add(object)) {
            return;
        }
        if (object instanceof Map<?, ?> map) {
            visit(map.keySet());
            visit(map.values());
        } else if (object instanceof Object[] array) {
            visit(Arrays.asList(array));
        } else if (object instanceof Collection<?> elements) {
            largest = Math.max(largest, elements.size());
            for (Object element : elements) {
                visit(element);
            }
        } else if (object.getClass().getName().startsWith("dev.coracle.entities.")) {
            for (Field field : object.getClass().getDeclaredFields()) {
                if (!field.getType().isPrimitive() && !Modifier.isStatic(field.getModifiers())) {
                    field.setAccessible(true);
                    visit(field.get(object));
                }
            }
        }
    }
}
