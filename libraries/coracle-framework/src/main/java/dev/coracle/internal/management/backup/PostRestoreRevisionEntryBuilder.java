package dev.coracle.internal.management.backup;

import dev.coracle.StartException;
import dev.coracle.StoreRevisions;
import dev.coracle.internal.foundation.base.ApplicationKindCompatibility;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.state.machine.ChunkedSnapshotSection;
import dev.coracle.internal.state.machine.CoracleLogFormat;
import dev.coracle.internal.state.machine.EntryEnvelope;
import dev.coracle.internal.state.machine.SnapshotHeader;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.EntryType;
import dev.coracle.raft.SnapshotMetadata;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Creates the log entry that keeps a key-value store's revision numbers small after a restore. The caller must first
 * let this object inspect the store's snapshot and log entries.
 *
 * <p>After a restore, the store's leader normally proposes a {@code Begin} command. That command raises the revision to
 * the entry's timestamp in milliseconds, multiplied by 1,000. This class writes the command in advance, with the
 * current time divided by 100 as its timestamp, so that the revision rises much less. Every version of the store
 * applies the command in the same way.
 *
 * <p>The restore tools run without the store's classes. This class therefore duplicates two of the store's formats,
 * which never change: the {@code Begin} command and the start of a snapshot.
 */
public final class PostRestoreRevisionEntryBuilder {
    private static final long LIMIT = 100_000_000_000_000L;
    private static final int TIME_DIVISOR = 100;

    /** The encoded prefix of the store's {@code Begin} command. The cluster ID follows as a varint. */
    private static final byte[] BEGIN = {0x08, 7, 0x10};

    private static final byte[] SNAPSHOT_MAGIC = {'C', 'S', 'T', 'O', 1};
    private static final int LEASE_BYTES = 4 * Long.BYTES + 1;

    private boolean otherApplication;

    /**
     * The store's cluster ID and oldest revision, as read from the snapshot. Null if the snapshot has no cluster ID.
     */
    private @Nullable Binding ofSnapshot;

    private final List<Binding> ofLog = new ArrayList<>();

    /**
     * A {@code Begin} command that assigned the key-value store to a cluster.
     *
     * @param command the encoded command, which contains the cluster's ID
     * @param revision if the store belonged to a different cluster, the command raises the store's revision to at least
     *     this value
     */
    private record Binding(ByteBuffer command, long revision) {}

    /**
     * Creates an instance for the data of one cluster.
     *
     * @param kind the kind of application that the cluster runs, as recorded in its data
     */
    public PostRestoreRevisionEntryBuilder(String kind) {
        otherApplication = !ApplicationKindCompatibility.match(kind, ApplicationKindCompatibility.STORE);
    }

    /**
     * Returns a new builder if the group is a key-value store and the restore should keep the store's revision numbers
     * small ({@code SMALL}). Returns null otherwise.
     */
    public static @Nullable PostRestoreRevisionEntryBuilder ifWanted(StoreRevisions revisions, String kind) {
        return revisions == StoreRevisions.SMALL && kind.equals(ApplicationKindCompatibility.STORE)
                ? new PostRestoreRevisionEntryBuilder(ApplicationKindCompatibility.STORE)
                : null;
    }

    /**
     * Throws if the restore should keep revision numbers small ({@code SMALL}) but no group is a key-value store. Only
     * stores have revisions.
     */
    public static void requireStore(StoreRevisions revisions, Stream<String> kinds) throws StartException {
        if (revisions == StoreRevisions.SMALL && kinds.allMatch(kind -> ifWanted(revisions, kind) == null)) {
            throw notOfStore();
        }
    }

    public void readSnapshot(SnapshotStore snapshots, SnapshotMetadata snapshot) throws IOException, StorageException {
        if (snapshot.index() > 0) {
            try (SnapshotStore.Source source = snapshots.open(0, snapshot.id())) {
                DataInputStream in = new DataInputStream(new BufferedInputStream(source.data()));
                read(SnapshotHeader.read(in), in);
            }
        }
    }

    /**
     * Returns a snapshot consumer that reads the store's cluster ID and oldest revision, and then passes the whole
     * snapshot to {@code next}.
     */
    public RestoredLogSummary.Snapshots beforeSnapshot(RestoredLogSummary.Snapshots next) {
        return (metadata, head, rest) -> {
            InputStream buffered = new BufferedInputStream(rest);
            buffered.mark(Integer.MAX_VALUE);
            read(head, new DataInputStream(buffered));
            buffered.reset();
            // Clear the mark's read limit, so that the stream does not buffer the whole snapshot.
            buffered.mark(0);
            next.write(metadata, head, buffered);
        };
    }

    private void read(SnapshotHeader head, DataInputStream in) throws IOException {
        if (head.effects()) {
            ChunkedSnapshotSection.readFrom(in).transferTo(OutputStream.nullOutputStream());
        }
        if (!Arrays.equals(in.readNBytes(SNAPSHOT_MAGIC.length), SNAPSHOT_MAGIC)) {
            otherApplication = true;
            return;
        }
        long clusterId = in.readLong();
        // Skip three sections of the snapshot: the size limits, the data that each member has advertised, and the
        // leases. The store's oldest revision follows them.
        in.skipNBytes(2 * Long.BYTES);
        for (int i = in.readInt(); i > 0; i--) {
            in.skipNBytes(Long.BYTES);
            in.skipNBytes(in.readInt());
        }
        in.skipNBytes((long) LEASE_BYTES * in.readInt());
        ofSnapshot = clusterId == 0 ? null : new Binding(ByteBuffer.wrap(begin(clusterId)), in.readLong());
    }

    /** Returns a wrapper that inspects each entry, and then passes it to {@code next}. */
    public GroupBackupFormat.EntrySink beforeEntries(GroupBackupFormat.EntrySink next) {
        return entry -> {
            readEntry(entry);
            next.accept(entry);
        };
    }

    public void readEntry(Entry entry) {
        byte[] data = entry.data();
        byte[] prefix = EntryEnvelope.wrap(BEGIN);
        if (entry.type() != EntryType.NORMAL || data == null || Arrays.mismatch(data, prefix) != prefix.length) {
            return;
        }
        byte[] command = Arrays.copyOfRange(data, EntryEnvelope.OVERHEAD_BYTES, data.length);
        long millis = CoracleLogFormat.INSTANCE
                .entryInfo(entry.index(), entry.context())
                .time()
                .map(Instant::toEpochMilli)
                .orElse(0L);
        ofLog.add(new Binding(ByteBuffer.wrap(command), millis * 1000));
    }

    /**
     * Returns a log entry that follows {@code last} and assigns an emptied store to a fictitious cluster. Without it,
     * {@link #entryAfter} would not raise the revision.
     */
    public Entry placeholderAfter(EntryId last) {
        Entry entry = beginAfter(last, -1, 0);
        readEntry(entry);
        return entry;
    }

    /**
     * Returns a log entry that follows {@code last} and contains the store's {@code Begin} command, which assigns the
     * store to the new cluster.
     *
     * @throws StartException if the inspected snapshot and entries do not belong to a key-value store, or if an earlier
     *     restore has raised the store's revisions above 10^14, because revisions must never decrease
     */
    public Entry entryAfter(EntryId last, long clusterId, long nowMillis) throws StartException {
        if (otherApplication || (ofSnapshot == null && ofLog.isEmpty())) {
            throw notOfStore();
        }
        if (hasLargeRevisions()) {
            throw new StartException(
                    StartException.Kind.REFUSED,
                    "small revisions: an earlier restore or recovery has raised this store's revisions above"
                            + " 10^14, and they must not decrease; retry without that option");
        }
        return beginAfter(last, clusterId, nowMillis);
    }

    private static Entry beginAfter(EntryId last, long clusterId, long nowMillis) {
        return new Entry(
                last.term(),
                last.index() + 1,
                EntryType.NORMAL,
                EntryEnvelope.wrap(begin(clusterId)),
                CoracleLogFormat.INSTANCE.commandContext(nowMillis / TIME_DIVISOR));
    }

    private boolean hasLargeRevisions() {
        Binding current = ofSnapshot;
        boolean large = current != null && current.revision >= LIMIT;
        for (Binding next : ofLog) {
            large |= current != null && !current.command.equals(next.command) && next.revision >= LIMIT;
            current = next;
        }
        return large;
    }

    private static StartException notOfStore() {
        return new StartException(
                StartException.Kind.REFUSED,
                "small revisions: this is not the data of a store that has started; retry without that option");
    }

    private static byte[] begin(long clusterId) {
        ByteWriter command = new ByteWriter().rest(BEGIN);
        long rest = clusterId;
        for (; rest >>> 7 != 0; rest >>>= 7) {
            command.int8((int) (rest & 0x7f) | 0x80);
        }
        return command.int8((int) rest).toByteArray();
    }
}
