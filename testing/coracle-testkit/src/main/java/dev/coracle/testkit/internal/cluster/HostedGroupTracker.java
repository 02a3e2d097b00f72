package dev.coracle.testkit.internal.cluster;

import dev.coracle.Codec;
import dev.coracle.GroupStatus;
import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.RaftHost;
import dev.coracle.StateMachine;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.node.NodeView;
import dev.coracle.node.RaftNode;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.EntryId;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.base.MemberFilePaths;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.check.CallDeadlineChecker;
import dev.coracle.testkit.internal.check.LogAfterPowerLoss;
import dev.coracle.testkit.internal.check.SharedLogReader;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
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

/** Tracks and checks one Raft group of a {@link MultiGroupCluster}. */
public final class HostedGroupTracker<C, R extends @Nullable Object> extends RaftGroupTracker<C, R> {

    private final String name;
    private final IntFunction<@Nullable RaftHostProcess> running;

    /** The most recently started replica on each host. */
    private final Map<Integer, World.Replica> replicas = new HashMap<>();

    /**
     * The Raft nodes that already have a stop listener, by host number. The map prevents adding a second listener to a
     * node.
     */
    private final Map<Integer, RaftNode> watched = new HashMap<>();

    /**
     * The processes in which this group's replica has stopped because applying a command threw. They must be configured
     * to skip that command.
     */
    private final Set<RaftHostProcess> needSkip = new HashSet<>();

    private final Map<RaftHostProcess, String> problems = new HashMap<>();
    private long groupId;

    /**
     * The listener that receives each new state machine. It is null unless {@code runUnchecked} has disabled the state
     * machine checker.
     */
    private @Nullable ObjIntConsumer<StateMachine<C, R>> atUncheckedStart;

    /** The replication factors that the hosts may be configured with. 0 means a replica on every host. */
    private Set<Integer> replicaCounts = Set.of(0);

    HostedGroupTracker(
            SimulationEnvironment processes,
            CallDeadlineChecker calls,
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

    /**
     * Checks that a host that was reported as removed is really gone. Reports a violation if every replica of this
     * group still regards the host as a voter.
     */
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

    /**
     * Called when a replica starts. Returns the state machine that the replica must run: {@code machine}, usually
     * wrapped in a checker.
     */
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

    /**
     * Disables the state machine checker, which would read each snapshot completely before restoring it. The listener
     * receives each new state machine and the number of its host.
     */
    public void runUnchecked(ObjIntConsumer<StateMachine<C, R>> listener) {
        atUncheckedStart = listener;
    }

    @Override
    @SuppressWarnings("unchecked") // The cast is safe: the group's type uses these command and result types.
    public @Nullable Raft<C, R, StateMachine<C, R>> member(int host) {
        RaftHostProcess process = running.apply(host);
        return process == null ? null : (Raft<C, R, StateMachine<C, R>>) process.replica(name);
    }

    @Override
    public @Nullable RaftNode node(int host) {
        RaftHostProcess process = running.apply(host);
        return process == null ? null : process.node(name);
    }

    /**
     * Returns whether the host may still be starting because it is waiting for a group other than this one. A starting
     * host waits for any of its replicas that hangs. A new host also waits until each of its replicas has become a
     * voter, which is possible only while that replica's group has a majority.
     */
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
        return MemberFilePaths.replica(replica == null ? -1 : replica.key());
    }

    @Override
    LogAfterPowerLoss openLog(int host, LogAfterPowerLoss.Listener listener) {
        long key = Objects.requireNonNull(replicas.get(host)).key();
        return SharedLogReader.open(processes.host(host).disk(), key, listener);
    }

    /** Returns the ID of this group's last durable log entry on the disk of a stopped host. */
    public EntryId lastDurable(int host) {
        LogAfterPowerLoss log = openLog(host, (index, term, previousTerm, hash) -> {});
        log.refresh();
        return log.last();
    }

    /**
     * Records that a host runs on an outdated copy of its data directory. Its replica may have lost entries or votes,
     * so the Raft safety checks that would detect this are disabled.
     */
    void onCopy(long hostId) {
        replicas.values().stream()
                .filter(replica -> (replica.memberId() & 0xffff_ffffL) == hostId)
                .forEach(replica -> raftChecker().onCopy(replica.memberId()));
    }

    /**
     * Registers a callback on the host's replica, unless it already has one. When the replica stops, the callback
     * checks that the stop reason is legitimate.
     */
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

    /**
     * Returns the error message of the stopped replica on a running host. The result is empty if the replica is
     * running, or if {@link #revive} has not recorded a message yet.
     */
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
                                        SimulationTimeouts.REQUEST_TIMEOUT,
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
            // Kill the process: the entries to skip are a host setting, which takes effect only after a restart.
            processes.kill(host);
            return;
        }
        if (!isDamaged(host) && SimulatedDeployment.saysDamaged(problem)) {
            processes.violated(Invariant.SOUND_DISK_ACCEPTED, "host " + host + " refuses " + name + ": " + problem);
        }
        var unused = calls().make(
                        process.process(),
                        "RaftHost.restart/1",
                        SimulationTimeouts.RECOVERY_LIMIT,
                        () -> started.restart(name));
    }

    public void setReplicaCounts(Set<Integer> counts) {
        replicaCounts = counts;
    }

    /** Checks whether this group may be placed on only some of the hosts, rather than on all of them. */
    public boolean isAssigned() {
        return !replicaCounts.equals(Set.of(0));
    }

    /** Checks whether each running host in the given list knows the current addresses of all hosts in the list. */
    public boolean knowEachOther(List<Integer> some) {
        List<String> addresses = some.stream().map(processes()::address).toList();
        return some.stream()
                .flatMap(host -> Stream.ofNullable(running.apply(host)))
                .flatMap(process -> Stream.ofNullable(process.host()))
                .allMatch(host ->
                        host.members().stream().map(Member::address).toList().containsAll(addresses));
    }

    /**
     * Returns those of the given hosts that should have a replica of this group. For a group that runs on only some
     * hosts, the result is the hosts whose replicas are voters in the leader's configuration. For any other group, the
     * result is all the given hosts.
     */
    public List<Integer> among(List<Integer> hosts) {
        RaftNode leading = isAssigned() && leader() >= 0 ? node(leader()) : null;
        return leading == null
                ? hosts
                : hosts.stream()
                        .filter(host ->
                                leading.view().configuration().voters().contains(id(host)) && member(host) != null)
                        .toList();
    }

    /**
     * Returns whether the group is fully replicated on the given hosts. This requires that the number of voters matches
     * the replication factor, that all voters are on these hosts, and that each voter has applied all committed
     * entries.
     */
    public boolean isCaughtUpOn(List<Integer> hosts) {
        if (replicaCounts.stream().anyMatch(count -> count > hosts.size())) {
            // There are fewer given hosts than the replication factor. In that case, a host that is being removed keeps
            // its replica, because no other host can take it over. So check the replicas on all hosts, not only on the
            // given ones.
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
