package dev.coracle.internal.catalogue;

import dev.coracle.Codec;
import dev.coracle.StateMachine;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.catalogue.CatalogueCommand.Rearrange;
import dev.coracle.raft.ConfState;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * The state machine of a host's root group. It records where replicas are, and decides that only for groups on every voter, which
 * follow the root group's configuration. The result of a command is {@link #ACCEPTED}, or the reason why it was refused.
 */
public final class Catalogue implements StateMachine<CatalogueCommand, String> {
    public static final String ACCEPTED = "";
    public static final Codec<String> RESULTS = Codec.utf8();

    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();

    /** Written by the applier. */
    private volatile CatalogueState state = CatalogueState.EMPTY;

    /** The state as of the last applied entry. During the replay at a start, the host has acted on later ones. Thread-safe. */
    public CatalogueState state() {
        return state;
    }

    /** Adds a listener, which the applier calls after each change. It must not block. Thread-safe. */
    public void addListener(Runnable listener) {
        listeners.add(listener);
    }

    public void removeListener(Runnable listener) {
        listeners.remove(listener);
    }

    @Override
    public String apply(CatalogueCommand command) {
        if (command instanceof CatalogueCommand.Declare declare) {
            return declare(declare, Map.of());
        } else if (command instanceof CatalogueCommand.Place place) {
            return declare(place.declare(), place.arrangements());
        } else if (command instanceof Rearrange rearrange) {
            return rearrange(rearrange.steps());
        } else if (command instanceof CatalogueCommand.Settle settle) {
            publish(new Transition(state).settle(settle.reports()));
        } else if (command instanceof CatalogueCommand.Pause pause) {
            publish(new Transition(state).pause(pause.paused()));
        } else {
            publish(new Transition(state).forget(Set.copyOf(((CatalogueCommand.Forget) command).keys())));
        }
        return ACCEPTED;
    }

    private String rearrange(List<Rearrange.Step> steps) {
        CatalogueState before = state;
        Set<String> names = new HashSet<>();
        List<Rearrange.Step> fitting = steps.stream()
                .filter(step -> fits(step, before) && names.add(step.expected().name()))
                .toList();
        if (!fitting.isEmpty()) {
            publish(new Transition(before).rearrange(fitting));
        }
        return fitting.size() == steps.size() ? ACCEPTED : "the group or the hosts have changed meanwhile; try again";
    }

    /** Only voters get new replicas, so a host that no longer votes and has none stays free. */
    private static boolean fits(Rearrange.Step step, CatalogueState state) {
        GroupRow row = step.expected();
        return row.equals(state.group(row.name()))
                && step.arrangement().hosts().stream()
                        .allMatch(host ->
                                row.replicaOn(host) != null || state.hosts().contains(host));
    }

    private String declare(CatalogueCommand.Declare command, Map<String, Arrangement> arrangements) {
        CatalogueState before = state;
        Set<String> names = new HashSet<>();
        for (Declaration declared : command.declarations()) {
            String conflict = names.add(declared.name())
                    ? before.conflict(declared)
                    : "\"" + declared.name() + "\" is declared twice";
            if (conflict != null) {
                return conflict;
            }
        }
        List<Declaration> missing = command.declarations().stream()
                .filter(declared -> !before.has(declared.name()))
                .toList();
        long added = missing.stream()
                .mapToLong(declared -> Math.max(1, declared.shards()))
                .sum();
        if (added == 0) {
            return ACCEPTED;
        }
        if (before.groups().size() + added > CatalogueState.MAX_GROUPS) {
            return "groups: " + before.groups().size() + " exist and " + added + " more are declared, but there may be"
                    + " at most " + CatalogueState.MAX_GROUPS + "; declare fewer groups or shards";
        }
        if (before.hosts().isEmpty()) {
            return "no voter has an id of at most " + ReplicaRow.MAX_HOST_ID + ", which a host needs to run groups";
        }
        if (arrangements.values().stream().allMatch(each -> before.hosts().containsAll(each.hosts()))) {
            // Otherwise the groups are still missing, and their host declares them again.
            publish(new Transition(before).create(missing, command.seed(), arrangements));
        }
        return ACCEPTED;
    }

    /**
     * Places the replicas on the voters. The applier must call this with each configuration of the root group that it applies,
     * and may repeat it. Of a joint configuration, the new voters count.
     */
    public void follow(ConfState configuration) {
        List<Long> voters = configuration.voters().stream()
                .filter(id -> id == ReplicaRow.hostOf(id))
                .sorted()
                .toList();
        if (!voters.equals(state.hosts())) {
            publish(new Transition(state).follow(voters));
        }
    }

    private void publish(CatalogueState next) {
        state = next;
        listeners.forEach(Runnable::run);
    }

    @Override
    public PinnedState snapshot() {
        CatalogueState pinned = state;
        return out -> out.write(pinned.encode());
    }

    @Override
    public void restore(InputStream in) throws IOException {
        try {
            publish(CatalogueState.decode(in.readAllBytes()));
        } catch (MalformedException e) {
            throw new IOException("the catalogue of groups cannot be read: " + e.getMessage(), e);
        }
    }
}
