package dev.coracle.testkit.internal.run;

import dev.coracle.GroupStatus;
import dev.coracle.RaftHost;
import dev.coracle.raft.RawNode;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.base.Timing;
import dev.coracle.testkit.internal.check.CallTracker;
import dev.coracle.testkit.internal.cluster.HostCluster;
import dev.coracle.testkit.internal.cluster.HostedGroup;
import dev.coracle.testkit.internal.nemesis.OtherClusters;
import dev.coracle.testkit.internal.world.Processes;
import dev.coracle.testkit.internal.world.SimProcess;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** At random times, makes the calls of {@link RaftHost} that concern the whole host, and checks the result of each. */
final class HostInspections {
    private static final long MEAN_PAUSE_NANOS = Timing.ELECTION_NANOS;

    private final HostCluster cluster;
    private final Processes processes;
    private final CallTracker calls;
    private final SplittableRandom random;
    private long clusterId;
    private boolean over;

    HostInspections(HostCluster cluster, SplittableRandom random) {
        this.cluster = cluster;
        this.processes = cluster.processes();
        this.calls = cluster.calls();
        this.random = random;
    }

    void begin() {
        processes.after(Duration.ofNanos(random.nextLong(2 * MEAN_PAUSE_NANOS)), () -> {
            if (!over) {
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
        HostedGroup<?, ?> group =
                cluster.hostedGroups().get(random.nextInt(cluster.hostedGroups().size()));
        switch (random.nextInt(7)) {
            case 0 ->
                calls.run(
                        process,
                        "RaftHost.status/0",
                        () -> host.status().groups().forEach(status -> checkStatus(number, status)));
            case 1 ->
                calls.run(
                        process,
                        "RaftHost.status/1",
                        () -> host.status(group.name()).ifPresent(status -> checkStatus(number, status)));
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
            case 4 ->
                check(
                        cluster.call(number, "RaftHost.balanceLeaders/0", host::balanceLeaders),
                        moved -> require(
                                Invariant.LEADERS_SPREAD,
                                moved >= 0 && moved <= cluster.hostedGroups().size(),
                                "host " + number + " claims to have moved " + moved + " leaders"));
            case 5 -> {
                // The operator restarts the replicas that have stopped. This one may be running.
                if (group.member(number) != null) {
                    check(
                            calls.make(
                                    process,
                                    "RaftHost.restart/1",
                                    Timing.RECOVERY_LIMIT,
                                    () -> host.restart(group.name())),
                            nothing -> {});
                }
            }
            default -> checkIdentity(number, host);
        }
    }

    private void checkIdentity(int number, RaftHost host) {
        Stream.of("id/0", "raftAddress/0", "members/0", "clusterName/0", "clusterId/0", "stopped/0", "replica/2")
                .forEach(name -> calls.note("RaftHost." + name));
        clusterId = clusterId == 0 ? host.clusterId() : clusterId;
        require(
                Invariant.CLUSTERS_APART,
                host.clusterId() == clusterId
                        && !host.clusterName().isEmpty()
                        && host.raftAddress().equals(processes.address(number))
                        && host.members().stream().noneMatch(member -> member.id() == OtherClusters.UNRELATED_ID),
                "host " + number + " belongs to the cluster " + host.clusterId() + " of " + host.members());
    }

    private void checkStatus(int host, GroupStatus status) {
        HostedGroup<?, ?> group = cluster.group(status.name());
        long leader = group.raftChecker().leaderOf(status.term());
        require(
                Invariant.ELECTION_SAFETY,
                status.leader() == 0 || leader == 0 || (leader & 0xffff_ffffL) == status.leader(),
                "host " + host + " names a wrong leader in " + status);
        require(
                Invariant.OWN_INVARIANTS,
                status.applied() <= status.commit()
                        && (status.state() != GroupStatus.State.STOPPED
                                || status.problem().isPresent()),
                "host " + host + " contradicts itself in " + status);
    }

    private void checkLeaders(int host) {
        for (HostedGroup<?, ?> group : cluster.hostedGroups()) {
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
