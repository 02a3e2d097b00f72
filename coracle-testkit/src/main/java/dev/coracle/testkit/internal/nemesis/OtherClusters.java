package dev.coracle.testkit.internal.nemesis;

import dev.coracle.ClusterKind;
import dev.coracle.Codec;
import dev.coracle.Member;
import dev.coracle.QueryableStateMachine;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.RaftClient;
import dev.coracle.RaftException;
import dev.coracle.StartException;
import dev.coracle.World;
import dev.coracle.node.StorageException;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.base.MemberFiles;
import dev.coracle.testkit.internal.base.Timing;
import dev.coracle.testkit.internal.cluster.Cluster;
import dev.coracle.testkit.internal.world.Host;
import dev.coracle.testkit.internal.world.Processes;
import dev.coracle.testkit.internal.world.SimProcess;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;

/**
 * Starts extra one-member clusters at addresses that the cluster under test has given up. Checks that they do not mix
 * with the cluster under test ({@link Invariant#CLUSTERS_APART}).
 */
public final class OtherClusters {
    /** The id of the only member of a second cluster that is unrelated to the cluster under test. */
    public static final long UNRELATED_ID = 1_000_000;

    /**
     * How often an extra cluster's only member is inspected, and restarted if it has stopped. The interval also serves
     * as a deadline when that member imitates the creator of the cluster under test, restarted with an empty disk. Once
     * a former peer contacts such a member, the member must stop within one interval.
     */
    private static final Duration CHECK_INTERVAL = Duration.ofNanos(2 * Timing.ELECTION_NANOS);

    private static final int CHECKS = 8;

    private final Cluster<?, ?> cluster;
    private final Processes processes;
    private final ClusterKind kind;
    private final Runnable beforeReuse;
    private boolean hasOtherKind;

    /**
     * Creates an instance. No other cluster is started yet.
     *
     * @param kind whether the cluster under test runs a store or an application
     * @param beforeReuse runs before another cluster takes over an address
     */
    public OtherClusters(Cluster<?, ?> cluster, ClusterKind kind, Runnable beforeReuse) {
        this.cluster = cluster;
        this.processes = cluster.processes();
        this.kind = kind;
        this.beforeReuse = beforeReuse;
    }

    /**
     * Tells whether an extra cluster may be started now. Returns false while a member of the cluster under test is
     * starting. A member with an empty directory knows its cluster only by name, and the extra cluster has the same
     * name. So the member could join the extra cluster without that being a bug.
     */
    boolean mayStart() {
        return IntStream.range(0, processes.hosts()).noneMatch(cluster::isStarting);
    }

    /**
     * Starts a one-member cluster with an empty disk and the same name as the cluster under test. For a while, its
     * member is restarted whenever it stops.
     */
    void start(long id, String address) {
        beforeReuse.run();
        Host host = processes.addOutsider(address);
        // This member may imitate the creator of the cluster under test, restarted with an empty disk. It then creates
        // a second cluster by mistake. When a former peer contacts it, the member compares the wall-clock creation
        // times of the two clusters. Set the clock ahead, so that the second cluster is sure to be the younger one.
        host.jumpClock(Duration.ofDays(1).toNanos());
        new Founder(id, host, kind).supervise(CHECKS);
    }

    /**
     * Tells whether {@link #startOtherKind} may be called, which is allowed once per run. That method starts a cluster
     * of the other kind. It also sends a client of that kind to the members' addresses, and expects a refusal. If an
     * earlier call had already started such a cluster, the client might reach it and be served. The check would then
     * report a false violation.
     */
    boolean mayStartOtherKind() {
        return !hasOtherKind;
    }

    /**
     * Starts a cluster of a different kind than the cluster under test. The two kinds are the key-value store and an
     * application's own state machine. Checks that each of the two clusters refuses clients of the other kind, and that
     * the cluster under test does not let a member of the other kind join.
     */
    void startOtherKind(String address) {
        beforeReuse.run();
        hasOtherKind = true;
        ClusterKind other = kind.equals(ClusterKind.STORE) ? ClusterKind.APPLICATION : ClusterKind.STORE;
        new Founder(UNRELATED_ID, processes.addOutsider(address), other).supervise(CHECKS);
        SimProcess visitor = processes.bootClient();
        List<String> members = processes.addresses();
        visitor.start(() -> {
            openSession(visitor, kind, List.of(address));
            openSession(visitor, other, members);
            try {
                builder(visitor.host(), other)
                        .join(members.toArray(String[]::new))
                        .start(visitor.world());
                processes.violated(Invariant.CLUSTERS_APART, "a member of the kind " + other + " has joined");
            } catch (StartException | StorageException e) {
                processes.note("a member of another kind does not start: " + e.getMessage());
            }
        });
    }

    private void openSession(SimProcess process, ClusterKind expected, List<String> addresses) {
        try (var client = RaftClient.builder(Codec.bytes(), Codec.bytes())
                .kind(expected)
                .addresses(addresses)
                .requestTimeout(CHECK_INTERVAL)
                .open(process.world())) {
            client.openSession().join();
            processes.violated(
                    Invariant.CLUSTERS_APART, "a client of the kind " + expected + " was served at " + addresses);
        } catch (CompletionException e) {
            processes.note("a client of another kind is not served: "
                    + RaftException.of(e).getMessage());
        }
    }

    private RaftBuilder<?, ?, ?> builder(Host host, ClusterKind runs) {
        return Raft.builder(new UnusedMachine(host.address()), Codec.bytes(), Codec.bytes())
                .kind(runs)
                .raftAddress(host.address())
                .dataDirectory(MemberFiles.DIRECTORY)
                .segmentBytes(8_192)
                .tickInterval(Timing.TICK)
                .requestTimeout(CHECK_INTERVAL);
    }

    private final class Founder {
        private final long id;
        private final Host host;
        private final ClusterKind runs;
        private boolean serves;
        private boolean called;

        Founder(long id, Host host, ClusterKind runs) {
            this.id = id;
            this.host = host;
            this.runs = runs;
        }

        private void supervise(int checksLeft) {
            if (called && serves) {
                processes.violated(
                        Invariant.CLUSTERS_APART,
                        "the emptied founder at " + host.address()
                                + " serves a second cluster after its first one has called");
            }
            called |= host.isUp() && processes.network().wasCalledByPeer(host.address());
            if (!serves || checksLeft == 0) {
                host.kill();
                processes.network().ended(host.address());
            }
            if (checksLeft > 0) {
                if (!host.isUp()) {
                    SimProcess process = processes.boot(host);
                    process.start(() -> run(process.world()));
                }
                processes.after(CHECK_INTERVAL, () -> supervise(checksLeft - 1));
            }
        }

        private void run(World world) {
            try {
                Raft<?, ?, ?> raft = builder(host, runs)
                        .members(List.of(Member.voter(id, host.address())))
                        .start(world);
                serves = true;
                var unused = raft.stopped().thenAccept(reason -> onStopped(reason.text()));
            } catch (StartException | StorageException e) {
                onStopped(String.valueOf(e.getMessage()));
            }
        }

        private void onStopped(String reason) {
            serves = false;
            if (id == UNRELATED_ID) {
                processes.violated(Invariant.CLUSTERS_APART, "an unrelated cluster was stopped: " + reason);
            }
        }
    }

    /** The state machine of a cluster that has no clients. Any request that reaches it is a violation. */
    private final class UnusedMachine implements QueryableStateMachine<byte[], byte[]> {
        private final String address;

        UnusedMachine(String address) {
            this.address = address;
        }

        @Override
        public byte[] apply(byte[] command) {
            return query(command);
        }

        @Override
        public byte[] query(byte[] request) {
            processes.violated(Invariant.CLUSTERS_APART, "a request was served by another cluster, at " + address);
            return request;
        }

        @Override
        public PinnedState snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) {}
    }
}
