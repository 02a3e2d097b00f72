package dev.coracle.jackson;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.deser.std.CollectionDeserializer;
import com.fasterxml.jackson.databind.deser.std.ContainerDeserializerBase;
import com.fasterxml.jackson.databind.deser.std.DelegatingDeserializer;
import com.fasterxml.jackson.databind.deser.std.MapDeserializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.type.CollectionType;
import com.fasterxml.jackson.databind.type.MapType;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/**
 * Decodes a {@code HashSet} or {@code HashMap} in its encoded order if its hash order would differ between processes.
 * All others keep their hash order, because members must replay old commands as they first applied them.
 */
final class StableOrderDeserializer extends DelegatingDeserializer {
    private static final long serialVersionUID = 1L;

    private StableOrderDeserializer(JsonDeserializer<?> standard) {
        super(standard);
    }

    /** Returns a copy of the mapper that uses this deserializer. */
    static ObjectMapper addedTo(ObjectMapper mapper) {
        SimpleModule module =
                new SimpleModule(StableOrderDeserializer.class.getName()).setDeserializerModifier(new Modifier());
        // copy() would throw for a subclass that does not override it.
        return new ObjectMapper(mapper) {
            private static final long serialVersionUID = 1L;
        }.registerModule(module);
    }

    @Override
    protected JsonDeserializer<?> newDelegatingInstance(JsonDeserializer<?> standard) {
        return new StableOrderDeserializer(standard);
    }

    @Override
    public Object deserialize(JsonParser parser, DeserializationContext context) throws IOException {
        // With object IDs, Jackson may add elements later, so it must keep the instance that it has filled.
        JsonDeserializer<?> content = ((ContainerDeserializerBase<?>) _delegatee).getContentDeserializer();
        boolean isComplete = content.getObjectIdReader() == null;
        if (isComplete && _delegatee instanceof CollectionDeserializer sets && parser.isExpectedStartArrayToken()) {
            Collection<Object> ordered = sets.deserialize(parser, context, new LinkedHashSet<>());
            if (IdentityHashDetector.affects(ordered)) {
                return ordered;
            }
            // Grow the table as Jackson does. The copy constructor would choose another size, and so another order.
            Set<Object> hashed = new HashSet<>();
            hashed.addAll(ordered);
            return hashed;
        }
        if (isComplete && _delegatee instanceof MapDeserializer maps && parser.isExpectedStartObjectToken()) {
            Map<Object, Object> ordered = maps.deserialize(parser, context, new LinkedHashMap<>());
            if (IdentityHashDetector.affects(ordered.keySet())) {
                return ordered;
            }
            Map<Object, Object> hashed = new HashMap<>();
            ordered.forEach(hashed::put);
            return hashed;
        }
        return super.deserialize(parser, context);
    }

    private static final class Modifier extends BeanDeserializerModifier {
        private static final long serialVersionUID = 1L;

        @Override
        public JsonDeserializer<?> modifyCollectionDeserializer(
                DeserializationConfig config, CollectionType type, BeanDescription bean, JsonDeserializer<?> given) {
            return type.hasRawClass(HashSet.class) && given.getClass() == CollectionDeserializer.class
                    ? new StableOrderDeserializer(given)
                    : given;
        }

        @Override
        public JsonDeserializer<?> modifyMapDeserializer(
                DeserializationConfig config, MapType type, BeanDescription bean, JsonDeserializer<?> given) {
            return type.hasRawClass(HashMap.class) && given.getClass() == MapDeserializer.class
                    ? new StableOrderDeserializer(given)
                    : given;
        }
    }
}
