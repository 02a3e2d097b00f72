package dev.coracle.internal.application;

import dev.coracle.EntryInfo;
import dev.coracle.StartException;
import dev.coracle.StateMachine;
import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/** One member's use of a state machine: passes all calls on, and keeps the machine's first state before it changes. */
public final class MachineUse<C, R extends @Nullable Object> implements StateMachine<C, R> {
    private final StateMachine<C, R> machine;
    private final StateMachine<C, R> applied;
    private final InitialState initial;

    /** Whether this member has changed the machine. The applier's. */
    private boolean changed;

    /** @param applied the machine, or an observer in front of it */
    public MachineUse(StateMachine<C, R> machine, StateMachine<C, R> applied) {
        this.machine = machine;
        this.applied = applied;
        this.initial = InitialStates.ofProcess().of(machine);
    }

    /** Begins the use, before the applier runs; see {@link InitialState#begin}. */
    public void begin(boolean hasSnapshot) throws StartException {
        initial.begin(machine, hasSnapshot);
    }

    /** Keeps the first state now, so that this does not wait for the first command. Called on the applier. */
    public void keepFirstState() {
        initial.keep(machine);
    }

    /** Ends a use that has begun; see {@link InitialState#end}. */
    public void end(boolean hanging) {
        initial.end(hanging);
    }

    @Override
    public R apply(C command) {
        beforeChange();
        return applied.apply(command);
    }

    @Override
    public R apply(C command, EntryInfo entry) {
        beforeChange();
        return applied.apply(command, entry);
    }

    @Override
    public PinnedState snapshot() {
        return applied.snapshot();
    }

    @Override
    public void restore(InputStream in) throws IOException {
        beforeChange();
        applied.restore(in);
    }

    private void beforeChange() {
        if (!changed) {
            changed = true;
            initial.beforeChange(machine);
        }
    }
}
