package dev.coracle.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.node.NodeConfig;
import dev.coracle.node.NodeStatus;
import dev.coracle.raft.SnapshotMetadata;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;

/** A simulated cluster that has a leader and one write, with the requests that tests make of it. */
final class Nodes {
    static final long TIMEOUT = 10 * SimCluster.TICK_NANOS;
    static final long FOREVER = 10_000 * TIMEOUT;

    final SimCluster cluster;

    /** The first leader, and the other nodes. */
    final long first;

    final List<Long> others;

    Nodes(long seed, int size, UnaryOperator<NodeConfig.Builder> settings) {
        cluster = new SimCluster(seed, id -> new Register(), settings);
        cluster.startFirst(LongStream.rangeClosed(1, size).boxed().toArray(Long[]::new));
        writeWithin(50);
        run(1);
        first = cluster.leader();
        others = cluster.ids().stream().filter(id -> id != first).toList();
    }

    Nodes(int size) {
        this(1, size, UnaryOperator.identity());
    }

    void run(int timeouts) {
        cluster.run(timeouts * TIMEOUT);
    }

    long deadline() {
        return cluster.clock().nanoTime() + 20 * TIMEOUT;
    }

    <T> Answer<T> await(Answer<T> answer) {
        assertThat(cluster.runUntil(answer::hasEnded, 21 * TIMEOUT)).isTrue();
        return answer;
    }

    Answer<Object> propose(long id) {
        Answer<Object> answer = new Answer<>();
        cluster.node(id).propose(Register.command(1, 8), deadline(), answer);
        return answer;
    }

    /** Proposes at whoever leads until a write succeeds. */
    void writeWithin(int timeouts) {
        List<Answer<Object>> tries = new ArrayList<>();
        for (int i = 0; i < 4 * timeouts && tries.stream().noneMatch(Answer::isDone); i++) {
            if (cluster.leader() != 0) {
                tries.add(propose(cluster.leader()));
            }
            cluster.run(TIMEOUT / 4);
        }
        assertThat(tries).anyMatch(Answer::isDone);
    }

    Answer<SnapshotMetadata> snapshot(long id) {
        Answer<SnapshotMetadata> answer = new Answer<>();
        cluster.node(id).snapshot(deadline(), answer);
        return answer;
    }

    Answer<Long> transfer(long target) {
        Answer<Long> answer = new Answer<>();
        cluster.node(cluster.leader()).transferLeadership(target, deadline(), answer);
        return await(answer);
    }

    NodeStatus status(long id) {
        Answer<NodeStatus> answer = new Answer<>();
        cluster.node(id).status(deadline(), answer);
        return await(answer).result();
    }

    long term() {
        return cluster.node(cluster.leader()).view().term();
    }
}
