package dev.coracle.internal.application;

import dev.coracle.DiskStateMachine;
import dev.coracle.EntryInfo;
import dev.coracle.StartException;
import dev.coracle.StateMachine;
import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/** One member's use of a state machine. Delegates all calls, and saves the initial state before the first change. */
public final class MachineUse<C, R extends @Nullable Object> implements StateMachine<C, R> {
    private final StateMachine<C, R> machine;
    private final StateMachine<C, R> delegate;
    private final InitialState initial;

    /** Whether opening resets the machine, so that no initial state is needed. */
    private final boolean onDisk;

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
        if (!onDisk) {
            initial.save(machine);
        }
    }

    /** Releases the machine after {@link #begin}; see {@link InitialState#end}. */
    public void end(boolean hanging) {
        initial.end(hanging);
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
        return delegate.snapshot();
    }

    @Override
    public void restore(InputStream in) throws IOException {
        beforeChange();
        delegate.restore(in);
    }

    private void beforeChange() {
        if (!changed && !onDisk) {
            changed = true;
            initial.beforeChange(machine);
        }
    }
}
