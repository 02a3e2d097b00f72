package dev.coracle.internal.settings;

import dev.coracle.RaftListener;
import dev.coracle.StateMachine;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The contents of a {@code GroupType}.
 *
 * @param machines creates a machine from a group's name
 * @param template the codecs, checks, limits and kind; it has no machine
 * @param listeners each creates a listener from a group's name
 * @param ownApplier whether each replica has a thread for its machine
 */
public record TypeSettings<C, R extends @Nullable Object, S extends StateMachine<C, R>>(
        String name,
        Function<String, ? extends S> machines,
        Settings<C, R, S> template,
        List<Function<String, ? extends RaftListener>> listeners,
        boolean ownApplier) {
    /** Lower than a single member's default, since the logs of all groups share one disk. */
    private static final long SNAPSHOT_ENTRIES = 5_000;

    /** Creates the machine and the listeners of a replica. Runs the application's code. */
    public Settings<C, R, S> newReplica(String group, Settings<?, ?, ?> host) {
        S machine = Objects.requireNonNull(machines.apply(group), "the function of the type returned no machine");
        Settings<C, R, S> replica = template.forReplica(machine, host);
        replica.group = group;
        if (replica.snapshotEntries == 0 && !replica.isOnDisk()) {
            replica.snapshotEntries = SNAPSHOT_ENTRIES;
        }
        for (Function<String, ? extends RaftListener> listener : listeners) {
            replica.listeners.add(
                    Objects.requireNonNull(listener.apply(group), "the function of the type returned no listener"));
        }
        return replica;
    }
}
