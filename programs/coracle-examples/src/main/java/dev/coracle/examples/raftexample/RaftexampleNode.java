package dev.coracle.examples.raftexample;

import dev.coracle.codec.EtcdConfChangeCodec;
import dev.coracle.codec.GobKeyValue;
import dev.coracle.node.AgentRunner;
import dev.coracle.node.Clock;
import dev.coracle.node.Failure;
import dev.coracle.node.FileDisk;
import dev.coracle.node.NodeConfig;
import dev.coracle.node.RaftNode;
import dev.coracle.node.Reply;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Bootstrap;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.ConfChange;
import dev.coracle.raft.ConfChangeSingle;
import dev.coracle.raft.ConfChangeType;
import dev.coracle.raft.ConfChangeV2;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import dev.coracle.raft.Message;
import dev.coracle.raft.RawNode;
import dev.coracle.transport.http.HttpTransport;
import dev.coracle.transport.http.HttpTransportConfig;
import dev.coracle.transport.http.Refusal;
import dev.coracle.transport.http.TransportListener;
import dev.coracle.wal.FileSnapshotStore;
import dev.coracle.wal.WalLogStore;
import dev.coracle.wal.WalOptions;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One member of a raftexample cluster. This class shows how to assemble a {@link RaftNode}, submit proposals to it, and
 * receive its results.
 *
 * <p>{@link #put} and {@link #change} submit proposals. A follower forwards them to the leader, and learns of their
 * success when it applies their log entries. To recognize its own writes, it appends a unique tag to each entry, which
 * Go nodes ignore. Committed entries are applied to the {@link KeyValueStore}, and {@link #ended} reports why the
 * member stopped.
 */
final class RaftexampleNode implements KeyValueStore.Listener, AutoCloseable {
    static final long CLUSTER_ID = 0x1000;

    private static final Logger LOG = LoggerFactory.getLogger(RaftexampleNode.class);
    private static final Clock CLOCK = System::nanoTime;
    private static final int SNAPSHOT_ENTRIES = 10_000;
    private static final int CATCH_UP_ENTRIES = 10_000;

    /**
     * The maximum size of an entry's data. etcd 3.4 rejects a whole log if one record reaches 10 MiB, and a record is
     * slightly larger than its data.
     */
    static final int MOST_ENTRY_BYTES = (10 << 20) - (64 << 10);

    /** The maximum number of requests that may wait for their entries to be applied. */
    private static final int MOST_PENDING = 10_000;

    private final long id;
    private final RaftexampleOptions options;
    private final SecureRandom random = new SecureRandom();
    private final WalLogStore log;
    private final HttpTransport transport;
    private final KeyValueStore store = new KeyValueStore(this);
    private final RaftNode node;
    private final AutoCloseable agents;

    /**
     * The writes that were proposed on this node and are not yet applied. The key is a unique tag that is also stored
     * in the write's log entry.
     */
    private final Map<Bytes, CompletableFuture<Void>> writes = new ConcurrentHashMap<>();

    private final byte[] incarnation = new byte[Long.BYTES];
    private final AtomicLong proposals = new AtomicLong();

    /** The configuration changes proposed on this node and not yet applied. */
    private final Map<CompletableFuture<Void>, ConfChange> changes = new ConcurrentHashMap<>();

    private final CompletableFuture<@Nullable Throwable> ended = new CompletableFuture<>();
    private final AtomicBoolean closed = new AtomicBoolean();

    /** Returns the directory of a node's log, which has the same name as in the Go program. */
    static Path logDirectory(RaftexampleOptions options) {
        return options.directory.resolve("raftexample-" + options.id);
    }

    /**
     * Opens the data directories and the port, and starts the node.
     *
     * @throws StorageException if the log or the snapshots cannot be used
     * @throws IOException if the port cannot be bound
     * @throws IllegalArgumentException if an option is invalid
     */
    RaftexampleNode(RaftexampleOptions options) throws StorageException, IOException {
        this.options = options;
        id = options.id;
        random.nextBytes(incarnation);

        FileDisk disk = new FileDisk();
        Path logDirectory = logDirectory(options);
        FileSnapshotStore snapshots =
                FileSnapshotStore.open(disk, logDirectory.resolveSibling(logDirectory.getFileName() + "-snap"), 0);

        // Create the transport, which uses etcd's protocol. It sends this node's URL to peers that do not know the node
        // yet.
        String url = options.peers.get((int) id - 1);
        transport = HttpTransport.bind(HttpTransportConfig.builder()
                .id(id)
                .clusterId(CLUSTER_ID)
                .listenAddress(url)
                .advertisedUrls(url.contains("://") ? List.of(url) : List.of())
                .snapshots(snapshots)
                .clock(InstantSource.system())
                .listener(new Network())
                .build());
        try {
            for (int i = 0; i < options.peers.size(); i++) {
                transport.setPeer(i + 1, options.peers.get(i));
            }
            log = WalLogStore.open(disk, logDirectory, snapshots, WalOptions.DEFAULTS);
        } catch (StorageException | RuntimeException e) {
            transport.close();
            throw e;
        }

        // Create the Raft node from the transport, the log and the state machine. The node starts no threads itself, so
        // start a thread for each of its event loops (agents).
        try {
            NodeConfig config = NodeConfig.builder()
                    .id(id)
                    .snapshotEntries(SNAPSHOT_ENTRIES)
                    .catchUpEntries(CATCH_UP_ENTRIES)
                    .maxProposalBytes(MOST_ENTRY_BYTES)
                    // Disable check-quorum, which would make this node ignore vote requests while it has a leader. A Go
                    // node whose term is higher than the leader's could then never rejoin, because it needs an election
                    // to do so.
                    .checkQuorum(false)
                    .bootstrap(options.join ? List.of() : firstMembers(options.peers.size()))
                    .build();
            node = new RaftNode(
                    config, log, snapshots, transport, store, random::nextInt, EtcdConfChangeCodec.INSTANCE);
            node.onFailure(ended::complete);
            transport.start(node.inbound());
            agents = AgentRunner.startAll(node, config, CLOCK, ended::complete);
        } catch (RuntimeException e) {
            transport.close();
            log.close();
            throw e;
        }
    }

    /**
     * Returns the initial members in the form that the Go program uses, so that all members write identical bootstrap
     * entries. The IDs are 1 to {@code count}, and the addresses are empty.
     */
    private static List<Bootstrap.Peer> firstMembers(int count) {
        List<Bootstrap.Peer> peers = new ArrayList<>();
        for (long peer = 1; peer <= count; peer++) {
            peers.add(new Bootstrap.Peer(peer, Bytes.EMPTY));
        }
        return peers;
    }

    /**
     * Returns a future that completes when the node stops: with {@code null} if it was removed from its cluster, and
     * otherwise with the cause.
     */
    CompletableFuture<@Nullable Throwable> ended() {
        return ended;
    }

    // ---- proposals and reads

    /**
     * Sets the value of a key. The returned future completes when the write has been applied on this node, or
     * immediately if the acknowledgment option is {@code PROPOSED}. The future fails with a {@link RequestException},
     * or with a {@link TimeoutException} if the outcome is unknown.
     */
    CompletableFuture<Void> put(Bytes key, Bytes value) {
        byte[] gob = new GobKeyValue(key, value).encode();
        byte[] tag = ByteBuffer.allocate(2 * Long.BYTES)
                .put(incarnation)
                .putLong(proposals.incrementAndGet())
                .array();
        byte[] data = Arrays.copyOf(gob, gob.length + tag.length);
        System.arraycopy(tag, 0, data, gob.length, tag.length);

        CompletableFuture<Void> done = new CompletableFuture<>();
        if (register(writes, Bytes.of(tag), done, done)) {
            node.propose(data, deadline(), new OrForward<>(done, () -> Entry.normal(data)));
        }
        return acknowledge(done);
    }

    /**
     * Adds or removes a member. The returned future completes when the change takes effect on this node, or immediately
     * if the acknowledgment option is {@code PROPOSED}. The future fails with the same exceptions as that of
     * {@link #put}.
     */
    CompletableFuture<Void> change(ConfChangeType type, long nodeId, Bytes address) {
        // Use the older ConfChange format, because the Go program ignores ConfChangeV2.
        ConfChange change = new ConfChange(random.nextLong(), type, nodeId, address);
        CompletableFuture<Void> done = new CompletableFuture<>();
        if (register(changes, done, change, done)) {
            byte[] data = EtcdConfChangeCodec.INSTANCE.encode(change);
            node.changeConfiguration(
                    change, deadline(), new OrForward<>(done, () -> new Entry(0, 0, EntryType.CONF_CHANGE, data)));
        }
        return acknowledge(done);
    }

    /**
     * Completes the given future immediately if this node is configured to acknowledge writes when they are proposed,
     * rather than when they are applied. A future that has already failed keeps its failure.
     */
    private CompletableFuture<Void> acknowledge(CompletableFuture<Void> done) {
        if (options.ack == RaftexampleOptions.Ack.PROPOSED) {
            done.complete(null);
        }
        return done;
    }

    /**
     * Keeps a request in {@code waiting} until it completes. Fails the request and returns false if too many are
     * pending.
     */
    private <K, V> boolean register(Map<K, V> waiting, K name, V value, CompletableFuture<Void> done) {
        if (waiting.size() >= MOST_PENDING) {
            done.completeExceptionally(
                    new RequestException(Failure.Kind.OVERLOADED, MOST_PENDING + " requests are open already"));
            return false;
        }
        waiting.put(name, value);
        var unused = done.whenComplete((result, failure) -> waiting.remove(name));
        return true;
    }

    /** Handles the node's reply to a proposal, and forwards the proposal to the leader if this node does not lead. */
    private final class OrForward<T> implements Reply<T> {
        private final CompletableFuture<Void> done;
        private final Supplier<Entry> entry;

        OrForward(CompletableFuture<Void> done, Supplier<Entry> entry) {
            this.done = done;
            this.entry = entry;
        }

        @Override
        public void done(T result) {
            done.complete(null);
        }

        @Override
        public void failed(Failure failure) {
            boolean elsewhere = failure.kind() == Failure.Kind.NOT_LEADER && failure.leader() != RawNode.NONE;
            if (elsewhere && transport.forward(new Message.Propose(id, failure.leader(), List.of(entry.get())))) {
                // The leader does not respond to a forwarded proposal. The request completes when its entry is applied
                // here, or else times out.
                var unused = done.orTimeout(options.timeout.toNanos(), TimeUnit.NANOSECONDS);
            } else {
                done.completeExceptionally(new RequestException(failure.kind(), failure.text()));
            }
        }
    }

    /** Reads a key linearizably. The future fails with a {@link RequestException}. */
    CompletableFuture<@Nullable Bytes> read(Bytes key) {
        CompletableFuture<@Nullable Bytes> value = new CompletableFuture<>();
        node.read(deadline(), new Reply<>() {
            @Override
            public void done(Long index) {
                value.complete(store.get(key));
            }

            @Override
            public void failed(Failure failure) {
                value.completeExceptionally(new RequestException(failure.kind(), failure.text()));
            }
        });
        return value;
    }

    /** Returns a key's value from this node's local state, which may be stale, or null if the key is absent. */
    @Nullable
    Bytes readLocal(Bytes key) {
        return store.get(key);
    }

    private long deadline() {
        return CLOCK.nanoTime() + options.timeout.toNanos();
    }

    // ---- applied entries

    @Override
    public void applied(byte[] tag) {
        CompletableFuture<Void> done = writes.get(Bytes.of(tag));
        if (done != null) {
            done.complete(null);
        }
    }

    @Override
    public void configurationChanged(ConfChangeV2 change) {
        boolean removed = false;
        for (ConfChangeSingle single : change.changes()) {
            switch (single.type()) {
                case ADD_NODE, ADD_LEARNER_NODE, UPDATE_NODE -> reach(single.nodeId(), change.context());
                case REMOVE_NODE -> {
                    removed |= single.nodeId() == id;
                    if (single.nodeId() != id) {
                        transport.removePeer(single.nodeId());
                    }
                }
            }
            changes.forEach((done, each) -> {
                if (each.type() == single.type()
                        && each.nodeId() == single.nodeId()
                        && each.context().equals(change.context())) {
                    done.complete(null);
                }
            });
        }
        if (removed) {
            LOG.info("I've been removed from the cluster! Shutting down.");
            ended.complete(null);
        }
    }

    /**
     * Registers a peer's address with the transport. {@code address} comes from a configuration change. It is empty for
     * an initial member, whose address is taken from the options instead.
     */
    private void reach(long peer, Bytes address) {
        String url = new String(address.array(), StandardCharsets.UTF_8);
        if (url.isEmpty() && peer > 0 && peer <= options.peers.size()) {
            url = options.peers.get((int) peer - 1);
        }
        try {
            if (peer != id && !url.isEmpty()) {
                transport.setPeer(peer, url);
            }
        } catch (IllegalArgumentException e) {
            // Only log an invalid address. The change is already committed, and must not stop any node.
            LOG.error("node {} cannot be reached: {}", peer, e.getMessage());
        }
    }

    // ---- failures

    /** Stops the node when the transport reports a fatal condition, such as its removal from the cluster. */
    private final class Network implements TransportListener {
        @Override
        public void refused(long peer, Refusal refusal, String text) {
            if (refusal == Refusal.REMOVED) {
                ended.complete(new IOException("the member has been permanently removed from the cluster"));
            }
        }

        @Override
        public void storageFailed(StorageException failure) {
            ended.complete(failure);
        }
    }

    /** Stops the node, then closes its resources, and finally fails the pending requests. */
    @Override
    public void close() throws StorageException {
        if (closed.getAndSet(true)) {
            return;
        }
        try {
            agents.close();
        } catch (Exception e) {
            throw new IllegalStateException("the node's agents could not be closed", e);
        }
        transport.close();
        log.close();
        RequestException stopped =
                new RequestException(Failure.Kind.UNKNOWN, "the node stopped before it was known to be done");
        writes.values().forEach(done -> done.completeExceptionally(stopped));
        changes.keySet().forEach(done -> done.completeExceptionally(stopped));
    }
}
