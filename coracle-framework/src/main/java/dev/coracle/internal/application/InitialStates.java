package dev.coracle.internal.application;

import dev.coracle.StateMachine;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The {@link InitialState} of each state machine of this process. A machine that nothing refers to is forgotten. */
final class InitialStates {
    private static final InitialStates OF_PROCESS = new InitialStates();

    /** A machine by its identity, whatever it takes for equal. */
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
        @SuppressWarnings("ReferenceEquality") // Two machines with the same state are two machines.
        public boolean equals(@Nullable Object other) {
            return this == other || (other instanceof Key that && get() != null && get() == that.get());
        }
    }

    private final Map<Key, InitialState> machines = new HashMap<>();
    private final ReferenceQueue<Object> forgotten = new ReferenceQueue<>();

    private InitialStates() {}

    static InitialStates ofProcess() {
        return OF_PROCESS;
    }

    /** What is known of a machine. */
    synchronized InitialState of(StateMachine<?, ?> machine) {
        for (Object gone = forgotten.poll(); gone != null; gone = forgotten.poll()) {
            machines.remove(gone);
        }
        return machines.computeIfAbsent(new Key(machine, forgotten), key -> new InitialState());
    }
}
