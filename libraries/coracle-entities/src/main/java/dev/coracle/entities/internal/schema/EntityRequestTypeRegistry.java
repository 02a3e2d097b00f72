package dev.coracle.entities.internal.schema;

import dev.coracle.entities.Command;
import dev.coracle.entities.Query;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/** The command and query classes of an entity type, each with the codec of its result. */
public final class EntityRequestTypeRegistry {
    private final Class<?> root;
    private final EntityValueCodec<Object> requests;
    private final Map<Class<?>, EntityValueCodec<?>> results = new HashMap<>();

    EntityRequestTypeRegistry(Class<?> root, Class<?> state) {
        if (!root.isInterface() || !root.isSealed()) {
            throw new IllegalArgumentException("requests: " + root.getTypeName()
                    + " must be a sealed interface that permits the commands and queries");
        }
        this.root = root;
        requests = new EntityValueCodec<>("request", root);
        add(root, state);
    }

    private void add(Class<?> request, Class<?> state) {
        if (request.isInterface()) {
            Stream.of(request.getPermittedSubclasses()).forEach(each -> add(each, state));
            return;
        }
        boolean isCommand = Command.class.isAssignableFrom(request);
        List<Type> arguments = argumentsOf(isCommand ? Command.class : Query.class, request, List.of());
        if (isCommand == Query.class.isAssignableFrom(request)
                || arguments.isEmpty()
                || !arguments.get(0).equals(state)) {
            String name = state.getSimpleName();
            throw new IllegalArgumentException("requests: " + request.getTypeName() + " must implement either Command<"
                    + name + ", RESULT> or Query<" + name + ", RESULT>");
        }
        results.put(request, new EntityValueCodec<>("result of " + request.getSimpleName(), arguments.get(1)));
    }

    /**
     * Returns the type arguments with which {@code type} implements the interface {@code wanted}, or an empty list if
     * it does not. The type's own arguments are {@code given}.
     */
    private static List<Type> argumentsOf(Class<?> wanted, Class<?> type, List<Type> given) {
        if (type.equals(wanted)) {
            return given;
        }
        List<Type> variables = given.isEmpty() ? List.of() : List.<Type>of(type.getTypeParameters());
        for (Type parent : type.getGenericInterfaces()) {
            List<Type> found = parent instanceof ParameterizedType generic
                    ? argumentsOf(
                            wanted,
                            (Class<?>) generic.getRawType(),
                            Stream.of(generic.getActualTypeArguments())
                                    .map(each -> variables.contains(each) ? given.get(variables.indexOf(each)) : each)
                                    .toList())
                    : argumentsOf(wanted, (Class<?>) parent, List.of());
            if (!found.isEmpty()) {
                return found;
            }
        }
        return List.of();
    }

    /** Returns the sorted simple names of the command classes. */
    public List<String> commandClasses() {
        return results.keySet().stream()
                .filter(Command.class::isAssignableFrom)
                .map(Class::getSimpleName)
                .sorted()
                .toList();
    }

    public EntityValueCodec<Object> values() {
        return requests;
    }

    /** Encodes a command or query. Throws if its class does not belong to this entity type. */
    public byte[] encode(Object request) {
        requireListed(request);
        return requests.encode(request);
    }

    /**
     * Encodes the command of a timer or a message, and checks that the command can be decoded again. Throws if the
     * command's class does not belong to this entity type.
     */
    public byte[] encodeReadable(Object request) {
        requireListed(request);
        return requests.encodeReadable(request);
    }

    /** Returns the codec of each request class's result. */
    Map<Class<?>, EntityValueCodec<?>> results() {
        return results;
    }

    void requireListed(Object request) {
        if (!root.isInstance(Objects.requireNonNull(request, "request"))) {
            throw new IllegalArgumentException("request: " + request.getClass().getTypeName()
                    + " is not listed by its entity type; make it a record that implements " + root.getTypeName());
        }
    }
}
