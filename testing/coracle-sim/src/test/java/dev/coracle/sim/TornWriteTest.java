package dev.coracle.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.codec.EtcdConfChangeCodec;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.ConfChangeSingle;
import dev.coracle.raft.ConfChangeTransition;
import dev.coracle.raft.ConfChangeType;
import dev.coracle.raft.ConfChangeV2;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import dev.coracle.raft.HardState;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Nodes that crash before the hard state of a write is durable. */
class TornWriteTest {
    private static Entry change(long term, long index, ConfChangeV2 change) {
        return new Entry(term, index, EntryType.CONF_CHANGE_V2, EtcdConfChangeCodec.INSTANCE.encode(change));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void allChangesButTheLastAreCommittedAfterARestart(int changes) throws StorageException {
        Nodes nodes = new Nodes(1, 3, config -> config.maxApplyingBytes(1));
        long term = nodes.term();
        long last = nodes.status(1).lastIndex();
        SimLogStore log = nodes.cluster.log(1);
        log.syncCommit();
        nodes.cluster.ids().forEach(nodes.cluster::crash);
        List<Entry> entries = List.of(
                change(
                        term,
                        last + 1,
                        new ConfChangeV2(
                                ConfChangeTransition.JOINT_EXPLICIT,
                                List.of(new ConfChangeSingle(ConfChangeType.ADD_NODE, 4)),
                                Bytes.EMPTY)),
                change(term, last + 2, ConfChangeV2.LEAVE_JOINT),
                change(term, last + 3, ConfChangeV2.of(new ConfChangeSingle(ConfChangeType.ADD_NODE, 5))));
        log.append(0, HardState.EMPTY, entries.subList(0, changes));
        log.sync();

        nodes.cluster.restart(1);

        assertThat(nodes.cluster.node(1).view().commit()).isEqualTo(last + changes - 1);
        nodes.run(1);
        ConfState configuration = nodes.cluster.node(1).view().configuration();
        assertThat(configuration.voters()).hasSize(changes == 1 ? 3 : 4);
        assertThat(configuration.isJoint()).isEqualTo(changes == 2);
        assertThat(log.recover(0).hardState().commit()).as("durable").isEqualTo(last + changes - 1);
    }

    /** After a crash it would count as new, and vote within the lease. */
    @Test
    void aVoterConfirmsNoLeaseBeforeItsFirstWriteIsDurable() {
        SimCluster cluster = new SimCluster(1, id -> new AppendOnlyStateMachine(), UnaryOperator.identity());
        cluster.startFirst(1L, 2L, 3L);
        cluster.stallDisk(3, Nodes.FOREVER);
        cluster.run(10 * Nodes.TIMEOUT);
        long leader = cluster.leader();
        cluster.crash(3 - leader);
        OutcomeRecordingCallback<Long> read = new OutcomeRecordingCallback<>();

        cluster.node(leader).leaseRead(cluster.clock().nanoTime() + Nodes.FOREVER, read);

        assertThat(cluster.runUntil(read::hasEnded, 2 * Nodes.TIMEOUT)).isFalse();
        cluster.stallDisk(3, 0);
        assertThat(cluster.runUntil(read::isDone, 2 * Nodes.TIMEOUT)).isTrue();
    }
}
