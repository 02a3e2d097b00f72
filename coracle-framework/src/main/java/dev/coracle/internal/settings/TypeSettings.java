package dev.coracle.internal.settings;

import dev.coracle.GroupService;
import dev.coracle.RaftListener;
import dev.coracle.StateMachine;
import dev.coracle.World;
import java.util.List;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The contents of a {@code GroupType}.
 *
 * @param services creates what has a replica's machine, from the group's name and the host's world
 * @param isService false if that has nothing but the machine
 * @param template the codecs, checks, limits and kind; it has no machine
 * @param listeners each creates a listener from a group's name
 * @param ownApplier whether each replica has a thread for its machine
 */
public record TypeSettings<C, R extends @Nullable Object, S extends StateMachine<C, R>>(
        String name,
        BiFunction<String, World, GroupService<C, R, S>> services,
        boolean isService,
        Settings<C, R, S> template,
        List<Function<String, ? extends RaftListener>> listeners,
        boolean ownApplier) {
    /** Lower than a single member's default, since the logs of all groups share one disk. */
    private static final long SNAPSHOT_ENTRIES = 5_000;

    /** Creates the machine and the listeners of a replica. Runs the application's code. */
    public Settings<C, R, S> newReplica(String group, Settings<?, ?, ?> host, World world) {
        GroupService<C, R, S> service =
                Objects.requireNonNull(services.apply(group, world), "the function of the type returned no service");
        S machine = Objects.requireNonNull(service.machine(), "the function of the type returned no machine");
        Settings<C, R, S> replica = template.forReplica(machine, host);
        replica.group = group;
        if (isService) {
            replica.service = service;
            replica.commandCheck = command -> {
                template.commandCheck.accept(command);
                service.check(command);
            };
        }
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
