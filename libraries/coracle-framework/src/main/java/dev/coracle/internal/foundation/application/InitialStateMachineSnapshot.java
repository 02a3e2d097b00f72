package dev.coracle.internal.foundation.application;

import dev.coracle.StartException;
import dev.coracle.StateMachine;
import dev.coracle.internal.foundation.base.FrameworkLogging;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the members that use a state machine instance, and keeps a copy of the snapshot that was taken before its first
 * change. A data directory's snapshot resets the instance at a restart. The copy resets it for a member without a
 * snapshot, such as a new cluster in memory.
 *
 * <p>This object must not reference the state machine, because it is a value in a map whose weak key is that state
 * machine.
 */
final class InitialStateMachineSnapshot {
    /** The maximum size of an initial state that is saved. */
    static final int MAX_BYTES = 1 << 20;

    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    /** Forwards the bytes of a snapshot, and keeps them unless they exceed {@link #MAX_BYTES}. */
    private static final class CopyingStream extends FilterOutputStream {
        private @Nullable ByteArrayOutputStream copy = new ByteArrayOutputStream();

        CopyingStream(OutputStream out) {
            super(out);
        }

        @Override
        public void write(int value) throws IOException {
            write(new byte[] {(byte) value}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            // Copy first, so that a state machine which ignores a failed write leaves no incomplete copy.
            if (copy != null && length <= MAX_BYTES - copy.size()) {
                copy.write(bytes, offset, length);
            } else {
                copy = null;
            }
            out.write(bytes, offset, length);
        }
    }

    /**
     * The number of members that use the state machine. The counter is atomic instead of being guarded by {@code this},
     * because that lock is held while application code runs, which may hang.
     */
    private final AtomicInteger users = new AtomicInteger();

    /** The serialized initial state, or null if no snapshot of it was written, or if the snapshot was too large. */
    private volatile byte @Nullable [] state;

    private volatile boolean changed;

    /**
     * One supplier for each member that was closed while a call to the state machine was hanging. A supplier returns
     * true while that member's threads are alive, and could therefore still change the state machine.
     */
    private final List<BooleanSupplier> abandoned = new CopyOnWriteArrayList<>();

    /**
     * Registers a member as a user of the state machine, and resets the state machine if an earlier member changed it.
     *
     * @param hasSnapshot whether the member starts by restoring a snapshot, which makes the reset unnecessary
     * @param expectsSnapshot whether the member may still receive a snapshot before its first command
     * @return false if the state machine could not be reset, so that only the expected snapshot can make it usable
     * @throws StartException if a required reset fails, or if a thread of a closed member still hangs in the state
     *     machine
     */
    boolean begin(StateMachine<?, ?> machine, boolean hasSnapshot, boolean expectsSnapshot) throws StartException {
        requireNotAbandoned();
        return use(machine, hasSnapshot, expectsSnapshot);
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

    private synchronized boolean use(StateMachine<?, ?> machine, boolean hasSnapshot, boolean expectsSnapshot)
            throws StartException {
        boolean usable = true;
        if (users.get() > 0) {
            // Two members share this state machine. Only warn, because sharing is safe if the state machine is
            // stateless.
            LOG.warn(
                    "state machine: another member of this process uses {}, too; each member needs its own instance",
                    machine.getClass().getName());
        } else if (changed && !hasSnapshot) {
            usable = state != null || !expectsSnapshot;
            if (usable) {
                reset(machine);
            }
        }
        users.incrementAndGet();
        return usable;
    }

    private void reset(StateMachine<?, ?> machine) throws StartException {
        byte[] saved = state;
        if (saved == null) {
            throw refused("no snapshot of its initial state of at most " + MAX_BYTES + " bytes was taken", null);
        }
        boolean interrupted = Thread.interrupted();
        try {
            machine.restore(new ByteArrayInputStream(saved));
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

    /** Returns whether the state machine is unchanged, and no copy of its state has been kept yet. */
    boolean needsCopy() {
        return !changed && state == null;
    }

    /** Returns the copy of the initial state, or null if there is none. */
    byte @Nullable [] copy() {
        return state;
    }

    /** Writes a snapshot of the initial state, and keeps a copy of it. */
    void writeAndCopy(StateMachine.PinnedState pinned, OutputStream out) throws IOException {
        CopyingStream copying = new CopyingStream(out);
        pinned.writeTo(copying);
        state = copying.copy == null ? null : copying.copy.toByteArray();
    }

    /** Records that a member is about to change the state machine. */
    void beforeChange() {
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
