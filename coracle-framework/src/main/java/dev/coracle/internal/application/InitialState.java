package dev.coracle.internal.application;

import dev.coracle.StartException;
import dev.coracle.StateMachine;
import dev.coracle.internal.base.Logging;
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
 * The state of a machine before any member changed it. A member without a snapshot replays its whole log, so a reused
 * machine must be reset to this state. Holds no reference to the machine, which is a weak key.
 */
final class InitialState {
    /** Larger states are not saved. */
    static final int MAX_BYTES = 1 << 20;

    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);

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

    /** The number of members using the machine. Not guarded by the lock, which is held while application code runs. */
    private final AtomicInteger users = new AtomicInteger();

    /** Always true once the machine has {@link #changed}. */
    private boolean saveAttempted;

    /** Null if the state was too large or could not be written. */
    private byte @Nullable [] state;

    private boolean changed;

    /**
     * For each member that closed while the machine hung, whether its threads are still there. They may change the machine,
     * and hold the lock.
     */
    private final List<BooleanSupplier> abandoned = new CopyOnWriteArrayList<>();

    /**
     * Lets a member use the machine, and resets it if an earlier member changed it.
     *
     * @param hasSnapshot whether the member starts by restoring a snapshot, which makes the reset unnecessary
     * @throws StartException if a required reset fails, or a thread of a closed member still hangs in the machine
     */
    void begin(StateMachine<?, ?> machine, boolean hasSnapshot) throws StartException {
        requireNotAbandoned();
        use(machine, hasSnapshot);
    }

    /** Like {@link #begin}, for a machine that needs no reset and cannot be shared. */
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
            // Only a stateless machine can be shared.
            LOG.warn(
                    "state machine: another member of this process uses {}, too; each member needs one of its own",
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
                "state machine: a member has used it before, and " + reason + ": give this start a new one",
                cause);
    }

    /** Saves the machine's state on the first call. Applier thread only. */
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
            // The application did not ask for this snapshot, and most never start a machine twice.
            LOG.debug("state machine: its initial state could not be saved", e);
        } finally {
            Thread.interrupted();
        }
    }

    /** Called on the applier before a member changes the machine for the first time. */
    synchronized void beforeChange(StateMachine<?, ?> machine) {
        save(machine);
        changed = true;
    }

    /** Refuses starts while {@code stillHangs}, which must not keep the machine reachable. Called before {@link #end}. */
    void abandon(BooleanSupplier stillHangs) {
        abandoned.add(stillHangs);
    }

    /** Records that a member has stopped. */
    void end() {
        users.decrementAndGet();
    }
}
