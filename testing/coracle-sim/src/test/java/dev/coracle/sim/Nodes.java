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
        cluster = new SimCluster(seed, id -> new AppendOnlyStateMachine(), settings);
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

    <T> OutcomeRecordingCallback<T> await(OutcomeRecordingCallback<T> answer) {
        assertThat(cluster.runUntil(answer::hasEnded, 21 * TIMEOUT)).isTrue();
        return answer;
    }

    OutcomeRecordingCallback<Object> propose(long id) {
        OutcomeRecordingCallback<Object> answer = new OutcomeRecordingCallback<>();
        cluster.node(id).propose(AppendOnlyStateMachine.command(1, 8), deadline(), answer);
        return answer;
    }

    /** Proposes at whoever leads until a write succeeds. */
    void writeWithin(int timeouts) {
        List<OutcomeRecordingCallback<Object>> tries = new ArrayList<>();
        for (int i = 0; i < 4 * timeouts && tries.stream().noneMatch(OutcomeRecordingCallback::isDone); i++) {
            if (cluster.leader() != 0) {
                tries.add(propose(cluster.leader()));
            }
            cluster.run(TIMEOUT / 4);
        }
        assertThat(tries).anyMatch(OutcomeRecordingCallback::isDone);
    }

    OutcomeRecordingCallback<SnapshotMetadata> snapshot(long id) {
        OutcomeRecordingCallback<SnapshotMetadata> answer = new OutcomeRecordingCallback<>();
        cluster.node(id).snapshot(deadline(), answer);
        return answer;
    }

    OutcomeRecordingCallback<Long> transfer(long target) {
        OutcomeRecordingCallback<Long> answer = new OutcomeRecordingCallback<>();
        cluster.node(cluster.leader()).transferLeadership(target, deadline(), answer);
        return await(answer);
    }

    NodeStatus status(long id) {
        OutcomeRecordingCallback<NodeStatus> answer = new OutcomeRecordingCallback<>();
        cluster.node(id).status(deadline(), answer);
        return await(answer).result();
    }

    long term() {
        return cluster.node(cluster.leader()).view().term();
    }
}
