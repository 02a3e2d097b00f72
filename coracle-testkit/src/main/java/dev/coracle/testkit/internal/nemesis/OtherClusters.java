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

/** Runs clusters of one member at addresses that the simulated cluster has used, and checks {@link Invariant#CLUSTERS_APART}. */
public final class OtherClusters {
    /** The id of a member that has nothing to do with the simulated cluster. */
    public static final long UNRELATED_ID = 1_000_000;

    /** How often a supervisor looks at its member, which has that long to stop after a call. */
    private static final Duration CHECK_INTERVAL = Duration.ofNanos(2 * Timing.ELECTION_NANOS);

    private static final int CHECKS = 8;

    private final Cluster<?, ?> cluster;
    private final Processes processes;
    private final ClusterKind kind;
    private final Runnable beforeReuse;
    private boolean hasOtherKind;

    /**
     * @param kind what the simulated cluster runs
     * @param beforeReuse runs before another cluster takes an address
     */
    public OtherClusters(Cluster<?, ?> cluster, ClusterKind kind, Runnable beforeReuse) {
        this.cluster = cluster;
        this.processes = cluster.processes();
        this.kind = kind;
        this.beforeReuse = beforeReuse;
    }

    /** False while a member starts: with an empty directory it may rightly join any cluster of its name that it finds. */
    boolean mayStart() {
        return IntStream.range(0, processes.hosts()).noneMatch(cluster::isStarting);
    }

    /** Starts a founder with an empty disk and the cluster's name, listed alone, under a supervisor that restarts it for a while. */
    void start(long id, String address) {
        beforeReuse.run();
        Host host = processes.addOutsider(address);
        // A founder tells its first cluster from a later one by the calendar, which must not have gone back.
        host.jumpClock(Duration.ofDays(1).toNanos());
        new Founder(id, host, kind).supervise(CHECKS);
    }

    /** False if there has been one, since the visitors of a second one might rightly be served by the first. */
    boolean mayStartOtherKind() {
        return !hasOtherKind;
    }

    /** Starts a founder of the other kind. It first tries to join the simulated cluster, and clients mix the two up. */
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

        private void supervise(int looks) {
            if (called && serves) {
                processes.violated(
                        Invariant.CLUSTERS_APART,
                        "the emptied founder at " + host.address()
                                + " serves a second cluster after its first one has called");
            }
            called |= host.isUp() && processes.network().wasCalledByPeer(host.address());
            if (!serves || looks == 0) {
                host.kill();
                processes.network().ended(host.address());
            }
            if (looks > 0) {
                if (!host.isUp()) {
                    SimProcess process = processes.boot(host);
                    process.start(() -> run(process.world()));
                }
                processes.after(CHECK_INTERVAL, () -> supervise(looks - 1));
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

    /** The state machine of a cluster that has no clients of its own. */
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
