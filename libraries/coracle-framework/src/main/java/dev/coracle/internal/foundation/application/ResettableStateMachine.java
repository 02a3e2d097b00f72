package dev.coracle.internal.foundation.application;

import dev.coracle.DiskStateMachine;
import dev.coracle.EntryInfo;
import dev.coracle.StartException;
import dev.coracle.StateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a state machine for use by one member. Delegates all calls, and keeps a snapshot of the initial
 * state, so that the instance can be reset if another member uses it later.
 */
public final class ResettableStateMachine<C, R extends @Nullable Object> implements StateMachine<C, R> {
    /** Signals that a joining member would have to replay the log into an instance that another member has changed. */
    public static final class NotResetException extends IllegalStateException {
        private static final long serialVersionUID = 1L;

        NotResetException() {
            super("state machine: a member has used it before, and the leader has no snapshot: create a new instance");
        }
    }

    private final StateMachine<C, R> machine;
    private final StateMachine<C, R> delegate;
    private final InitialStateMachineSnapshot initial;

    /**
     * Whether the state machine is disk-based. Such a state machine is reset whenever it is opened, so this wrapper
     * does not need to save its initial state.
     */
    private final boolean onDisk;

    /**
     * This member's threads that have called the state machine. Held weakly, because a terminated thread may still
     * reference the state machine.
     */
    private final Set<Thread> callers = Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

    /** Whether this member has changed the state machine. Accessed only by the state machine's thread. */
    private boolean changed;

    /** Whether the state machine still has the state that an earlier member left in it. */
    private boolean stale;

    private Consumer<byte[]> initialStateReceiver = state -> {};

    /**
     * Creates the wrapper for one member.
     *
     * @param delegate the object that receives the calls: the state machine itself, or an observer that wraps it
     */
    public ResettableStateMachine(StateMachine<C, R> machine, StateMachine<C, R> delegate) {
        this.machine = machine;
        this.delegate = delegate;
        this.initial = StateMachineInitialStateRegistry.ofProcess().of(machine);
        this.onDisk = machine instanceof DiskStateMachine || delegate instanceof DiskStateMachine;
    }

    /**
     * Reserves the state machine instance for this member, so that no other member can use it at the same time. Called
     * before the state machine's thread starts. See {@link InitialStateMachineSnapshot#begin}.
     */
    public void begin(boolean hasSnapshot, boolean expectsSnapshot) throws StartException {
        if (onDisk) {
            initial.beginAlone();
        } else {
            stale = !initial.begin(machine, hasSnapshot, expectsSnapshot);
        }
    }

    /** Sets the receiver of a small initial state, which is called when a snapshot has written that state. */
    public void onInitialState(Consumer<byte[]> receiver) {
        initialStateReceiver = receiver;
    }

    /** Records that the current thread may call the state machine directly, for example to run a query. */
    public void addCaller() {
        callers.add(Thread.currentThread());
    }

    /**
     * Marks the state machine instance as hung. No other member can use the instance until all threads that have called
     * it have ended, and {@code filesReleased} has completed.
     */
    public void abandon(CompletableFuture<?> filesReleased) {
        // Copy the field so that the lambda does not capture this object, which references the state machine.
        Set<Thread> threads = callers;
        initial.abandon(
                () -> !filesReleased.isDone() || List.copyOf(threads).stream().anyMatch(Thread::isAlive));
    }

    /** Ends the reservation that {@link #begin} made, so that another member can use the state machine instance. */
    public void end() {
        initial.end();
    }

    @Override
    public R apply(C command) {
        beforeChange();
        return delegate.apply(command);
    }

    @Override
    public R apply(C command, EntryInfo entry) {
        beforeChange();
        return delegate.apply(command, entry);
    }

    @Override
    public PinnedState snapshot() {
        requireReset();
        addCaller();
        boolean copies = !onDisk && initial.needsCopy();
        boolean isInitial = !changed;
        PinnedState pinned = delegate.snapshot();
        if (pinned == null) {
            throw new UnsupportedOperationException("snapshot() returned null");
        }
        return new PinnedState() {
            @Override
            public void writeTo(OutputStream out) throws IOException {
                addCaller();
                if (copies) {
                    initial.writeAndCopy(pinned, out);
                } else {
                    pinned.writeTo(out);
                }
                byte[] copy = isInitial ? initial.copy() : null;
                if (copy != null) {
                    // An interrupt flag that the state machine has set would fail the receiver's write.
                    Thread.interrupted();
                    initialStateReceiver.accept(copy);
                }
            }

            @Override
            public void close() {
                pinned.close();
            }
        };
    }

    @Override
    public void restore(InputStream in) throws IOException {
        stale = false;
        beforeChange();
        delegate.restore(in);
    }

    private void beforeChange() {
        if (!changed && !onDisk) {
            requireReset();
            changed = true;
            addCaller();
            initial.beforeChange();
        }
    }

    private void requireReset() {
        if (stale) {
            throw new NotResetException();
        }
    }
}
