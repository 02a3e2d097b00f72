package dev.coracle.testkit.internal.nemesis;

import dev.coracle.ClusterKind;
import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.Member;
import dev.coracle.QueryableStateMachine;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.RaftClient;
import dev.coracle.RaftException;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.StartException;
import dev.coracle.StopReason;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.node.StorageException;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.base.MemberFilePaths;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.cluster.SimulatedDeployment;
import dev.coracle.testkit.internal.world.SimProcess;
import dev.coracle.testkit.internal.world.SimulatedMachine;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;

/**
 * Starts extra one-member clusters at network addresses that members of the cluster under test have moved away from.
 * Checks that members and clients never mistake one cluster for another ({@link Invariant#CLUSTERS_APART}).
 */
public final class AddressReuseFaults {
    /** The member id to use for an extra one-member cluster that is unrelated to the cluster under test. */
    public static final long UNRELATED_ID = 1_000_000;

    /**
     * How often the simulation checks an extra cluster's only member, and restarts that member if it has stopped. This
     * is also a deadline: a member that has wrongly bootstrapped a duplicate of the cluster under test must stop within
     * this time of being contacted by the original.
     */
    private static final Duration CHECK_INTERVAL = Duration.ofNanos(2 * SimulationTimeouts.ELECTION_NANOS);

    private static final int CHECKS = 8;

    private final SimulatedDeployment<?, ?> cluster;
    private final SimulationEnvironment processes;
    private final ClusterKind kind;
    private final Runnable beforeReuse;
    private boolean hasOtherKind;
    private int running;

    /**
     * Prepares to run extra clusters beside the cluster under test, but starts none yet.
     *
     * @param kind whether the cluster under test runs the key-value store or an application's own state machine
     * @param beforeReuse is called each time before an extra cluster starts at a member's former address
     */
    public AddressReuseFaults(SimulatedDeployment<?, ?> cluster, ClusterKind kind, Runnable beforeReuse) {
        this.cluster = cluster;
        this.processes = cluster.processes();
        this.kind = kind;
        this.beforeReuse = beforeReuse;
    }

    /**
     * Tells whether an extra cluster may be started now. Returns false while a member of the cluster under test is
     * starting. If that member's data directory is empty, the member knows its cluster only by name, and the extra
     * cluster has the same name. The member could then join the wrong cluster, and the simulation would report a
     * violation although there is no bug.
     */
    boolean mayStart() {
        return IntStream.range(0, processes.hosts()).noneMatch(cluster::isStarting);
    }

    /**
     * Starts an extra cluster that has the same name as the cluster under test. The extra cluster's only member has the
     * given id and address, and an empty disk. For a limited time, that member is restarted whenever it stops.
     */
    void start(long id, String address) {
        beforeReuse.run();
        SimulatedMachine host = processes.addOutsider(address);
        // Set the clock ahead, so that the extra cluster gets a later creation time than the cluster under test. If the
        // same member ID has created both clusters, the one that was created later must stop.
        host.jumpClock(Duration.ofDays(1).toNanos());
        new Founder(id, host, kind).supervise(CHECKS);
    }

    /**
     * Tells whether {@link #startOtherKind} may still be called. Only one call per run is allowed, because a second
     * call's client could reach the first call's cluster and cause a false alarm.
     */
    boolean mayStartOtherKind() {
        return !hasOtherKind;
    }

    /**
     * Checks that key-value store clusters and application clusters refuse each other's clients. To do so, starts an
     * extra cluster at {@code address} whose kind differs from that of the cluster under test. Also checks that a
     * member of the wrong kind cannot join the cluster under test.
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
                FrameworkAccess.get()
                        .start(builder(visitor.host(), other).join(members.toArray(String[]::new)), visitor.world());
                processes.violated(Invariant.CLUSTERS_APART, "a member of the kind " + other + " has joined");
            } catch (StartException | StorageException e) {
                processes.note("a member of another kind does not start: " + e.getMessage());
            }
        });
    }

    /**
     * Runs the simulation until all extra clusters have ended. Call this before a restore. A restored member may reuse
     * its former address, and would then stop an extra cluster that still runs there.
     */
    public void awaitEnd() {
        if (running > 0) {
            processes.runUntil(() -> running == 0, CHECK_INTERVAL.multipliedBy(CHECKS + 1));
        }
    }

    private void openSession(SimProcess process, ClusterKind expected, List<String> addresses) {
        try (var client = FrameworkAccess.get()
                .open(
                        RaftClient.builder(Codec.bytes(), Codec.bytes())
                                .kind(expected)
                                .addresses(addresses)
                                .requestTimeout(CHECK_INTERVAL),
                        process.world())) {
            client.openSession().join();
            processes.violated(
                    Invariant.CLUSTERS_APART, "a client of the kind " + expected + " was served at " + addresses);
        } catch (CompletionException e) {
            processes.note("a client of another kind is not served: "
                    + RaftException.of(e).getMessage());
        }
    }

    private RaftBuilder<?, ?, ?> builder(SimulatedMachine host, ClusterKind runs) {
        return Raft.builder(new UnusedMachine(host.address()), Codec.bytes(), Codec.bytes())
                .kind(runs)
                .raftAddress(host.address())
                .dataDirectory(MemberFilePaths.DIRECTORY)
                .segmentBytes(8_192)
                .tickInterval(SimulationTimeouts.TICK)
                .requestTimeout(CHECK_INTERVAL);
    }

    private RaftHostBuilder hostBuilder(SimulatedMachine host) {
        return RaftHost.builder()
                .group(
                        "orders",
                        GroupType.of("orders", name -> new UnusedMachine(host.address()), Codec.bytes(), Codec.bytes()))
                .raftAddress(host.address())
                .dataDirectory(MemberFilePaths.DIRECTORY)
                .segmentBytes(8_192)
                .tickInterval(SimulationTimeouts.TICK)
                .requestTimeout(CHECK_INTERVAL);
    }

    private final class Founder {
        private final long id;
        private final SimulatedMachine host;
        private final ClusterKind runs;
        private final boolean isHost;
        private boolean serves;
        private boolean called;

        Founder(long id, SimulatedMachine host, ClusterKind runs) {
            this.id = id;
            this.host = host;
            this.runs = runs;
            running++;
            // Run the extra cluster on a multi-group host only if the cluster under test uses such hosts, and either
            // both clusters are key-value stores or neither is.
            this.isHost = !cluster.hostedGroups().isEmpty() && runs.equals(kind);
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
            } else {
                running--;
            }
        }

        private void run(World world) {
            try {
                List<Member> alone = List.of(Member.voter(id, host.address()));
                CompletableFuture<StopReason> stopped = isHost
                        ? FrameworkAccess.get()
                                .start(hostBuilder(host).members(alone), world)
                                .stopped()
                        : FrameworkAccess.get()
                                .start(builder(host, runs).members(alone), world)
                                .stopped();
                serves = true;
                var unused = stopped.thenAccept(reason -> onStopped(reason.text()));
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

    /**
     * The state machine of an extra cluster, which no client should ever use. It reports a violation if it receives a
     * command or a query.
     */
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
        public void restore(InputStream in) throws IOException {
            in.readAllBytes();
        }
    }
}
