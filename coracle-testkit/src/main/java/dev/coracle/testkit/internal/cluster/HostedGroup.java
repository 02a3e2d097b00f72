package dev.coracle.testkit.internal.cluster;

import dev.coracle.Codec;
import dev.coracle.GroupStatus;
import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.RaftHost;
import dev.coracle.StateMachine;
import dev.coracle.World;
import dev.coracle.node.NodeView;
import dev.coracle.node.RaftNode;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.EntryId;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.base.MemberFiles;
import dev.coracle.testkit.internal.base.Timing;
import dev.coracle.testkit.internal.check.CallTracker;
import dev.coracle.testkit.internal.check.DurableLog;
import dev.coracle.testkit.internal.check.SharedLogReader;
import dev.coracle.testkit.internal.world.Processes;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntFunction;
import java.util.function.ObjIntConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One group of a {@link HostCluster}. */
public final class HostedGroup<C, R extends @Nullable Object> extends RaftGroup<C, R> {

    private final String name;
    private final IntFunction<@Nullable RaftHostProcess> running;

    /** The replica that has started last on each host. */
    private final Map<Integer, World.Replica> replicas = new HashMap<>();

    /** The node of the replica on each host whose stop is being watched. */
    private final Map<Integer, RaftNode> watched = new HashMap<>();

    /** The processes in which this group's replica has stopped at a command that it must be told to skip. */
    private final Set<RaftHostProcess> needSkip = new HashSet<>();

    private final Map<RaftHostProcess, String> problems = new HashMap<>();
    private long groupId;

    /** Null if the machines are checked. */
    private @Nullable ObjIntConsumer<StateMachine<C, R>> atUncheckedStart;

    /** The numbers of replicas that hosts may want; 0 for one on every host. */
    private Set<Integer> replicaCounts = Set.of(0);

    HostedGroup(
            Processes processes,
            CallTracker calls,
            String name,
            IntFunction<@Nullable RaftHostProcess> running,
            Codec<C> commands,
            Codec<R> results) {
        super(
                processes,
                calls,
                (invariant, text) -> processes.violated(invariant, name + ": " + text),
                commands,
                results);
        this.name = name;
        this.running = running;
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public long groupId() {
        return groupId;
    }

    /** Checks that this group has dropped a removed host, as at least one of its replicas knows. */
    void checkRemoved(long hostId) {
        if (unremovedVoters().stream().anyMatch(id -> (id & 0xffff_ffffL) == hostId)) {
            processes.violated(
                    Invariant.CERTAINTY,
                    "host " + hostId + " was reported as removed, and is one of the voters " + unremovedVoters()
                            + " of " + name + ": " + this);
        }
    }

    @Override
    String title() {
        return name + " ";
    }

    /** Called when a replica starts, with its new state machine. Returns the wrapper that the replica is to run. */
    StateMachine<C, R> onStart(int host, World.Replica replica, StateMachine<C, R> machine) {
        replicas.put(host, replica);
        groupId = replica.groupId();
        if (!replica.firstMembers().isEmpty()) {
            raftChecker().onFirstVoters(new TreeSet<>(replica.firstMembers()));
        }
        processes.process(host).observe(replica.groupId(), traffic());
        if (atUncheckedStart != null) {
            atUncheckedStart.accept(machine, host);
            return machine;
        }
        return observe(host, machine);
    }

    /** Runs the machines without their checker, which reads a whole snapshot before it restores any. The listener gets each with its host. */
    public void runUnchecked(ObjIntConsumer<StateMachine<C, R>> listener) {
        atUncheckedStart = listener;
    }

    @Override
    @SuppressWarnings("unchecked") // The group's type has these commands and results.
    public @Nullable Raft<C, R, StateMachine<C, R>> member(int host) {
        RaftHostProcess process = running.apply(host);
        return process == null ? null : (Raft<C, R, StateMachine<C, R>>) process.replica(name);
    }

    @Override
    public @Nullable RaftNode node(int host) {
        RaftHostProcess process = running.apply(host);
        return process == null ? null : process.node(name);
    }

    /** A start waits for a replica that hangs, and on a new host until each replica votes, which needs that group's majority. */
    @Override
    public boolean waitsForOtherGroups(int host) {
        RaftHostProcess process = running.apply(host);
        return process != null
                && process.host() == null
                && (process.isNew() || processes.host(host).hasStalledGroup());
    }

    @Override
    public Path directory(int host) {
        World.Replica replica = replicas.get(host);
        return MemberFiles.replica(replica == null ? -1 : replica.key());
    }

    @Override
    DurableLog openLog(int host, DurableLog.Listener listener) {
        long key = Objects.requireNonNull(replicas.get(host)).key();
        return SharedLogReader.open(processes.host(host).disk(), key, listener);
    }

    /** Returns the last entry that the disk of a stopped host has of this group. */
    public EntryId lastDurable(int host) {
        DurableLog log = openLog(host, (index, term, previousTerm, hash) -> {});
        log.refresh();
        return log.last();
    }

    /** Turns off the checks that a replica would fail whose host runs on an outdated copy of its directory. */
    void onCopy(long hostId) {
        replicas.values().stream()
                .filter(replica -> (replica.memberId() & 0xffff_ffffL) == hostId)
                .forEach(replica -> raftChecker().onCopy(replica.memberId()));
    }

    /** Arranges to check why the replica on a host stops. */
    @Override
    void onChanged(int host) {
        RaftNode node = Objects.requireNonNull(node(host));
        Raft<?, ?, ?> raft = node.equals(watched.get(host)) ? null : member(host);
        RaftHostProcess process = running.apply(host);
        if (raft != null) {
            watched.put(host, node);
            var unused = raft.stopped().thenAccept(reason -> {
                processes.note("host " + host + ": " + name + " stops: " + reason.kind() + ", " + reason.text());
                if (checkStop(host, reason)) {
                    needSkip.add(process);
                }
            });
        }
    }

    /** Returns why the replica on a running host has stopped, as far as {@link #revive} has found out. */
    private Optional<String> problem(int host) {
        return member(host) == null ? Optional.ofNullable(problems.get(running.apply(host))) : Optional.empty();
    }

    /** Tells whether the replica on a host has stopped because of files that a fault has damaged. */
    boolean refusesDamage(int host) {
        return isDamaged(host)
                && problem(host)
                        .filter(text -> text.contains(directory(host).toString()))
                        .isPresent();
    }

    @Override
    public void revive(int host) {
        RaftHostProcess process = running.apply(host);
        RaftHost started = process == null ? null : process.host();
        if (process == null || started == null || member(host) != null) {
            return;
        }
        if (!process.declares(name)) {
            processes.kill(host);
            return;
        }
        calls().onEnd(
                        calls().block(
                                        process.process(),
                                        "RaftHost.status/1",
                                        Timing.REQUEST_TIMEOUT,
                                        () -> started.status(name)),
                        status -> status.flatMap(GroupStatus::problem)
                                .filter(problem -> status.get().state() == GroupStatus.State.STOPPED)
                                .ifPresent(problem ->
                                        processes.after(Duration.ZERO, () -> restart(host, process, started, problem))),
                        failure -> {});
    }

    private void restart(int host, RaftHostProcess process, RaftHost started, String problem) {
        if (process.process().hasEnded()) {
            return;
        }
        problems.put(process, problem);
        if (needSkip.remove(process) || skips().onProblem(processes.host(host), problem)) {
            // Skipped entries are a setting of the host.
            processes.kill(host);
            return;
        }
        if (!isDamaged(host) && Deployment.saysDamaged(problem)) {
            processes.violated(Invariant.SOUND_DISK_ACCEPTED, "host " + host + " refuses " + name + ": " + problem);
        }
        var unused = calls().make(
                        process.process(), "RaftHost.restart/1", Timing.RECOVERY_LIMIT, () -> started.restart(name));
    }

    public void setReplicaCounts(Set<Integer> counts) {
        replicaCounts = counts;
    }

    /** Tells whether some hosts may have no replica. */
    public boolean isAssigned() {
        return !replicaCounts.equals(Set.of(0));
    }

    /** Tells whether each of some hosts that runs has the present addresses of all of them in its list of hosts. */
    public boolean knowEachOther(List<Integer> some) {
        List<String> addresses = some.stream().map(processes()::address).toList();
        return some.stream()
                .flatMap(host -> Stream.ofNullable(running.apply(host)))
                .flatMap(process -> Stream.ofNullable(process.host()))
                .allMatch(host ->
                        host.members().stream().map(Member::address).toList().containsAll(addresses));
    }

    /** Returns those of some hosts that should have a replica: all, or those that the leader of an assigned group counts as voters. */
    public List<Integer> among(List<Integer> hosts) {
        RaftNode leading = isAssigned() && leader() >= 0 ? node(leader()) : null;
        return leading == null
                ? hosts
                : hosts.stream()
                        .filter(host ->
                                leading.view().configuration().voters().contains(id(host)) && member(host) != null)
                        .toList();
    }

    /** Tells whether the group has the right number of voters, all on the given hosts, and they have applied all that is committed. */
    public boolean isCaughtUpOn(List<Integer> hosts) {
        if (replicaCounts.stream().anyMatch(count -> count > hosts.size())) {
            // A host that no longer votes keeps its replica while no other can take it.
            List<Integer> all =
                    among(IntStream.range(0, processes.hosts()).boxed().toList());
            if (all.containsAll(hosts) && isCaughtUpOnAll(all)) {
                return true;
            }
        }
        List<Integer> own = among(hosts);
        return replicaCounts.stream().anyMatch(count -> own.size() == (count == 0 ? hosts.size() : count))
                && isCaughtUpOnAll(own);
    }

    private boolean isCaughtUpOnAll(List<Integer> hosts) {
        int leader = leader();
        if (leader < 0) {
            return false;
        }
        NodeView leading = Objects.requireNonNull(node(leader)).view();
        ConfState members = leading.configuration();
        for (int host : hosts) {
            RaftNode node = member(host) == null ? null : node(host);
            if (node == null
                    || !members.voters().contains(node.id())
                    || node.view().applied() < leading.commit()
                    || !node.view().configuration().equals(members)) {
                return false;
            }
        }
        return members.voters().size() == hosts.size() && members.learners().isEmpty() && !members.isJoint();
    }

    /** Describes the replica on each host, one line for each. */
    @Override
    public String toString() {
        StringBuilder text = new StringBuilder();
        for (int host = 0; host < processes.hosts(); host++) {
            RaftNode node = node(host);
            if (processes.isUp(host)) {
                text.append("\n  " + name + " on " + host + ": "
                                + (node == null ? "no node" : "node " + node.id() + " " + node.view()))
                        .append(problem(host)
                                .map(problem -> "; stopped: " + problem)
                                .orElse(""));
            }
        }
        return text.toString();
    }
}
