package dev.coracle.spring;

import dev.coracle.store.FencedLock;
import dev.coracle.store.Store;
import java.util.Objects;
import java.util.UUID;
import org.springframework.integration.support.locks.LockRegistry;

/**
 * A Spring Integration {@link LockRegistry} that uses the locks of a {@link Store}. It keeps no state for free locks,
 * so nothing needs to be expired. Inside {@code executeLocked}, {@code obtain(key).currentHold()} provides the fencing
 * token.
 *
 * <p>With Spring Integration 7, declare the bean as {@code LockRegistry<FencedLock>}. This class implements the raw
 * interface, because version 6 has no type parameter.
 */
public final class StoreLockRegistry implements LockRegistry {
    private final Store store;

    /** Creates a registry that uses the given store, and never closes it. */
    public StoreLockRegistry(Store store) {
        this.store = Objects.requireNonNull(store, "store");
    }

    /**
     * Returns the {@linkplain Store#lock store's lock} whose name is the string form of the key.
     *
     * @param lockKey a string, a number, a {@link UUID} or an enum constant
     * @throws IllegalArgumentException if the key has another type, whose string form might differ between processes
     */
    @Override
    public FencedLock obtain(Object lockKey) {
        Objects.requireNonNull(lockKey, "lockKey");
        if (lockKey instanceof Enum<?> constant) {
            return store.lock(constant.name());
        }
        if (lockKey instanceof CharSequence || lockKey instanceof Number || lockKey instanceof UUID) {
            return store.lock(lockKey.toString());
        }
        throw new IllegalArgumentException(
                "lockKey: " + lockKey + " is a " + lockKey.getClass().getName()
                        + ", and must be a string, a number, a UUID or an enum constant; pass a string that is the same in all processes");
    }
}
