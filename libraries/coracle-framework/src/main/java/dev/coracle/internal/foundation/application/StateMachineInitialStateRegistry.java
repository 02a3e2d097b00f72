package dev.coracle.internal.foundation.application;

import dev.coracle.StateMachine;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The process-wide registry of the {@link InitialStateMachineSnapshot} of each state machine instance. State machines are referenced
 * weakly.
 */
final class StateMachineInitialStateRegistry {
    private static final StateMachineInitialStateRegistry INSTANCE = new StateMachineInitialStateRegistry();

    /** A weak key that compares state machines by identity. */
    private static final class Key extends WeakReference<Object> {
        private final int hash;

        Key(Object machine, ReferenceQueue<Object> queue) {
            super(machine, queue);
            hash = System.identityHashCode(machine);
        }

        @Override
        public int hashCode() {
            return hash;
        }

        @Override
        @SuppressWarnings("ReferenceEquality") // Compares state machines by identity.
        public boolean equals(@Nullable Object other) {
            return this == other || (other instanceof Key that && get() != null && get() == that.get());
        }
    }

    private final Map<Key, InitialStateMachineSnapshot> machines = new HashMap<>();
    private final ReferenceQueue<Object> collected = new ReferenceQueue<>();

    private StateMachineInitialStateRegistry() {}

    static StateMachineInitialStateRegistry ofProcess() {
        return INSTANCE;
    }

    synchronized InitialStateMachineSnapshot of(StateMachine<?, ?> machine) {
        for (Object stale = collected.poll(); stale != null; stale = collected.poll()) {
            machines.remove(stale);
        }
        return machines.computeIfAbsent(new Key(machine, collected), key -> new InitialStateMachineSnapshot());
    }
}
