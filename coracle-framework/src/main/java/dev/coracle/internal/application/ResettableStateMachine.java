package dev.coracle.internal.application;

import dev.coracle.DiskStateMachine;
import dev.coracle.EntryInfo;
import dev.coracle.StartException;
import dev.coracle.StateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a state machine for use by one member. Delegates all calls, and saves the initial state before the first
 * change, so that the instance can be reset if another member uses it later.
 */
public final class ResettableStateMachine<C, R extends @Nullable Object> implements StateMachine<C, R> {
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
    public void begin(boolean hasSnapshot) throws StartException {
        if (onDisk) {
            initial.beginAlone();
        } else {
            initial.begin(machine, hasSnapshot);
        }
    }

    /** Saves the initial state now instead of at the first command. Must be called on the state machine's thread. */
    public void saveInitialState() {
        callers.add(Thread.currentThread());
        if (!onDisk) {
            initial.save(machine);
        }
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
        // Save the initial state first. Saving takes a snapshot too, which must not overlap with the one taken here.
        saveInitialState();
        PinnedState pinned = Objects.requireNonNull(delegate.snapshot(), "snapshot() returned null");
        return new PinnedState() {
            @Override
            public void writeTo(OutputStream out) throws IOException {
                callers.add(Thread.currentThread());
                pinned.writeTo(out);
            }

            @Override
            public void close() {
                pinned.close();
            }
        };
    }

    @Override
    public void restore(InputStream in) throws IOException {
        beforeChange();
        delegate.restore(in);
    }

    private void beforeChange() {
        if (!changed && !onDisk) {
            changed = true;
            callers.add(Thread.currentThread());
            initial.beforeChange(machine);
        }
    }
}
