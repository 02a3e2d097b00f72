package dev.coracle.scenarios;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.Raft;
import dev.coracle.StateMachine;
import dev.coracle.scenarios.registers.RegisterStateMachine;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.cluster.MultiGroupCluster;
import dev.coracle.testkit.internal.cluster.RaftGroupTracker;
import dev.coracle.testkit.internal.cluster.SimulatedDeployment;
import dev.coracle.testkit.internal.cluster.SingleGroupCluster;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;

/** A simulated group of members or of hosts' replicas, whose state machines can fall behind. Times are in election timeouts. */
final class SlowCluster implements AutoCloseable {
    private static final long COMMAND_NANOS = SimulationTimeouts.ELECTION_NANOS / 2;

    final SimulationEnvironment processes;
    final SimulatedDeployment<?, ?> deployment;
    final RaftGroupTracker<String, String> group;
    final List<Integer> hosts;

    private final List<String> trace = new ArrayList<>();
    private int starting;

    /** Starts a cluster that is led by host 0. Hosts have no priorities. */
    SlowCluster(long seed, int size, boolean onHosts, IntUnaryOperator priority) {
        hosts = IntStream.range(0, size).boxed().toList();
        processes = new SimulationEnvironment(seed);
        processes.setDiary(trace::add);
        if (onHosts) {
            var cluster = new MultiGroupCluster(processes, (host, builder) -> builder.segmentBytes(65_536));
            var type = GroupType.of("registers", name -> new RegisterStateMachine(), Codec.utf8(), Codec.utf8());
            group = cluster.newGroup("carts", Codec.utf8(), Codec.utf8());
            cluster.declare("carts", 0, host -> type.replicas(size));
            deployment = cluster;
        } else {
            var cluster = new SingleGroupCluster<String, String>(
                    processes,
                    Codec.utf8(),
                    Codec.utf8(),
                    host -> new RegisterStateMachine(),
                    builder -> builder.segmentBytes(65_536).priority(priority.applyAsInt(starting)));
            group = cluster;
            deployment = cluster;
        }
        hosts.forEach(host -> processes.host(processes.addHost()).setFaultyGroup(group.name()));
        hosts.forEach(this::start);
        require(within(100, () -> group.leader() >= 0 && hosts.stream().allMatch(host -> group.member(host) != null)));
        run(5);
        member(0).transferLeadership(member(0).id()).join();
        run(1);
        // A member cannot campaign before it has replayed the last membership change.
        hosts.forEach(host -> member(host).snapshot().join());
    }

    private void require(boolean holds) {
        if (!holds) {
            throw new AssertionError("the cluster does not start: " + this);
        }
    }

    Raft<String, String, StateMachine<String, String>> member(int host) {
        return group.member(host);
    }

    int leader() {
        return group.leader();
    }

    long term(int host) {
        return group.node(host).view().term();
    }

    void start(int host) {
        starting = host;
        deployment.startFirst(host, hosts.size());
    }

    /** Makes the state machine on a host slow, also after a restart. */
    void slowDown(int host) {
        processes.note("host " + host + " applies slowly");
        processes.host(host).setCommandTime(COMMAND_NANOS);
    }

    /** Commits commands that take a slow state machine the given time. */
    void commit(int timeouts) {
        for (int i = 0; i < 2 * timeouts; i++) {
            var unused = write(leader());
        }
        run(2);
    }

    /** Restarts a member, which then replays its log slowly. */
    void replay(int host) {
        processes.kill(host);
        slowDown(host);
        start(host);
        run(3);
    }

    CompletableFuture<String> write(int host) {
        return member(host).propose("add items 1");
    }

    /** Returns whether a single write succeeds in time. */
    boolean writesWithin(int timeouts, int host) {
        CompletableFuture<String> write = write(host);
        return within(timeouts, write::isDone) && !write.isCompletedExceptionally();
    }

    void cut(int one, int other) {
        processes.cut(one, other);
        processes.cut(other, one);
    }

    void run(int timeouts) {
        processes.run(Duration.ofNanos(timeouts * SimulationTimeouts.ELECTION_NANOS));
    }

    boolean within(int timeouts, BooleanSupplier condition) {
        return processes.runUntil(condition, Duration.ofNanos(timeouts * SimulationTimeouts.ELECTION_NANOS));
    }

    @Override
    public void close() {
        deployment.close();
    }

    @Override
    public String toString() {
        return "at " + processes.time() + deployment + "\n" + String.join("\n", trace);
    }
}
