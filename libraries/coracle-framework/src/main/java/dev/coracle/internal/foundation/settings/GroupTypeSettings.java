package dev.coracle.internal.foundation.settings;

import dev.coracle.RaftListener;
import dev.coracle.StateMachine;
import dev.coracle.internal.foundation.world.World;
import java.util.List;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The settings behind a public {@code GroupType}.
 *
 * @param parts creates a replica's state machine and service, given the group's name and the host's environment
 * @param isService whether each replica has a {@code GroupService}
 * @param template the settings that all replicas share (codecs, checks, limits and kind), without a state machine
 * @param listeners factories that each create a listener, given a group's name
 * @param ownApplier whether each replica has a dedicated thread for its state machine
 */
public record GroupTypeSettings<C, R extends @Nullable Object, S extends StateMachine<C, R>>(
        String name,
        BiFunction<String, World, Parts<C, S>> parts,
        boolean isService,
        MemberConfiguration<C, R, S> template,
        List<Function<String, ? extends RaftListener>> listeners,
        boolean ownApplier) {
    /**
     * The objects that the application creates for one replica.
     *
     * @param machine the state machine
     * @param service the {@code GroupService} that owns the state machine
     * @param check the function with which that service validates a command
     */
    public record Parts<C, S>(S machine, Object service, Consumer<C> check) {}

    /**
     * Returns a copy of these settings with the {@code addsNoEffects} predicate of {@code declared}, the host's own
     * declaration of this group type. That predicate identifies the commands that add no effects.
     *
     * <p>The copy is for a client that runs inside a host. Such a client must use the host's predicate, because the
     * leader may accept its commands without checking them again.
     */
    @SuppressWarnings("unchecked") // The cast assumes that group types with the same name have the same command class.
    public GroupTypeSettings<C, R, S> withAddsNoEffectsOf(GroupTypeSettings<?, ?, ?> declared) {
        MemberConfiguration<C, R, S> copy = template.copy();
        copy.addsNoEffects = (Predicate<? super C>) declared.template.addsNoEffects;
        return new GroupTypeSettings<>(name, parts, isService, copy, listeners, ownApplier);
    }

    /** Creates the settings for a new replica, including its state machine and listeners. Runs application code. */
    public MemberConfiguration<C, R, S> newReplica(String group, MemberConfiguration<?, ?, ?> host, World world) {
        Parts<C, S> created = parts.apply(group, world);
        MemberConfiguration<C, R, S> replica = template.forReplica(created.machine(), host);
        replica.group = group;
        replica.type = name;
        replica.checkEffects();
        if (isService) {
            replica.service = created.service();
            replica.commandCheck = command -> {
                template.commandCheck.accept(command);
                created.check().accept(command);
            };
        }
        for (Function<String, ? extends RaftListener> listener : listeners) {
            replica.listeners.add(
                    Objects.requireNonNull(listener.apply(group), "the group type's factory returned no listener"));
        }
        return replica;
    }
}
