package dev.coracle.internal.hosts.catalogue;

import dev.coracle.Codec;
import dev.coracle.StateMachine;
import dev.coracle.internal.foundation.base.GroupNames;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand.Create;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand.Delete;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand.Found;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand.Rearrange;
import dev.coracle.raft.ConfState;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;

/**
 * The state machine of the root group, which is the Raft group that manages a cluster of hosts. It records which groups
 * exist, and on which hosts their replicas are placed. If a group runs on every voting host, its placement follows the
 * root group's voters automatically. The placement of other groups is changed by commands. The result of a command is
 * {@link #ACCEPTED}, or the reason why the command was refused.
 */
public final class GroupCatalogue implements StateMachine<GroupCatalogueCommand, String> {
    public static final String ACCEPTED = "";

    /** The result of a command that was planned against a state that has since changed. */
    public static final String OUTDATED = "the group or the hosts have changed meanwhile; try again";

    public static final Codec<String> RESULTS = Codec.utf8();

    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();

    /** The current state. Written only by the state machine's thread. */
    private volatile GroupCatalogueState state = GroupCatalogueState.EMPTY;

    /**
     * Returns the state as of the last applied entry. During the log replay at startup, this may be older than a state
     * on which the host has already acted. Thread-safe.
     */
    public GroupCatalogueState state() {
        return state;
    }

    /**
     * Adds a listener that is called on the state machine's thread after each change. The listener must not block.
     * Thread-safe.
     */
    public void addListener(Runnable listener) {
        listeners.add(listener);
    }

    public void removeListener(Runnable listener) {
        listeners.remove(listener);
    }

    @Override
    public String apply(GroupCatalogueCommand command) {
        if (command instanceof GroupCatalogueCommand.Declare declare) {
            return declare(declare, Map.of());
        } else if (command instanceof GroupCatalogueCommand.Place place) {
            return declare(place.declare(), place.layouts());
        } else if (command instanceof Rearrange rearrange) {
            return rearrange(rearrange.steps());
        } else if (command instanceof GroupCatalogueCommand.Settle settle) {
            publish(new GroupCatalogueCommandApplier(state).settle(settle.reports()));
        } else if (command instanceof GroupCatalogueCommand.Pause pause) {
            publish(new GroupCatalogueCommandApplier(state).pause(pause.paused()));
        } else if (command instanceof Create create) {
            return create(create);
        } else if (command instanceof Delete delete) {
            return delete(delete);
        } else if (command instanceof GroupCatalogueCommand.CancelDeletes cancel) {
            publish(new GroupCatalogueCommandApplier(state).cancelDeletes(cancel.epoch()));
        } else if (command instanceof GroupCatalogueCommand.Dropped dropped) {
            publish(new GroupCatalogueCommandApplier(state).dropped(dropped.reports()));
        } else if (command instanceof GroupCatalogueCommand.Reserve reserve) {
            return publishIf(
                    reserve.firstKey() == state.nextKey(),
                    () -> new GroupCatalogueCommandApplier(state).reserve(reserve.count()));
        } else if (command instanceof Found found) {
            return publishIf(fits(found), () -> new GroupCatalogueCommandApplier(state).found(found));
        } else {
            publish(new GroupCatalogueCommandApplier(state)
                    .forget(Set.copyOf(((GroupCatalogueCommand.Forget) command).keys())));
        }
        return ACCEPTED;
    }

    private String rearrange(List<Rearrange.Step> steps) {
        GroupCatalogueState before = state;
        Set<String> names = new HashSet<>();
        List<Rearrange.Step> fitting = steps.stream()
                .filter(step -> fits(step, before) && names.add(step.expected().name()))
                .toList();
        if (!fitting.isEmpty()) {
            publish(new GroupCatalogueCommandApplier(before).rearrange(fitting));
        }
        return fitting.size() == steps.size() ? ACCEPTED : OUTDATED;
    }

    /**
     * Returns whether a planned placement change is still valid. The group's metadata must be unchanged, and new
     * replicas must be placed only on hosts that vote in the root group. The second rule ensures that a host that is
     * being removed never gets another replica.
     */
    private static boolean fits(Rearrange.Step step, GroupCatalogueState state) {
        GroupMetadata group = step.expected();
        return group.equals(state.group(group.name()))
                && step.layout().hosts().stream()
                        .allMatch(host ->
                                group.replicaOn(host) != null || state.hosts().contains(host));
    }

    private String declare(GroupCatalogueCommand.Declare command, Map<String, DesiredGroupHosts> layouts) {
        GroupCatalogueState before = state;
        Set<String> names = new HashSet<>();
        for (GroupDeclaration declared : command.declarations()) {
            String conflict = names.add(declared.name())
                    ? before.conflict(declared)
                    : "\"" + declared.name() + "\" is declared twice";
            if (conflict != null) {
                return conflict;
            }
        }
        List<GroupDeclaration> due = command.declarations().stream()
                .filter(declared -> before.awaitsDeclaration(declared.name())
                        && before.deletions().awaited(declared.name()).isEmpty())
                .toList();
        if (due.isEmpty()) {
            return ACCEPTED;
        }
        List<GroupDeclaration> missing =
                due.stream().filter(declared -> !before.has(declared.name())).toList();
        List<GroupMetadata> adopted = due.stream()
                .flatMap(declared -> before.all(declared.name()).stream())
                .toList();
        GroupCatalogueState next =
                new GroupCatalogueCommandApplier(before).declare(missing, command.seed(), layouts, adopted);
        int added = next.groups().size() - before.groups().size();
        String refusal = before.lackOfRoom(added);
        if (refusal == null && layouts.isEmpty() && !hasRoom(next)) {
            refusal =
                    "groups: " + before.groups().size() + " exist and " + added + " more are declared, but a host runs"
                            + " at most " + GroupCatalogueState.MAX_REPLICAS + "; declare fewer groups or shards";
        } else if (refusal == null && before.hosts().isEmpty()) {
            refusal = "no voter has an id of at most " + MemberIds.MAX_HOST_ID + ", which a host needs to run groups";
        } else if (refusal == null && areOnVoters(layouts) && hasRoom(next)) {
            // The planned replica placement is still valid, so create the groups. If it were outdated, the host that
            // declared the groups would have to try again later.
            publish(next);
        }
        return refusal == null ? ACCEPTED : refusal;
    }

    private boolean areOnVoters(Map<String, DesiredGroupHosts> layouts) {
        return layouts.values().stream().allMatch(each -> state.hosts().containsAll(each.hosts()));
    }

    /**
     * Returns whether every host has room for its replicas in the state {@code next}. A host that already exceeds the
     * replica limit passes the check as long as its number of replicas does not grow.
     */
    private boolean hasRoom(GroupCatalogueState next) {
        return next.hosts().stream()
                .allMatch(host -> next.groups().census().replicasOn(host)
                        <= Math.max(
                                GroupCatalogueState.MAX_REPLICAS,
                                state.groups().census().replicasOn(host)));
    }

    private String create(Create command) {
        return publishIf(
                command.firstKey() == state.nextKey()
                        && areNew(command.declare().declarations())
                        && areOnVoters(command.layouts()),
                () -> new GroupCatalogueCommandApplier(state).create(command));
    }

    private boolean areNew(List<GroupDeclaration> declarations) {
        Set<String> names = new HashSet<>();
        return !state.hosts().isEmpty()
                && state.lackOfRoom(declarations.stream()
                                .mapToLong(each -> Math.max(1, each.shards()))
                                .sum())
                        == null
                && declarations.stream()
                        .map(GroupDeclaration::name)
                        .allMatch(name -> names.add(name)
                                && !state.has(name)
                                && state.deletions().awaited(name).isEmpty());
    }

    private String delete(Delete command) {
        GroupMetadata first = state.first(command.name());
        return publishIf(
                first != null
                        && first.id() == command.id()
                        && first.created() == command.created()
                        && !command.isCancelledIn(state)
                        && GroupNames.setOf(command.name()).equals(command.name()),
                () -> new GroupCatalogueCommandApplier(state)
                        .delete(command.name(), state.all(command.name()), command.inDoubt()));
    }

    /**
     * Returns whether a command that restores or recovers groups is still valid for the current catalogue. The command
     * must contain exactly one {@link GroupRestorePlan} for each group that it creates. Every other plan in the command
     * must refer to an existing group.
     */
    private boolean fits(Found command) {
        Set<String> added = new HashSet<>();
        command.declarations().forEach(declared -> added.addAll(declared.groupNames()));
        Set<String> names = new HashSet<>();
        Set<Long> keys = new HashSet<>();
        return areNew(command.declarations())
                && command.foundings().stream()
                        .allMatch(restorePlan -> names.add(restorePlan.group())
                                && (added.contains(restorePlan.group()) || state.group(restorePlan.group()) != null)
                                && restorePlan.fits(state.group(restorePlan.group()))
                                && restorePlan.additions() > 0
                                && restorePlan.seed().key() > 0
                                && restorePlan.seed().key() < state.nextKey()
                                && keys.add(restorePlan.seed().key())
                                && (restorePlan.seed().term() > 0
                                        || state.hosts().contains(restorePlan.host())))
                && names.containsAll(added);
    }

    private String publishIf(boolean fits, Supplier<GroupCatalogueState> transition) {
        GroupCatalogueState next = fits ? transition.get() : null;
        if (next == null || !hasRoom(next)) {
            return OUTDATED;
        }
        publish(next);
        return ACCEPTED;
    }

    /**
     * Updates the list of hosts to the root group's voters, and adjusts the groups that run on every voter. The applier
     * must call this method with each configuration that it applies, and may repeat a call. In a joint configuration,
     * the new voters are used.
     */
    public void follow(ConfState configuration) {
        List<Long> voters = configuration.voters().stream()
                .filter(id -> id == MemberIds.hostOf(id))
                .sorted()
                .toList();
        if (!voters.equals(state.hosts())) {
            publish(new GroupCatalogueCommandApplier(state).follow(voters));
        }
    }

    private void publish(GroupCatalogueState next) {
        state = next;
        listeners.forEach(Runnable::run);
    }

    @Override
    public PinnedState snapshot() {
        GroupCatalogueState pinned = state;
        return out -> out.write(pinned.encode());
    }

    @Override
    public void restore(InputStream in) throws IOException {
        try {
            publish(GroupCatalogueState.decode(in.readAllBytes()));
        } catch (MalformedException e) {
            throw new IOException("the catalogue of groups cannot be read: " + e.getMessage(), e);
        }
    }
}
