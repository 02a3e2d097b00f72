package dev.coracle.internal.settings;

import dev.coracle.RaftListener;
import dev.coracle.StateMachine;
import dev.coracle.World;
import java.util.List;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The contents of a {@code GroupType}.
 *
 * @param parts creates the application's parts of a replica, from the group's name and the host's world
 * @param isService whether those include a service
 * @param template the codecs, checks, limits and kind; it has no machine
 * @param listeners each creates a listener from a group's name
 * @param ownApplier whether each replica has a thread for its machine
 */
public record TypeSettings<C, R extends @Nullable Object, S extends StateMachine<C, R>>(
        String name,
        BiFunction<String, World, Parts<C, S>> parts,
        boolean isService,
        Settings<C, R, S> template,
        List<Function<String, ? extends RaftListener>> listeners,
        boolean ownApplier) {
    /** A replica's machine, and the service that it belongs to with that service's check of commands. */
    public record Parts<C, S>(S machine, Object service, Consumer<C> check) {}

    /** For a host's own client. Its commands may reach the leader without being decoded, so the declared type must speak here. */
    @SuppressWarnings("unchecked") // The name of the type stands for its classes.
    public TypeSettings<C, R, S> withAddsNoEffectsOf(TypeSettings<?, ?, ?> declared) {
        Settings<C, R, S> copy = template.copy();
        copy.addsNoEffects = (Predicate<? super C>) declared.template.addsNoEffects;
        return new TypeSettings<>(name, parts, isService, copy, listeners, ownApplier);
    }

    /** Creates the machine and the listeners of a replica. Runs the application's code. */
    public Settings<C, R, S> newReplica(String group, Settings<?, ?, ?> host, World world) {
        Parts<C, S> created = parts.apply(group, world);
        Settings<C, R, S> replica = template.forReplica(created.machine(), host);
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
                    Objects.requireNonNull(listener.apply(group), "the function of the type returned no listener"));
        }
        return replica;
    }
}
