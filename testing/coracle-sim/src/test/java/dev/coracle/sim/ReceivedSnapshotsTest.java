package dev.coracle.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.codec.EtcdConfChangeCodec;
import dev.coracle.node.Agent;
import dev.coracle.node.NodeConfig;
import dev.coracle.node.RaftNode;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StateMachine;
import dev.coracle.node.Transport;
import dev.coracle.node.storage.MemoryLogStore;
import dev.coracle.node.storage.MemorySnapshotStore;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.ConfChange;
import dev.coracle.raft.ConfChangeType;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.EntryType;
import dev.coracle.raft.Message;
import dev.coracle.raft.MessageType;
import dev.coracle.raft.RaftLogger;
import dev.coracle.raft.RawNode;
import dev.coracle.raft.Snapshot;
import dev.coracle.raft.SnapshotMetadata;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Node 1 follows node 2 in term 5. The tests play its transport, and give its agents their turns. */
class ReceivedSnapshotsTest {
    private static final long TERM = 5;
    private static final ConfState MEMBERS = ConfState.ofVoters(1L, 2L, 3L);

    private final MemorySnapshotStore snapshots = new MemorySnapshotStore();
    private MemoryLogStore log = new MemoryLogStore(snapshots, 1L << 30);
    private final List<Message> sent = new ArrayList<>();
    private RaftNode node;

    @BeforeEach
    void start() {
        start(NodeConfig.builder());
    }

    private void start(NodeConfig.Builder builder) {
        NodeConfig config = builder.id(1)
                .initialConfiguration(MEMBERS)
                .clock(() -> 0)
                .logger(RaftLogger.NONE)
                .build();
        node = new RaftNode(
                config,
                log,
                snapshots,
                new Outlet(),
                new AppendOnlyStateMachine(),
                bound -> 0,
                EtcdConfChangeCodec.INSTANCE);
        node.inbound().offer(0, heartbeat());
        run();
    }

    @Test
    void aFormerLeadersIsDeleted() throws Exception {
        receive(3, TERM - 1, 10);
        run();

        assertThat(stored()).isEmpty();
        assertThat(node.view().applied()).isZero();
    }

    @Test
    void aRefusedSnapshotIsDeleted() throws Exception {
        receive(1, TERM, 10);
        run();

        assertThat(stored()).isEmpty();
    }

    @Test
    void anOutdatedSnapshotIsDeletedUnlessItIsRecorded() throws Exception {
        for (long index : new long[] {10, 20, 15, 10, 20}) {
            receive(2, TERM, index);
            run();
        }

        assertThat(stored()).containsExactly(20L, 10L);
    }

    @Test
    void aSnapshotThatIsSupersededBeforeItIsRecordedIsDeleted() throws Exception {
        receive(2, TERM, 10);
        receive(2, TERM, 20);
        run();

        assertThat(stored()).containsExactly(20L);
    }

    @Test
    void aFullInboxTakesItsMessage() throws Exception {
        while (node.inbound().offer(0, heartbeat())) {
            assertThat(node.hasStopped()).isFalse();
        }
        receive(2, TERM, 10);
        run();

        assertThat(node.view().applied()).isEqualTo(10);
    }

    @Test
    void aStartDeletesWhatWasStoredAndNotRecorded() throws Exception {
        receive(2, TERM, 10);
        run();
        node.close();
        receive(2, TERM, 20);
        run();

        start();

        assertThat(stored()).containsExactly(10L);
    }

    @ParameterizedTest
    @ValueSource(longs = {RawNode.NONE, 2})
    void aStartWithALostLogDeletesNothing(long firstLeader) throws Exception {
        receive(2, TERM, 10);
        run();
        node.close();
        log = new MemoryLogStore(snapshots, 1L << 30);

        start(NodeConfig.builder().firstLeader(firstLeader));

        assertThat(stored()).containsExactly(10L);
    }

    @Test
    void aDeletedOneCanBeSentAgain() throws Exception {
        receive(3, TERM - 1, 10);
        run();

        receive(2, TERM, 10);
        run();

        assertThat(node.view().applied()).isEqualTo(10);
    }

    @Test
    void aSnapshotThatWasDeletedWithItsDuplicateIsNotRecorded() throws Exception {
        receive(3, TERM - 1, 10);
        run(agent -> !agent.name().equals("snapshot"));
        receive(2, TERM, 10);
        run(agent -> !agent.name().equals("snapshot"));
        run();

        assertThat(node.hasStopped()).isFalse();
        assertThat(node.view().commit()).isZero();

        receive(2, TERM, 10);
        run();

        assertThat(node.view().applied()).isEqualTo(10);
    }

    /** Otherwise the older change would be applied on top of the snapshot's configuration. */
    @Test
    void aSnapshotIsDroppedWhileACommittedChangeOfMembersWaitsForTheDisk() throws Exception {
        Predicate<Agent> allButTheDisk = agent -> !agent.name().equals("storage");
        byte[] addition = EtcdConfChangeCodec.INSTANCE.encode(new ConfChange(ConfChangeType.ADD_NODE, 4));
        Entry change = new Entry(1, 1, EntryType.CONF_CHANGE, addition);
        node.inbound().offer(0, new Message.Append(2, 1, TERM, 0, 0, List.of(change), 0));
        run();
        node.inbound().offer(0, new Message.Heartbeat(2, 1, TERM, 1, Bytes.EMPTY));
        run(allButTheDisk);
        assertThat(node.view().commit()).isEqualTo(1);
        assertThat(node.view().configuration()).as("the change waits").isEqualTo(MEMBERS);

        // The cluster has removed node 4 again before this snapshot.
        receive(2, TERM, 10);
        run(allButTheDisk);
        run();

        assertThat(stored()).isEmpty();
        assertThat(node.view().applied()).isEqualTo(1);

        receive(2, TERM, 10);
        run();

        assertThat(node.view().applied()).isEqualTo(10);
        assertThat(node.view().configuration()).isEqualTo(MEMBERS);
    }

    @Test
    void anotherFollowersReadIndexIsNotPassedOn() {
        node.inbound().offer(0, new Message.ReadIndex(3, 1, List.of(Entry.normal(new byte[] {1}))));
        run();

        assertThat(sent).extracting(Message::type).containsExactly(MessageType.HEARTBEAT_REPLY);
    }

    private static Message heartbeat() {
        return new Message.Heartbeat(2, 1, TERM, 0, Bytes.EMPTY);
    }

    private void receive(long from, long term, long index) throws Exception {
        SnapshotMetadata metadata = new SnapshotMetadata(index, 1, MEMBERS);
        try (SnapshotStore.Sink sink = snapshots.create(0, metadata);
                StateMachine.PinnedSnapshot state = new AppendOnlyStateMachine().snapshot(metadata)) {
            state.writeTo(sink.data());
            sink.commit();
        }
        assertThat(node.inbound().offer(0, new Message.InstallSnapshot(from, 1, term, Snapshot.of(metadata))))
                .isTrue();
    }

    private List<Long> stored() {
        assertThat(node.hasStopped()).isFalse();
        return snapshots.list(0).stream().map(EntryId::index).toList();
    }

    private void run() {
        run(agent -> true);
    }

    private void run(Predicate<Agent> which) {
        int work;
        do {
            work = node.agents().stream()
                    .filter(which)
                    .mapToInt(agent -> agent.doWork(0))
                    .sum();
        } while (work > 0);
    }

    private final class Outlet implements Transport {
        @Override
        public void start(Inbound inbound) {}

        @Override
        public void send(long group, Message message) {
            sent.add(message);
        }

        @Override
        public void flush() {}

        @Override
        public void setPeer(long id, String address) {}

        @Override
        public void removePeer(long id) {}

        @Override
        public void close() {}
    }
}
