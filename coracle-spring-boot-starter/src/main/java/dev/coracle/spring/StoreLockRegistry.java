package dev.coracle.spring;

import dev.coracle.store.FencedLock;
import dev.coracle.store.Store;
import java.util.Objects;
import java.util.UUID;
import org.springframework.integration.support.locks.LockRegistry;

/**
 * Spring Integration's {@link LockRegistry} with the locks of a {@link Store}. It keeps nothing for locks that are free, so
 * there is nothing to expire. Within {@code executeLocked}, {@code obtain(key).currentHold()} has the fencing token.
 *
 * <p>With Spring Integration 7, declare it as {@code LockRegistry<FencedLock>}. This class implements the interface without a
 * type argument, which version 6 would refuse.
 */
public final class StoreLockRegistry implements LockRegistry {
    private final Store store;

    /** A registry for a store, which it does not close. */
    public StoreLockRegistry(Store store) {
        this.store = Objects.requireNonNull(store, "store");
    }

    /**
     * The {@linkplain Store#lock store's lock} whose name is the key as a text.
     *
     * @param lockKey a text, a number, a {@link UUID} or a constant of an enum
     * @throws IllegalArgumentException if the key has another type, whose text might differ from process to process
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
        throw new IllegalArgumentException("lockKey: " + lockKey + " is a "
                + lockKey.getClass().getName() + ", and must be a text, a number, a UUID or a constant of an enum;"
                + " pass a text that is the same in all processes");
    }
}
