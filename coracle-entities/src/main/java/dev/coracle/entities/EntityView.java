package dev.coracle.entities;

/**
 * An entity as a query sees it. Valid only during {@code run}. Later versions may add methods.
 *
 * @param <S> the state
 */
public interface EntityView<S> {
    /** The entity's key. */
    String key();

    /** Whether it has a state. */
    boolean exists();

    /**
     * The state.
     *
     * @throws Refusal {@link Refusal#NOT_FOUND} unless the entity exists
     */
    S state();

    /**
     * This entity's rows of one of its type's {@linkplain EntityType#tables tables}.
     *
     * @throws Refusal {@link Refusal#NOT_FOUND} unless the entity exists
     */
    <K, V> Table.View<K, V> table(Table<K, V> table);
}
