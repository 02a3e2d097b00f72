package dev.coracle.examples.core;

import dev.coracle.codec.EtcdConfChangeCodec;
import dev.coracle.node.AgentRunner;
import dev.coracle.node.LogStore;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.Transport;
import dev.coracle.raft.Bootstrap;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import dev.coracle.raft.MemoryStorage;
import dev.coracle.raft.Message;
import dev.coracle.raft.RaftConfig;
import dev.coracle.raft.RawNode;
import dev.coracle.raft.Ready;
import dev.coracle.raft.Snapshot;
import dev.coracle.raft.SnapshotMetadata;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One member of a replicated map, which drives a {@link RawNode} with its own Ready loop. The cluster's members are
 * fixed. Only the thread in {@link #run} uses the core, and other threads queue their work for it.
 */
public final class ReadyLoop {
    /** The log, the snapshots and the transport can serve many Raft groups. A single group has the number 0. */
    private static final long GROUP = 0;

    private static final long TICK_NANOS = Duration.ofMillis(100).toNanos();
    private static final int SNAPSHOT_ENTRIES = 100;
    private static final int MAX_QUEUED = 4096;
    private static final int MAX_BATCH_BYTES = 1 << 20;

    private final LogStore log;
    private final SnapshotStore snapshots;
    private final Transport transport;
    private final MemoryStorage storage = new MemoryStorage();
    private final BlockingQueue<Runnable> inbox = new LinkedBlockingQueue<>();
    private final RawNode node;

    private volatile Map<String, String> state = new ConcurrentHashMap<>();
    private volatile boolean stopped;
    private volatile @Nullable Throwable failure;
    private ConfState configuration = ConfState.EMPTY;
    private long applied;
    private long snapshotIndex;

    /**
     * Recovers a member from its log, or bootstraps it if the log is empty. The caller closes the log and the transport
     * after {@link #run} has returned.
     *
     * @param members the address of every member by its ID, including this member
     */
    public ReadyLoop(long id, Map<Long, String> members, LogStore log, SnapshotStore snapshots, Transport transport)
            throws Exception {
        this.log = log;
        this.snapshots = snapshots;
        this.transport = transport;

        // The core does not read the write-ahead log. It reads this copy.
        LogStore.Recovered recovered = log.recover(GROUP);
        if (recovered.snapshot().index() > 0) {
            restore(recovered.snapshot());
        }
        storage.setHardState(recovered.hardState());
        while (storage.lastIndex() < recovered.lastIndex()) {
            storage.append(log.read(GROUP, storage.lastIndex() + 1, recovered.lastIndex() + 1, MAX_BATCH_BYTES));
        }

        node = new RawNode(RaftConfig.builder()
                .id(id)
                .electionTicks(10)
                .heartbeatTicks(1)
                .preVote(true)
                .checkQuorum(true)
                .storage(storage)
                .applied(applied)
                .maxSizePerMessage(MAX_BATCH_BYTES)
                .maxInflightMessages(256)
                .maxUncommittedSize(64L * MAX_BATCH_BYTES)
                .codec(EtcdConfChangeCodec.INSTANCE)
                .random(new Random()::nextInt)
                .build());
        if (recovered.lastIndex() == 0) {
            // All members must write the same first entries, so the IDs are sorted.
            node.bootstrap(members.keySet().stream()
                    .sorted()
                    .map(member -> new Bootstrap.Peer(member, Bytes.EMPTY))
                    .toList());
        }
        members.forEach((member, address) -> {
            if (member != id) {
                transport.setPeer(member, address);
            }
        });
    }

    /**
     * Proposes a value for a key. As in etcd, a proposal may be lost without notice, so repeat it if {@link #get} does
     * not show the value in time.
     *
     * @throws IOException if the key or the value is longer than 65,535 bytes
     */
    public void put(String key, String value) throws IOException {
        byte[] command = encode(Map.of(key, value));
        offer(() -> node.propose(command));
    }

    /** Returns the value of a key in this member's state, which may be stale, or null if there is none. */
    public @Nullable String get(String key) {
        return state.get(key);
    }

    /** Makes {@link #run} return. Do not interrupt its thread instead, because an interrupt closes the log's file. */
    public void stop() {
        stopped = true;
    }

    /** Runs the member until {@link #stop} is called. After an exception, the member must not be used again. */
    @SuppressWarnings("try") // The runner works on a thread of its own.
    public void run() throws Exception {
        transport.start(new Inbound());
        // Housekeeping prepares the log's next segment, and deletes the released ones.
        try (AgentRunner housekeeping =
                AgentRunner.start("housekeeping", log.housekeeping(), System::nanoTime, TICK_NANOS, e -> failure = e)) {
            long nextTick = System.nanoTime();
            while (!stopped) {
                if (failure != null) {
                    throw new IOException("the log's housekeeping has failed", failure);
                }
                runQueuedWork(nextTick - System.nanoTime());
                if (System.nanoTime() - nextTick >= 0) {
                    node.tick();
                    nextTick = System.nanoTime() + TICK_NANOS;
                }
                while (node.hasReady()) {
                    handle(node.ready());
                }
            }
        }
    }

    /** Runs all queued work, so that it shares one Ready and one sync. */
    private void runQueuedWork(long waitNanos) throws InterruptedException {
        Runnable first = inbox.poll(waitNanos, TimeUnit.NANOSECONDS);
        if (first != null) {
            List<Runnable> batch = new ArrayList<>(List.of(first));
            inbox.drainTo(batch);
            batch.forEach(Runnable::run);
        }
    }

    private void handle(Ready ready) throws Exception {
        // 1. Store.
        boolean hasSnapshot = !ready.snapshot().isEmpty();
        if (hasSnapshot) {
            log.appendSnapshot(GROUP, ready.snapshot().metadata());
        }
        log.append(GROUP, ready.hardState(), ready.entries());
        if (ready.mustSync() || hasSnapshot) {
            log.sync();
        }
        if (hasSnapshot) {
            restore(ready.snapshot().metadata()); // The transport has written the data to the snapshot store.
        }
        storage.append(ready.entries());

        // 2. Send.
        ready.messages().forEach(message -> transport.send(GROUP, message));
        transport.flush();

        // 3. Apply.
        for (Entry entry : ready.committedEntries()) {
            apply(entry);
        }
        node.advance();
        if (applied - snapshotIndex >= SNAPSHOT_ENTRIES) {
            takeSnapshot();
        }
    }

    private void apply(Entry entry) throws Exception {
        // A new leader appends an empty entry.
        byte[] data = Objects.requireNonNullElse(entry.data(), new byte[0]);
        if (entry.type() == EntryType.CONF_CHANGE) {
            configuration = node.applyConfChange(
                    EtcdConfChangeCodec.INSTANCE.decode(data).asV2());
        } else {
            state.putAll(decode(data));
        }
        applied = entry.index();
    }

    /** Stores the data first, then records the snapshot in the log, and only then deletes what it replaces. */
    private void takeSnapshot() throws Exception {
        SnapshotMetadata metadata = new SnapshotMetadata(applied, storage.term(applied), configuration);
        try (SnapshotStore.Sink sink = snapshots.create(GROUP, metadata)) {
            sink.data().write(encode(state));
            sink.commit();
        }
        log.appendSnapshot(GROUP, metadata);
        log.syncCommit();
        log.release(GROUP, applied);
        snapshots.purge(GROUP, metadata.id(), 2);
        storage.createSnapshot(applied, configuration, Bytes.EMPTY);
        // Keep the entries since the previous snapshot, for members that are only slightly behind.
        storage.compact(snapshotIndex);
        snapshotIndex = applied;
    }

    /** Replaces the state and the core's log with a snapshot from the snapshot store. */
    private void restore(SnapshotMetadata metadata) throws Exception {
        try (SnapshotStore.Source source = snapshots.open(GROUP, metadata.id())) {
            state = new ConcurrentHashMap<>(decode(source.data().readAllBytes()));
        }
        storage.applySnapshot(Snapshot.of(metadata));
        configuration = metadata.confState();
        applied = metadata.index();
        snapshotIndex = applied;
    }

    /** Encodes a command or a snapshot. Both are a sequence of keys and values. */
    private static byte[] encode(Map<String, String> pairs) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        for (Map.Entry<String, String> pair : pairs.entrySet()) {
            out.writeUTF(pair.getKey());
            out.writeUTF(pair.getValue());
        }
        return bytes.toByteArray();
    }

    private static Map<String, String> decode(byte[] bytes) throws IOException {
        Map<String, String> pairs = new TreeMap<>();
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
        while (in.available() > 0) {
            pairs.put(in.readUTF(), in.readUTF());
        }
        return pairs;
    }

    private boolean offer(Runnable work) {
        return inbox.size() < MAX_QUEUED && inbox.add(work);
    }

    /** Passes messages and reports from the transport's threads to the loop. */
    private final class Inbound implements Transport.Inbound {
        @Override
        public boolean offer(long group, Message message) {
            return ReadyLoop.this.offer(() -> node.step(message));
        }

        @Override
        public void unreachable(long group, long peer) {
            ReadyLoop.this.offer(() -> node.reportUnreachable(peer));
        }

        @Override
        public void snapshotStatus(long group, long peer, boolean failed) {
            // Never drop this report: the leader sends the peer no entries until it arrives.
            inbox.add(() -> node.reportSnapshot(peer, failed));
        }
    }
}
