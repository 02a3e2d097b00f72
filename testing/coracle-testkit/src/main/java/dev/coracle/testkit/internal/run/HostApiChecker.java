package dev.coracle.testkit.internal.run;

import dev.coracle.GroupStatus;
import dev.coracle.GroupType;
import dev.coracle.HostClient;
import dev.coracle.HostStatus;
import dev.coracle.Member;
import dev.coracle.MemberReport;
import dev.coracle.Raft;
import dev.coracle.RaftHost;
import dev.coracle.StopCheck;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.node.RaftNode;
import dev.coracle.raft.RawNode;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.application.ApplicationVersionTracker;
import dev.coracle.testkit.internal.application.SimulatedApplication;
import dev.coracle.testkit.internal.application.StubGroupService;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.check.CallDeadlineChecker;
import dev.coracle.testkit.internal.cluster.HostedGroupTracker;
import dev.coracle.testkit.internal.cluster.MultiGroupCluster;
import dev.coracle.testkit.internal.cluster.RemoteClient;
import dev.coracle.testkit.internal.cluster.SimulatedOperator;
import dev.coracle.testkit.internal.nemesis.AddressReuseFaults;
import dev.coracle.testkit.internal.world.SimProcess;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** At random times, makes the calls of {@link RaftHost} and {@link HostClient} that concern whole hosts, and checks the result of each. */
final class HostApiChecker {
    private static final long MEAN_PAUSE_NANOS = SimulationTimeouts.ELECTION_NANOS;

    private final MultiGroupCluster cluster;
    private final SimulationEnvironment processes;
    private final CallDeadlineChecker calls;
    private final SimulatedOperator operator;
    private final RemoteClient<HostClient> remote;

    /** Returns the highest log index that a group has acknowledged to a client. */
    private final ToLongFunction<HostedGroupTracker<?, ?>> acknowledged;

    private final ApplicationVersionTracker releases;

    /** The name of the group that runs a {@code GroupService}, or the empty string if there is none. */
    private final String serviceGroup;

    private final SplittableRandom random;
    private final GroupAdminApiChecker administration;

    /**
     * Records that a group was observed without a leader.
     *
     * @param elections the number of elections that the group had had by then
     * @param since the time of the first such observation
     */
    private record Vacancy(int elections, Duration since) {}

    private final Map<String, Vacancy> vacancies = new HashMap<>();

    private long clusterId;
    private String clusterName = "";

    /** The ID of a host that has lost its disk and was still a member when last checked, or 0. */
    private long lostId;

    private boolean over;

    HostApiChecker(
            MultiGroupCluster cluster,
            SimulatedOperator operator,
            RemoteClient<HostClient> remote,
            ToLongFunction<HostedGroupTracker<?, ?>> acknowledged,
            ApplicationVersionTracker releases,
            String serviceGroup,
            SplittableRandom random) {
        this.cluster = cluster;
        this.processes = cluster.processes();
        this.calls = cluster.calls();
        this.operator = operator;
        this.remote = remote;
        this.acknowledged = acknowledged;
        this.releases = releases;
        this.serviceGroup = serviceGroup;
        this.random = random;
        administration = new GroupAdminApiChecker(cluster, remote, acknowledged, random);
    }

    void begin() {
        processes.after(Duration.ofNanos(random.nextLong(2 * MEAN_PAUSE_NANOS)), () -> {
            if (!over) {
                removeIfReplaced();
                cluster.hostedGroups().forEach(this::isLongLeaderless);
                inspect(random.nextInt(processes.hosts()));
                begin();
            }
        });
    }

    void end() {
        over = true;
    }

    private void inspect(int number) {
        RaftHost host = cluster.host(number);
        if (host == null) {
            return;
        }
        SimProcess process = processes.process(number);
        HostedGroupTracker<?, ?> group =
                cluster.hostedGroups().get(random.nextInt(cluster.hostedGroups().size()));
        switch (random.nextInt(17)) {
            case 0 ->
                check(
                        calls.block(process, "RaftHost.status/0", SimulationTimeouts.REQUEST_TIMEOUT, host::status),
                        this::checkStatus);
            case 1 ->
                check(
                        calls.block(
                                process,
                                "RaftHost.status/1",
                                SimulationTimeouts.REQUEST_TIMEOUT,
                                () -> host.status(group.name())),
                        status -> status.ifPresent(this::checkStatus));
            case 2 ->
                check(
                        cluster.call(number, "RaftHost.memberStatus/0", host::memberStatus),
                        status -> require(
                                Invariant.ELECTION_SAFETY,
                                status.leader() == RawNode.NONE
                                        || cluster.raftChecker().mayHaveLed(status.leader(), status.term()),
                                "a status names a wrong leader of the hosts: " + status));
            case 3 -> {
                Duration timeout = Duration.ofMillis(random.nextInt(1, 1_000));
                check(
                        calls.make(process, "RaftHost.awaitLeaders/1", timeout, () -> host.awaitLeaders(timeout)),
                        nothing -> checkLeaders(number));
            }
            case 4 -> check(cluster.call(number, "RaftHost.balanceLeaders/0", host::balanceLeaders), this::checkMoved);
            case 5 -> {
                // Restart only a running replica here. The simulated operator restarts the stopped ones.
                if (group.member(number) != null) {
                    check(
                            calls.make(
                                    process,
                                    "RaftHost.restart/1",
                                    SimulationTimeouts.RECOVERY_LIMIT,
                                    () -> host.restart(group.name())),
                            nothing -> {});
                }
            }
            case 6 -> {
                checkIdentity(number, host);
                checkGroups(number, host, group);
            }
            case 7 -> backUp(process, host);
            case 8 -> administration.backUp(group, number);
            case 9 -> {
                check(cluster.call(number, "RaftHost.statusAsync/0", host::statusAsync), this::checkStatus);
                check(
                        calls.make(
                                process,
                                "RaftHost.statusOfAll/0",
                                InspectionApiChecker.REPORT_TIMEOUT,
                                host::statusOfAll),
                        all -> all.forEach(this::checkStatus));
            }
            case 10 -> checkReports(process, host, group);
            case 11 -> {
                long id = cluster.id(random.nextInt(processes.hosts()));
                check(
                        calls.make(
                                process,
                                "RaftHost.canStop/1",
                                InspectionApiChecker.REPORT_TIMEOUT,
                                () -> host.canStop(id)),
                        this::checkAnswer);
            }
            case 12, 13 -> administration.act(group, number);
            default -> inspectRemotely(host);
        }
    }

    private void checkReports(SimProcess process, RaftHost host, HostedGroupTracker<?, ?> group) {
        int elections = group.elections();
        boolean longLeaderless = isLongLeaderless(group);
        check(
                calls.make(process, "RaftHost.reports/0", InspectionApiChecker.REPORT_TIMEOUT, host::reports),
                reports -> {
                    checkMembers(reports.stream().map(MemberReport::member).toList());
                    require(
                            Invariant.TROUBLE_IS_REPORTED,
                            !longLeaderless
                                    || group.elections() != elections
                                    || !MemberReport.problems(reports).isEmpty(),
                            group.name() + " has long had no leader, and the reports show no problem: " + reports);
                });
    }

    /** Checks whether a group that once had a leader has been observed without one for ten election timeouts. */
    private boolean isLongLeaderless(HostedGroupTracker<?, ?> group) {
        Vacancy vacancy = vacancies.get(group.name());
        if (group.leader() >= 0 || group.elections() == 0) {
            vacancies.remove(group.name());
        } else if (vacancy == null || vacancy.elections != group.elections()) {
            vacancies.put(group.name(), new Vacancy(group.elections(), processes.time()));
        } else {
            return processes.time().minus(vacancy.since).toNanos() > 10 * SimulationTimeouts.ELECTION_NANOS;
        }
        return false;
    }

    private void checkAnswer(StopCheck answer) {
        require(
                Invariant.OWN_INVARIANTS,
                answer.allowsRestart() || !answer.allowsNewVolume(),
                "a host may lose its volume, but not stop: " + answer);
    }

    private void backUp(SimProcess process, RaftHost host) {
        calls.note("RaftHost.lastBackup/0");
        long latestMillis =
                process.world().clock().timeMillis() + Duration.ofHours(1).toMillis();
        host.lastBackup()
                .ifPresent(time -> require(
                        Invariant.OWN_INVARIANTS,
                        time.toEpochMilli() <= latestMillis,
                        "the last backup is in the future: " + time));
        HostClient client = random.nextBoolean() ? remote.get() : null;
        long before =
                cluster.hostedGroups().stream().mapToLong(acknowledged).max().orElse(0);
        CallDeadlineChecker.Blocking<Long> call = () -> {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            if (client == null) {
                host.backup(out);
            } else {
                client.backup(out);
            }
            return SimulatedApplication.lastIndexIn(out.toByteArray());
        };
        check(
                client == null
                        ? calls.block(process, "RaftHost.backup/1", InspectionApiChecker.SAVE_TIMEOUT, call)
                        : calls.block(remote.process(), "HostClient.backup/1", InspectionApiChecker.SAVE_TIMEOUT, call),
                index -> require(
                        Invariant.BACKUP_COMPLETE,
                        index >= before,
                        "a backup of all groups ends at index " + index + ", and " + before
                                + " was acknowledged before the call"));
    }

    /**
     * Checks a host's methods for looking up a group whose replica is running on that host. The host must list the
     * group, and must return the right replica and service for it.
     */
    private void checkGroups(int number, RaftHost host, HostedGroupTracker<?, ?> group) {
        RaftNode node = group.node(number);
        if (node == null || group.member(number) == null) {
            return;
        }
        String name = group.name();
        GroupType<?, ?, ?> type =
                Objects.requireNonNull(cluster.process(number)).type(name);
        Optional<Long> id = Optional.of(node.id());
        expect(number, "groups/0", host.groups().containsKey(name), true);
        expect(number, "pendingReplica/2", host.pendingReplica(name, type), Optional.empty());
        expect(number, "replica/1", host.replica(name).map(Raft::id), id);
        expect(number, "replica/2", host.replica(name, type).map(Raft::id), id);
        expect(
                number,
                "service/2",
                FrameworkAccess.get()
                        .service(host, name, type)
                        .map(service -> ((StubGroupService<?, ?>) service).starts()),
                id.filter(any -> name.equals(serviceGroup)).map(List::of));
    }

    /**
     * Notes that the {@link RaftHost} method named {@code call} was exercised, and reports a violation if its result
     * {@code actual} differs from {@code expected}.
     */
    private void expect(int number, String call, Object actual, Object expected) {
        calls.note("RaftHost." + call);
        require(
                call.startsWith("cluster") ? Invariant.CLUSTERS_APART : Invariant.OWN_INVARIANTS,
                actual.equals(expected),
                "RaftHost." + call + " on host " + number + " gives " + actual + " instead of " + expected);
    }

    private void inspectRemotely(RaftHost host) {
        HostClient client = remote.get();
        switch (random.nextInt(7)) {
            case 0 -> check(remotely("HostClient.members/0", client::members), this::checkMembers);
            case 1 -> check(remotely("HostClient.status/0", client::status), this::checkStatus);
            case 2 ->
                check(
                        remotely(
                                "HostClient.status/1",
                                () -> client.status(Member.voter(host.id(), host.raftAddress()))),
                        this::checkStatus);
            case 3 -> check(remotely("HostClient.balanceLeaders/0", client::balanceLeaders), this::checkMoved);
            case 4 -> check(remotely("HostClient.canStop/1", () -> client.canStop(host.id())), this::checkAnswer);
            case 5 -> {
                // Remove a host that has lost its data. If there is none, the ID is 0, which matches no host.
                long lost = operator.lostId();
                check(remotely("HostClient.removeLost/1", () -> client.removeLost(lost)), nothing -> {});
            }
            default -> remove(operator.lostId());
        }
    }

    /**
     * Calls {@code HostClient.remove} for a host that has lost its disk, once the root group has already removed that
     * host. This tests removing a host that other groups may still have as a member.
     */
    private void removeIfReplaced() {
        List<Member> members = operator.members();
        if (!members.isEmpty() && members.stream().noneMatch(member -> member.id() == lostId)) {
            remove(lostId);
            lostId = 0;
        }
        lostId = lostId == 0 ? operator.lostId() : lostId;
    }

    /**
     * Removes the host with ID {@code lost}, which has lost its disk, from the cluster. Does nothing if the ID is 0.
     * The removal of running hosts is tested by {@code Fault.REMOVE} instead.
     */
    private void remove(long lost) {
        if (lost != 0) {
            HostClient client = remote.get();
            Duration limit =
                    InspectionApiChecker.REPORT_TIMEOUT.plus(SimulationTimeouts.REQUEST_TIMEOUT.multipliedBy(8));
            var unused = cluster.checkRemoval(
                    calls.make(remote.process(), "HostClient.remove/1", limit, () -> client.remove(lost)), lost);
        }
    }

    private <T extends @Nullable Object> CompletableFuture<T> remotely(
            String name, Supplier<CompletableFuture<T>> call) {
        return calls.make(remote.process(), name, InspectionApiChecker.REPORT_TIMEOUT, call);
    }

    private void checkMoved(int moved) {
        require(
                Invariant.LEADERS_SPREAD,
                moved >= 0 && moved <= cluster.hostedGroups().size() + TenantLifecycleScenario.NAMES.size(),
                moved + " leaders are said to have moved");
    }

    private void checkMembers(List<Member> hosts) {
        require(
                Invariant.CLUSTERS_APART,
                hosts.stream().noneMatch(host -> host.id() == AddressReuseFaults.UNRELATED_ID),
                hosts + " belong to another cluster");
    }

    private void checkIdentity(int number, RaftHost host) {
        RaftNode root = cluster.node(number);
        if (root == null) {
            return;
        }
        clusterId = clusterId == 0 ? host.clusterId() : clusterId;
        clusterName = clusterName.isEmpty() ? host.clusterName() : clusterName;
        expect(number, "id/0", host.id(), root.id());
        expect(number, "raftAddress/0", host.raftAddress(), processes.address(number));
        expect(number, "clusterId/0", host.clusterId(), clusterId);
        expect(number, "clusterName/0", host.clusterName(), clusterName);
        expect(number, "certificateExpiry/0", host.certificateExpiry(), Optional.empty());
        expect(number, "applicationVersion/0", host.applicationVersion(), releases.versionOn(processes.host(number)));
        host.replicas()
                .values()
                .forEach(replica -> expect(
                        number,
                        "lowestApplicationVersion/0",
                        host.lowestApplicationVersion(),
                        replica.lowestApplicationVersion()));
        expect(number, "requestObserver/0", FrameworkAccess.get().requestObserver(host), Optional.empty());
        expect(number, "stopped/0", host.stopped().isDone() && !root.hasStopped(), false);
        calls.note("RaftHost.members/0");
        checkMembers(host.members());
    }

    private void checkStatus(HostStatus status) {
        checkMembers(status.hosts());
        status.groups().stream()
                .filter(group -> !TenantStateMachine.TYPES.containsKey(group.type()))
                .forEach(this::checkStatus);
    }

    private void checkStatus(GroupStatus status) {
        HostedGroupTracker<?, ?> group = cluster.group(status.name());
        long leader = group.raftChecker().leaderOf(status.term());
        require(
                Invariant.ELECTION_SAFETY,
                status.leader() == 0 || leader == 0 || (leader & 0xffff_ffffL) == status.leader(),
                "a host names a wrong leader in " + status);
        require(
                Invariant.OWN_INVARIANTS,
                status.applied() <= status.commit()
                        && (status.state() != GroupStatus.State.STOPPED
                                || status.problem().isPresent()),
                "a host contradicts itself in " + status);
    }

    private void checkLeaders(int host) {
        for (HostedGroupTracker<?, ?> group : cluster.hostedGroups()) {
            require(
                    Invariant.ELECTION_SAFETY,
                    group.member(host) == null || group.elections() > 0,
                    "host " + host + " has awaited a leader of " + group.name() + ", which never had one");
        }
    }

    private <T extends @Nullable Object> void check(CompletableFuture<T> call, Consumer<T> promise) {
        calls.onEnd(call, promise, failure -> {});
    }

    private void require(Invariant invariant, boolean holds, String otherwise) {
        if (!holds) {
            processes.violated(invariant, otherwise);
        }
    }
}
