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
}
