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

/** One member's use of a state machine. Delegates all calls, and saves the initial state before the first change. */
public final class MachineUse<C, R extends @Nullable Object> implements StateMachine<C, R> {
    private final StateMachine<C, R> machine;
    private final StateMachine<C, R> delegate;
    private final InitialState initial;

    /** Whether opening resets the machine, so that no initial state is needed. */
    private final boolean onDisk;

    /** This member's threads that have called the machine. Weak, because a thread that has ended may refer to it. */
    private final Set<Thread> callers = Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

    /** Whether this member has changed the machine. Applier thread only. */
    private boolean changed;

    /** @param delegate the machine, or an observer that wraps it */
    public MachineUse(StateMachine<C, R> machine, StateMachine<C, R> delegate) {
        this.machine = machine;
        this.delegate = delegate;
        this.initial = InitialStates.ofProcess().of(machine);
        this.onDisk = machine instanceof DiskStateMachine || delegate instanceof DiskStateMachine;
    }

    /** Acquires the machine before the applier runs; see {@link InitialState#begin}. */
    public void begin(boolean hasSnapshot) throws StartException {
        if (onDisk) {
            initial.beginAlone();
        } else {
            initial.begin(machine, hasSnapshot);
        }
    }

    /** Saves the initial state now instead of at the first command. Applier thread only. */
    public void saveInitialState() {
        callers.add(Thread.currentThread());
        if (!onDisk) {
            initial.save(machine);
        }
    }

    /**
     * Keeps other members from the machine, in which a thread hangs, until this member's threads have ended and the machine
     * has released its files.
     */
    public void abandon(CompletableFuture<?> filesReleased) {
        // The condition must not capture this object, which refers to the machine.
        Set<Thread> threads = callers;
        initial.abandon(
                () -> !filesReleased.isDone() || List.copyOf(threads).stream().anyMatch(Thread::isAlive));
    }

    /** Releases the machine after {@link #begin}. */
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
        // Saving pins a state too, so it must not happen while this one is open.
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
