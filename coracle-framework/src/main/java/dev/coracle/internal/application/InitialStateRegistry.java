package dev.coracle.internal.application;

import dev.coracle.StateMachine;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The process-wide registry of the {@link InitialMachineState} of each state machine instance. State machines are referenced
 * weakly.
 */
final class InitialStateRegistry {
    private static final InitialStateRegistry INSTANCE = new InitialStateRegistry();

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
        @SuppressWarnings("ReferenceEquality") // Instances that are equal must still have separate entries.
        public boolean equals(@Nullable Object other) {
            return this == other || (other instanceof Key that && get() != null && get() == that.get());
        }
    }

    private final Map<Key, InitialMachineState> machines = new HashMap<>();
    private final ReferenceQueue<Object> collected = new ReferenceQueue<>();

    private InitialStateRegistry() {}

    static InitialStateRegistry ofProcess() {
        return INSTANCE;
    }

    synchronized InitialMachineState of(StateMachine<?, ?> machine) {
        for (Object stale = collected.poll(); stale != null; stale = collected.poll()) {
            machines.remove(stale);
        }
        return machines.computeIfAbsent(new Key(machine, collected), key -> new InitialMachineState());
    }
}
