package dev.coracle.store.internal.wire;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.coracle.store.Event;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Span;
import dev.coracle.store.StoreLimits;
import dev.coracle.store.internal.model.Keyspace;
import dev.coracle.store.internal.model.LeaseState;
import dev.coracle.store.internal.model.RevisionHistory;
import dev.coracle.store.internal.model.StoreState;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Reads and writes snapshots of the store's state. The format does not depend on the structure of the key trees.
 * Numbers are big-endian, and lists and byte strings begin with a 32-bit length.
 *
 * <pre>
 * "CSTO", version 1, cluster ID, state size limit, history size limit, members' published strings, leases,
 * oldest revision, whether it is compacted, its keys, its events, the events of each later revision
 * </pre>
 *
 * <p>The framework's {@code PostRestoreRevisionEntryBuilder} has its own parser for the fields up to the oldest
 * revision, because the tools run without the store's classes. Change both parsers together; {@code SmallRevisionsTest}
 * checks that they agree.
 */
public final class StoreSnapshotFormat {
    private static final int MAGIC = 0x4353544f;
    private static final int VERSION = 1;
    private static final int BUFFER_BYTES = 64 << 10;

    private StoreSnapshotFormat() {}

    public static void write(StoreState state, OutputStream target) throws IOException {
        EntryWriter out = new EntryWriter(target);
        out.room(Integer.BYTES + 1 + 3 * Long.BYTES)
                .putInt(MAGIC)
                .put((byte) VERSION)
                .putLong(state.clusterId())
                .putLong(state.limits().liveBytes())
                .putLong(state.limits().historyBytes());
        out.writeInt(state.advertisements().size());
        for (Map.Entry<Long, String> advertisement : state.advertisements().entrySet()) {
            out.room(Long.BYTES).putLong(advertisement.getKey());
            out.writeBytes(ByteString.copyFromUtf8(advertisement.getValue()));
        }
        out.writeInt(state.leases().size());
        for (LeaseState lease : state.leases().values()) {
            out.room(4 * Long.BYTES + 1)
                    .putLong(lease.id())
                    .putLong(lease.ttlMillis())
                    .putLong(lease.leftMillis())
                    .putLong(lease.stamp())
                    .put((byte) (lease.ownedByKey() ? 1 : 0));
        }
        writeHistory(state.history(), out);
        target.flush();
    }

    private static void writeHistory(RevisionHistory history, EntryWriter out) throws IOException {
        Keyspace base = history.keysAt(history.oldest());
        out.room(Long.BYTES + 1).putLong(history.oldest()).put((byte) (history.compacted() == 0 ? 0 : 1));
        out.writeInt(base.size());
        for (KeyValue entry : base.ascending(Span.all())) {
            out.writeEntry(entry);
        }
        out.writeEvents(history.eventsAt(history.oldest()));
        out.writeInt((int) (history.newest() - history.oldest()));
        for (long revision = history.oldest() + 1; revision <= history.newest(); revision++) {
            out.writeEvents(history.eventsAt(revision));
        }
        out.drain();
    }

    /**
     * A buffered writer for entries and events. A {@code DataOutputStream} would lock its buffer for each number, and
     * copy each value twice.
     */
    private static final class EntryWriter {
        private final ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
        private final OutputStream target;

        EntryWriter(OutputStream target) {
            this.target = target;
        }

        void writeEvents(List<Event> events) throws IOException {
            writeInt(events.size());
            for (Event event : events) {
                writeEntry(event.entry());
            }
        }

        void writeEntry(KeyValue entry) throws IOException {
            writeBytes(entry.key());
            writeBytes(entry.value());
            room(4 * Long.BYTES)
                    .putLong(entry.createRevision())
                    .putLong(entry.modRevision())
                    .putLong(entry.version())
                    .putLong(entry.lease());
        }

        void writeInt(int number) throws IOException {
            room(Integer.BYTES).putInt(number);
        }

        void writeBytes(ByteString bytes) throws IOException {
            writeInt(bytes.size());
            for (int from = 0; from < bytes.size(); from += BUFFER_BYTES) {
                ByteString piece = bytes.size() <= BUFFER_BYTES
                        ? bytes
                        : bytes.substring(from, Math.min(bytes.size(), from + BUFFER_BYTES));
                piece.copyTo(room(piece.size()));
            }
        }

        ByteBuffer room(int bytes) throws IOException {
            if (buffer.remaining() < bytes) {
                drain();
            }
            return buffer;
        }

        void drain() throws IOException {
            target.write(buffer.array(), 0, buffer.position());
            buffer.clear();
        }
    }

    /** Returns a one-line summary of a snapshot. Holds only one entry in memory at a time. */
    public static String summarize(InputStream source) throws IOException {
        DataInputStream in = open(source);
        try {
            in.skipNBytes(Long.BYTES);
            StoreLimits limits = new StoreLimits(in.readLong(), in.readLong());
            readAdvertisements(in);
            int leases = in.readInt();
            for (int i = 0; i < leases; i++) {
                readLease(in);
            }
            long oldest = in.readLong();
            in.skipNBytes(1);
            int keys = in.readInt();
            for (int i = keys; i > 0; i--) {
                readEntry(in);
            }
            // Skip the events of the oldest revision, because the key count read above already reflects them.
            readGrowth(in);
            int later = in.readInt();
            for (int i = 0; i < later; i++) {
                keys += readGrowth(in);
            }
            return "revision " + (oldest + later) + ", keys " + keys + ", leases " + leases + ", limit "
                    + limits.liveBytes() + " bytes";
        } catch (IllegalArgumentException e) {
            throw damaged(e);
        }
    }

    /** Reads the events of one revision, and returns the net number of keys that they add. */
    private static int readGrowth(DataInputStream in) throws IOException {
        int growth = 0;
        for (int i = in.readInt(); i > 0; i--) {
            long version = readEntry(in).version();
            growth += version == 0 ? -1 : version == 1 ? 1 : 0;
        }
        return growth;
    }

    private static DataInputStream open(InputStream source) throws IOException {
        DataInputStream in = new DataInputStream(new BufferedInputStream(source, BUFFER_BYTES));
        if (in.readInt() != MAGIC) {
            throw new IOException(
                    "this is not a snapshot of a store; does the directory belong to another application?");
        }
        int version = in.readUnsignedByte();
        if (version != VERSION) {
            throw new IOException(
                    "the store's snapshot has version " + version + ", which is not known here; update this member");
        }
        return in;
    }

    public static StoreState read(InputStream source) throws IOException {
        DataInputStream in = open(source);
        try {
            long clusterId = in.readLong();
            StoreLimits limits = new StoreLimits(in.readLong(), in.readLong());
            Map<Long, String> advertisements = readAdvertisements(in);
            List<LeaseState> leases = new ArrayList<>();
            for (int i = in.readInt(); i > 0; i--) {
                leases.add(readLease(in));
            }
            return StoreState.of(clusterId, readHistory(in), leases, limits, advertisements);
        } catch (IllegalArgumentException e) {
            throw damaged(e);
        }
    }

    private static IOException damaged(IllegalArgumentException cause) {
        return new IOException("the store's snapshot is damaged: " + cause.getMessage(), cause);
    }

    private static Map<Long, String> readAdvertisements(DataInputStream in) throws IOException {
        Map<Long, String> advertisements = new TreeMap<>();
        for (int i = in.readInt(); i > 0; i--) {
            advertisements.put(in.readLong(), readBytes(in).toStringUtf8());
        }
        return advertisements;
    }

    private static LeaseState readLease(DataInputStream in) throws IOException {
        return new LeaseState(in.readLong(), in.readLong(), in.readLong(), in.readLong(), in.readBoolean());
    }

    private static RevisionHistory readHistory(DataInputStream in) throws IOException {
        long oldest = in.readLong();
        boolean compacted = in.readBoolean();
        if (oldest < 1 || oldest > Long.MAX_VALUE / 2) {
            throw new IllegalArgumentException("revision: " + oldest + " is out of range");
        }
        Keyspace keys = Keyspace.EMPTY;
        for (int i = in.readInt(); i > 0; i--) {
            keys = keys.after(new Event(readEntry(in), null));
        }
        List<Event> first = new ArrayList<>();
        for (int i = in.readInt(); i > 0; i--) {
            KeyValue entry = readEntry(in);
            // To save memory, let the event share its KeyValue object with the restored keys. This is impossible for a
            // deletion (version 0), because the key is no longer there.
            first.add(new Event(
                    entry.version() == 0 ? entry : Objects.requireNonNullElse(keys.get(entry.key()), entry), null));
        }
        RevisionHistory history = RevisionHistory.of(oldest, compacted, keys, first);
        for (int revisions = in.readInt(); revisions > 0; revisions--) {
            List<Event> events = new ArrayList<>();
            for (int i = in.readInt(); i > 0; i--) {
                Event event = eventOf(readEntry(in), keys);
                keys = keys.after(event);
                events.add(event);
            }
            history = history.append(keys, events);
        }
        return history;
    }

    /**
     * Creates the event for an entry that was read from a snapshot. The entry shares its key bytes with the key's
     * previous entry, so that a restored state takes no more heap than one built by applying the commands.
     */
    private static Event eventOf(KeyValue entry, Keyspace before) {
        KeyValue old = before.get(entry.key());
        if (old == null) {
            return new Event(entry, null);
        }
        return new Event(
                new KeyValue(
                        old.key(),
                        entry.value(),
                        entry.createRevision(),
                        entry.modRevision(),
                        entry.version(),
                        entry.lease()),
                old);
    }

    private static KeyValue readEntry(DataInputStream in) throws IOException {
        return new KeyValue(readBytes(in), readBytes(in), in.readLong(), in.readLong(), in.readLong(), in.readLong());
    }

    private static ByteString readBytes(DataInputStream in) throws IOException {
        int length = in.readInt();
        if (length < 0 || length > Wire.MAX_ENTRY_BYTES) {
            throw new IllegalArgumentException("length: " + length + " must be from 0 to " + Wire.MAX_ENTRY_BYTES);
        }
        byte[] bytes = new byte[length];
        in.readFully(bytes);
        return length == 0 ? ByteString.EMPTY : UnsafeByteOperations.unsafeWrap(bytes);
    }
}
