package dev.coracle.entities;

/**
 * The read-only view of an entity that a {@link Query} receives. An instance is valid only during the {@code run}
 * method that it was passed to. Later versions may add methods.
 *
 * @param <S> the type of the entity's state
 */
public interface EntityView<S> {
    /** Returns the key that identifies this entity. */
    String key();

    /** Returns true if this entity exists, that is, if it has a state. */
    boolean exists();

    /**
     * Returns this entity's current state.
     *
     * @throws Refusal with the code {@link Refusal#NOT_FOUND} if the entity does not exist
     */
    S state();

    /**
     * Returns this entity's rows in the given table, which must be one of the entity type's
     * {@linkplain EntityType#tables tables}.
     *
     * @throws Refusal with the code {@link Refusal#NOT_FOUND} if the entity does not exist
     */
    <K, V> Table.View<K, V> table(Table<K, V> table);

    /**
     * Returns the host's service of the given class, such as a price list. Register services with
     * {@link EntityHost#service}. Under Spring Boot, the services are the context's beans.
     *
     * <p>Use a service only for quick reads. A command may run more than once before it commits, and blocks its shard while
     * it runs. To call another system, start a {@link Task}.
     *
     * @throws IllegalStateException if the host has no such service. The command or query then fails, even if it catches
     *     the exception
     */
    default <T> T service(Class<T> type) {
        throw new UnsupportedOperationException("service");
    }
}
