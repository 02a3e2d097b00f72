package dev.coracle.internal.application;

import dev.coracle.StartException;
import dev.coracle.StateMachine;
import dev.coracle.internal.base.FrameworkLogging;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A copy of a state machine's state, saved before any member changed it. If an application reuses a state machine
 * instance, the instance is reset to this state, because a member without a snapshot replays its whole log.
 *
 * <p>This object must not reference the state machine, because it is a value in a map whose weak key is that state
 * machine.
 */
final class InitialStateMachineSnapshot {
    /** The maximum size of an initial state that is saved. */
    static final int MAX_BYTES = 1 << 20;

    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    /** A buffer limited to {@link #MAX_BYTES}. */
    private static final class BoundedBuffer extends ByteArrayOutputStream {
        @Override
        public synchronized void write(int value) {
            require(1);
            super.write(value);
        }

        @Override
        public synchronized void write(byte[] bytes, int offset, int length) {
            require(length);
            super.write(bytes, offset, length);
        }

        private void require(int more) {
            if (size() + more > MAX_BYTES) {
                throw new IllegalStateException("the state is longer than " + MAX_BYTES + " bytes");
            }
        }
    }

    /**
     * The number of members that use the state machine. The counter is atomic instead of being guarded by {@code this},
     * because that lock is held while application code runs, which may hang.
     */
    private final AtomicInteger users = new AtomicInteger();

    /** Whether an attempt has been made to save the state machine's initial state. */
    private boolean saveAttempted;

    /** The serialized initial state, or null if the state was too large or serializing it failed. */
    private byte @Nullable [] state;

    private boolean changed;

    /**
     * One supplier for each member that was closed while a call to the state machine was hanging. A supplier returns
     * true while that member's threads are alive, and could therefore still change the state machine.
     */
    private final List<BooleanSupplier> abandoned = new CopyOnWriteArrayList<>();

    /**
     * Registers a member as a user of the state machine, and resets the state machine if an earlier member changed it.
     *
     * @param hasSnapshot whether the member starts by restoring a snapshot, which makes the reset unnecessary
     * @throws StartException if a required reset fails, or if a thread of a closed member still hangs in the state
     *     machine
     */
    void begin(StateMachine<?, ?> machine, boolean hasSnapshot) throws StartException {
        requireNotAbandoned();
        use(machine, hasSnapshot);
    }

    /**
     * Registers a member as the state machine's only user. Unlike {@link #begin}, this method does not reset the state
     * machine, and fails if another member is using it.
     */
    void beginAlone() throws StartException {
        requireNotAbandoned();
        if (!users.compareAndSet(0, 1)) {
            throw refused("that member still runs", null);
        }
    }

    private void requireNotAbandoned() throws StartException {
        abandoned.removeIf(stillHangs -> !stillHangs.getAsBoolean());
        if (!abandoned.isEmpty()) {
            throw refused("it was hanging when that member closed and has not returned yet", null);
        }
    }

    private synchronized void use(StateMachine<?, ?> machine, boolean hasSnapshot) throws StartException {
        if (users.get() > 0) {
            // Two members share this state machine. Only warn, because sharing is safe if the state machine is
            // stateless.
            LOG.warn(
                    "state machine: another member of this process uses {}, too; each member needs its own instance",
                    machine.getClass().getName());
        } else if (changed && !hasSnapshot) {
            reset(machine);
        }
        users.incrementAndGet();
    }

    private void reset(StateMachine<?, ?> machine) throws StartException {
        if (state == null) {
            throw refused("its initial state exceeded " + MAX_BYTES + " bytes or could not be written", null);
        }
        boolean interrupted = Thread.interrupted();
        try {
            machine.restore(new ByteArrayInputStream(state));
            changed = false;
        } catch (IOException | RuntimeException | Error e) {
            throw refused("restoring its initial state failed", e);
        } finally {
            // An interrupt flag set by application code must not abort the start.
            Thread.interrupted();
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private static StartException refused(String reason, @Nullable Throwable cause) {
        return new StartException(
                StartException.Kind.REFUSED,
                "state machine: a member has used it before, and " + reason + ": create a new instance",
                cause);
    }

    /**
     * Saves the state machine's state on the first call, and does nothing afterwards. Must be called on the state
     * machine's thread.
     */
    synchronized void save(StateMachine<?, ?> machine) {
        if (saveAttempted) {
            return;
        }
        saveAttempted = true;
        BoundedBuffer bytes = new BoundedBuffer();
        try (StateMachine.PinnedState pinned = machine.snapshot()) {
            pinned.writeTo(bytes);
            state = bytes.toByteArray();
        } catch (Exception | Error e) {
            // Log only at debug level: the application did not ask for this snapshot, and most applications never reuse
            // a state machine.
            LOG.debug("state machine: its initial state could not be saved", e);
        } finally {
            Thread.interrupted();
        }
    }

    /**
     * Saves the initial state and marks the state machine as changed. Called on the state machine's thread before a
     * member's first change.
     */
    synchronized void beforeChange(StateMachine<?, ?> machine) {
        save(machine);
        changed = true;
    }

    /**
     * Records that a member was closed while a call to the state machine was hanging. No other member can use the state
     * machine while {@code stillHangs} returns true. Must be called before {@link #end}.
     *
     * @param stillHangs tells whether the call is still hanging. It must not reference the state machine, because that
     *     would prevent the state machine from being garbage collected
     */
    void abandon(BooleanSupplier stillHangs) {
        abandoned.add(stillHangs);
    }

    /** Records that a member has stopped, and therefore no longer uses the state machine instance. */
    void end() {
        users.decrementAndGet();
    }
}
