package dev.coracle.lab.script;

import dev.coracle.codec.EtcdConfChangeCodec;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.ConfChange;
import dev.coracle.raft.ConfChangeCodec;
import dev.coracle.raft.ConfChangeV2;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryFetch;
import dev.coracle.raft.EntryType;
import dev.coracle.raft.HardState;
import dev.coracle.raft.InvalidConfChangeException;
import dev.coracle.raft.MemoryStorage;
import dev.coracle.raft.Message;
import dev.coracle.raft.RaftConfig;
import dev.coracle.raft.RawNode;
import dev.coracle.raft.RequestOutcome;
import dev.coracle.raft.Snapshot;
import dev.coracle.raft.SnapshotMetadata;
import dev.coracle.raft.Storage;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * One node of a script's cluster: a Raft core with an in-memory log, and a state machine that concatenates its
 * commands. In asynchronous mode, its storage and apply threads run only when the script says so.
 *
 * <p>Only the log and the state machine survive a restart.
 */
final class ScriptNode {
    static final int ELECTION_TICKS = 3;
    static final int HEARTBEAT_TICKS = 1;

    private static final ConfChangeCodec CODEC = new NewestEtcdCodec();

    /**
     * The pending work of the storage thread. The test environment limits the messages in flight, which bounds this
     * queue.
     */
    final Queue<Message.StorageAppend> appendWork = new ArrayDeque<>();

    /** The pending work of the apply thread. */
    final Queue<Message.StorageApply> applyWork = new ArrayDeque<>();

    final long id;
    final MemoryStorage storage;
    final RawNode raft;

    private final RaftConfig.Builder config;
    private final Setup setup;
    private final ScriptOutputCollector log;

    /** The asynchronous entry fetches that the storage has not completed yet. */
    private List<EntryFetch> fetches = new ArrayList<>();

    /**
     * True while the deferred reads of log entries are being completed. During that time, the storage returns entries
     * immediately instead of deferring the read again.
     */
    private boolean answersFetches;

    /**
     * Whether the deferred read of committed entries has completed. If so, the storage returns those entries when the
     * Raft core builds its next Ready.
     */
    private boolean hasFetchedToApply;

    /** A snapshot of the state after the last applied entry. As leader, this node sends it to followers. */
    private Snapshot newest;

    /**
     * The last applied index and term, and the current configuration. A restart resumes from these values. A snapshot
     * from the leader updates this field, but leaves the state machine's data in {@link #newest} unchanged, as etcd's
     * test runner does.
     */
    private SnapshotMetadata applied;

    /**
     * The mode in which a node runs its Raft core.
     *
     * @param async whether storage writes and applying entries are requested asynchronously through messages
     * @param fetchesEntries whether the storage makes a leader wait for the entries that it wants to send
     */
    record Setup(boolean async, boolean fetchesEntries) {}

    /**
     * Starts a node whose log begins after the snapshot {@code start}.
     *
     * @param config the Raft configuration; the ID, storage, codec, random source and mode are set by this class
     * @param start the initial snapshot, which is empty for a node without any state
     */
    ScriptNode(long id, RaftConfig.Builder config, Setup setup, Snapshot start, ScriptOutputCollector log) {
        this(id, config, setup, start, start.metadata(), log, storageFrom(start));
    }

    private ScriptNode(
            long id,
            RaftConfig.Builder config,
            Setup setup,
            Snapshot newest,
            SnapshotMetadata applied,
            ScriptOutputCollector log,
            MemoryStorage storage) {
        this.id = id;
        this.config = config;
        this.setup = setup;
        this.newest = newest;
        this.applied = applied;
        this.log = log;
        this.storage = storage;
        raft = new RawNode(config.id(id)
                .storage(new NewestSnapshotStorage())
                .codec(CODEC)
                .random(new Random(1)::nextInt)
                .asyncStorageWrites(setup.async())
                .build());
    }

    private static MemoryStorage storageFrom(Snapshot start) {
        MemoryStorage storage = new MemoryStorage();
        if (!start.isEmpty()) {
            storage.applySnapshot(start);
        }
        return storage;
    }

    /** Returns a new node that restarts from this node's durable state, as after a crash. */
    ScriptNode restarted() {
        return new ScriptNode(id, config.applied(applied.index()), setup, newest, applied, log, storage);
    }

    boolean isAsync() {
        return setup.async();
    }

    /** Completes all pending entry fetches, and returns their outcomes. */
    List<RequestOutcome> answerFetches() {
        List<EntryFetch> answered = fetches;
        fetches = new ArrayList<>();
        answersFetches = true;
        try {
            hasFetchedToApply |= answered.contains(EntryFetch.TO_APPLY);
            return answered.stream().map(raft::entriesFetched).toList();
        } finally {
            answersFetches = false;
        }
    }

    /** Returns a snapshot of the state after the last applied entry. */
    Snapshot newestSnapshot() {
        return newest;
    }

    /** Stores the hard state, the entries and the snapshot, skipping any that are empty. */
    void store(HardState hardState, List<Entry> entries, Snapshot snapshot) throws CommandException {
        if (!hardState.isEmpty()) {
            storage.setHardState(hardState);
        }
        if (snapshot.isEmpty()) {
            storage.append(entries);
            return;
        }
        if (!entries.isEmpty()) {
            throw new CommandException("can't apply snapshot and entries at the same time");
        }
        if (!storage.applySnapshot(snapshot)) {
            throw new CommandException("requested index is older than the existing snapshot");
        }
        applied = snapshot.metadata();
    }

    /** Applies committed entries to the configuration and to the state machine. */
    void apply(List<Entry> entries) throws CommandException {
        for (Entry entry : entries) {
            if (entry.type() == EntryType.NORMAL) {
                record(entry, null, entry.data());
            } else {
                ConfChangeV2 change = decode(entry);
                record(entry, applyConfChange(entry, change), change.context().array());
            }
        }
    }

    private static ConfChangeV2 decode(Entry entry) throws CommandException {
        try {
            return CODEC.decode(entry);
        } catch (ConfChangeCodec.MalformedException e) {
            throw new CommandException(String.valueOf(e.getMessage()));
        }
    }

    /**
     * Applies a configuration change, and returns the new configuration. An invalid change is ignored, as on every
     * other node, and returns null.
     */
    private @Nullable ConfState applyConfChange(Entry entry, ConfChangeV2 change) {
        try {
            return raft.applyConfChange(change);
        } catch (InvalidConfChangeException e) {
            log.printLine("cannot apply the change at index " + entry.index() + ": " + e.getMessage());
            return null;
        }
    }

    /**
     * Records an applied entry in the state machine. {@code changed} is the new configuration if the entry changed it.
     */
    private void record(Entry entry, @Nullable ConfState changed, byte @Nullable [] update) {
        byte[] before = newest.data().array();
        byte[] after = before;
        if (update != null && update.length > 0) {
            after = new byte[before.length + update.length];
            System.arraycopy(before, 0, after, 0, before.length);
            System.arraycopy(update, 0, after, before.length, update.length);
        }
        newest = new Snapshot(behind(entry, newest.metadata(), changed), Bytes.of(after));
        applied = behind(entry, applied, changed);
    }

    private static SnapshotMetadata behind(Entry entry, SnapshotMetadata before, @Nullable ConfState changed) {
        return new SnapshotMetadata(entry.index(), entry.term(), changed == null ? before.confState() : changed);
    }

    /**
     * A variant of etcd's codec that omits a configuration change's ID if it is 0, as the newest etcd version does.
     * This matters because size limits count the encoded bytes.
     */
    private static final class NewestEtcdCodec implements ConfChangeCodec {
        private static final ConfChangeCodec ETCD = EtcdConfChangeCodec.INSTANCE;

        /** The size of the encoded field {@code id: 0}, which comes first. */
        private static final int ABSENT_ID_SIZE = 2;

        @Override
        public byte[] encode(ConfChange change) {
            byte[] data = ETCD.encode(change);
            return change.id() == 0 ? Arrays.copyOfRange(data, ABSENT_ID_SIZE, data.length) : data;
        }

        @Override
        public byte[] encode(ConfChangeV2 change) {
            return ETCD.encode(change);
        }

        @Override
        public ConfChange decode(byte[] data) throws MalformedException {
            return ETCD.decode(data);
        }

        @Override
        public ConfChangeV2 decodeV2(byte[] data) throws MalformedException {
            return ETCD.decodeV2(data);
        }
    }

    /**
     * A storage that reads entries from the in-memory log. When asked for a snapshot, it returns the state machine's
     * newest state, rather than the state at which the log was compacted.
     */
    private final class NewestSnapshotStorage implements Storage {
        @Override
        public InitialState initialState() {
            return new InitialState(storage.hardState(), applied.confState());
        }

        @Override
        public List<Entry> entries(long low, long high, long maxSize) throws CompactedException, UnavailableException {
            return storage.entries(low, high, maxSize);
        }

        @Override
        public @Nullable List<Entry> entries(long low, long high, long maxSize, EntryFetch fetch)
                throws CompactedException, UnavailableException {
            boolean toApply = fetch.equals(EntryFetch.TO_APPLY);
            if (!setup.fetchesEntries() || (toApply ? hasFetchedToApply : answersFetches)) {
                hasFetchedToApply &= !toApply;
                return entries(low, high, maxSize);
            }
            String purpose = toApply ? "to apply them" : "for " + Long.toUnsignedString(fetch.to());
            log.printLine(id + " fetches entries [" + low + "," + high + ") " + purpose);
            fetches.add(fetch);
            return null;
        }

        @Override
        public long term(long index) {
            return storage.term(index);
        }

        @Override
        public long lastIndex() {
            return storage.lastIndex();
        }

        @Override
        public long firstIndex() {
            return storage.firstIndex();
        }

        @Override
        public Snapshot snapshot() {
            return newest;
        }
    }
}
