package dev.coracle.internal.application;

import dev.coracle.StartException;
import dev.coracle.StateMachine;
import dev.coracle.internal.base.Logging;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state of a machine before any member changed it. A member without a snapshot applies its log from the beginning, so a
 * machine that is started again must get this state back. Holds no reference to the machine, which is a weak key.
 */
final class InitialState {
    /** The longest state that is kept. */
    static final int MAX_BYTES = 1 << 20;

    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);

    /** Takes a state up to the limit. */
    private static final class Bounded extends ByteArrayOutputStream {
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

    /** How many members use the machine. Not under the lock, which is held while the application's code runs. */
    private final AtomicInteger users = new AtomicInteger();

    /** Whether the machine was asked for its first state. Always true once it has {@link #changed}. */
    private boolean asked;

    /** Null if it was too long or could not be written. */
    private byte @Nullable [] state;

    private boolean changed;

    /** Whether a closed member has left a thread in the machine. That thread may change it at any time, and hold the lock. */
    private volatile boolean abandoned;

    /**
     * Lets a member use the machine, and resets it if an earlier member has changed it.
     *
     * @param hasSnapshot whether the member begins by restoring a snapshot, so that it can do without the reset
     * @throws StartException if the machine must be reset and cannot be, or was abandoned
     */
    void begin(StateMachine<?, ?> machine, boolean hasSnapshot) throws StartException {
        if (abandoned) {
            throw refused("it was hanging when that member closed", null);
        }
        use(machine, hasSnapshot);
    }

    private synchronized void use(StateMachine<?, ?> machine, boolean hasSnapshot) throws StartException {
        if (users.get() > 0) {
            // Only a machine without a state can be shared.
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
            throw refused("its first state took more than " + MAX_BYTES + " bytes or could not be written", null);
        }
        boolean interrupted = Thread.interrupted();
        try {
            machine.restore(new ByteArrayInputStream(state));
            changed = false;
        } catch (IOException | RuntimeException | Error e) {
            throw refused("it does not restore its first state", e);
        } finally {
            // An interrupt that the application's code leaves behind must not end the start.
            Thread.interrupted();
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private static StartException refused(String text, @Nullable Throwable cause) {
        return new StartException(
                StartException.Kind.REFUSED,
                "state machine: a member has used it before, and " + text + ": give this start a new one",
                cause);
    }

    /** Asks the machine for its state, the first time only. Called on the applier. */
    synchronized void keep(StateMachine<?, ?> machine) {
        if (asked) {
            return;
        }
        asked = true;
        Bounded bytes = new Bounded();
        try (StateMachine.PinnedState pinned = machine.snapshot()) {
            pinned.writeTo(bytes);
            state = bytes.toByteArray();
        } catch (Exception | Error e) {
            // The application did not ask for this snapshot, and most never start a machine twice.
            LOG.debug("state machine: its first state is not kept", e);
        } finally {
            Thread.interrupted();
        }
    }

    /** Called on the applier before a member changes the machine for the first time. */
    synchronized void beforeChange(StateMachine<?, ?> machine) {
        keep(machine);
        changed = true;
    }

    /** Notes that a member which used the machine is down, and whether it has left a thread in it. */
    void end(boolean hanging) {
        if (hanging) {
            abandoned = true;
        }
        users.decrementAndGet();
    }
}
