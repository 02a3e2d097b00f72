package dev.coracle.testkit.internal.check;

import dev.coracle.raft.EntryId;
import dev.coracle.raft.HardState;
import dev.coracle.sim.SimDisk;
import dev.coracle.testkit.internal.base.MemberFilePaths;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads one replica's log from the durable files of a host. Those files are the journal that all groups share, the
 * journal's latest snapshot (the "summary"), and the replica's own entry files. This is the testkit's independent
 * parser of the formats in docs/internals/shared-log.md. When a new summary appears, the reader discards its state and
 * starts from that summary, as a restarting host would.
 */
public final class SharedLogReader implements WalReader.Records {
    private static final int ENTRY = 1;
    private static final int STATE = 2;
    private static final int SNAPSHOT = 3;
    private static final int ABANDON = 4;
    private static final int DROP = 5;
    private static final int CONFIGURATION_LISTS = 4;

    private record Stored(long index, long term, boolean isChange, long hash) {}

    private record Chain(EntryId base, List<Stored> entries) {}

    private final SimDisk disk;
    private final long key;
    private final LogAfterPowerLoss.Listener listener;
    private final WalReader journal;
    private final LogAfterPowerLoss log;

    /**
     * The entries of the journal (the log that all groups on a host share), by index. Holds only those after the most
     * recently read snapshot of the journal.
     */
    private final TreeMap<Long, ByteBuffer> entries = new TreeMap<>();

    private long recordedSummary;
    private long readSummary;
    private long replayed;

    /**
     * A missing file of log entries, or null. The latest snapshot of the host's shared log lists the file, but it is
     * not on the disk. This is harmless if a later record deletes the replica, or commits a replica snapshot that
     * reaches index {@code missingUpTo}.
     */
    private @Nullable Path missing;

    private long missingUpTo;

    /**
     * A snapshot received from the leader, with the entries that follow it, or null. The snapshot and these entries
     * replace the log once a stored hard state has a commit index that reaches the snapshot.
     */
    private @Nullable Chain received;

    private SharedLogReader(SimDisk disk, long key, LogAfterPowerLoss.Listener listener) {
        this.disk = disk;
        this.key = key;
        this.listener = listener;
        this.journal = new WalReader(disk, MemberFilePaths.JOURNAL, this);
        this.log = new LogAfterPowerLoss(this::refresh, listener);
    }

    /**
     * Returns a view of the durable log of the replica that the host stores under the number {@code key}. If the
     * replica is deleted, the view keeps its last contents.
     */
    public static LogAfterPowerLoss open(SimDisk disk, long key, LogAfterPowerLoss.Listener listener) {
        return new SharedLogReader(disk, key, listener).log;
    }

    @Override
    public void onEntry(ProtobufFieldCursor entry) {
        long index = 0;
        while (entry.next()) {
            if (entry.number == 3) {
                index = entry.value;
            } else if (entry.number == 4) {
                entries.put(index, entry.message().remaining());
            }
        }
    }

    @Override
    public void onSnapshot(long index, long term) {
        recordedSummary = Math.max(recordedSummary, index);
    }

    private void refresh() {
        journal.refresh();
        if (recordedSummary > readSummary) {
            readSummary = recordedSummary;
            readNewestSummary();
        }
        for (ByteBuffer next = entries.get(replayed + 1); next != null; next = entries.get(replayed + 1)) {
            replay(next.duplicate());
            replayed++;
        }
        if (missing != null && missingUpTo > Math.min(log.snapshotIndex(), log.commit())) {
            listener.onMissing("the summary names entries up to " + missingUpTo + " in " + missing
                    + ", which a power cut would lose");
        }
        missing = null;
    }

    private void replay(ByteBuffer in) {
        in.get();
        while (in.hasRemaining()) {
            int type = in.get();
            boolean own = in.getLong() == key;
            if (type == ENTRY) {
                int start = in.position();
                skipEntry(in);
                if (own) {
                    append(entry(in.position(start)));
                }
            } else if (type == STATE) {
                HardState state = state(in);
                if (own) {
                    setState(state);
                }
            } else if (type == SNAPSHOT) {
                EntryId snapshot = snapshot(in);
                if (own) {
                    addSnapshot(snapshot);
                }
            } else if (type == ABANDON && own) {
                received = null;
            } else if (type == DROP && own) {
                missing = null;
            }
        }
    }

    private void append(Stored entry) {
        if (received != null && entry.index > received.base.index()) {
            received.entries.add(entry);
        } else {
            received = null;
            log.onEntry(entry.index, entry.term, entry.isChange, entry.hash);
        }
    }

    private void setState(HardState state) {
        Chain installed = received;
        if (installed != null && state.commit() >= installed.base.index()) {
            replaceBy(installed);
            log.onSnapshot(installed.base.index(), installed.base.term());
        }
        log.onState(state.term(), state.vote(), state.commit());
    }

    private void addSnapshot(EntryId snapshot) {
        if (log.holds(snapshot.index(), snapshot.term())) {
            received = null;
            log.onSnapshot(snapshot.index(), snapshot.term());
        } else {
            received = new Chain(snapshot, new ArrayList<>());
        }
    }

    private void replaceBy(Chain chain) {
        received = null;
        log.restartAt(chain.base.index(), chain.base.term());
        chain.entries.forEach(this::append);
    }

    // ---- reading the shared log's snapshot (the "summary")

    private void readNewestSummary() {
        String recorded = String.format(Locale.ROOT, "%016x-%016x.snap", 1, readSummary);
        List<String> names = disk.durableNames(MemberFilePaths.SUMMARIES);
        if (names.contains(recorded)) {
            readSummary(recorded);
            return;
        }
        listener.onMissing("the journal records the summary " + recorded + ", which a power cut would lose");
        if (replayed == 0) {
            // The journal's latest snapshot (the "summary") is unusable. A starting host would fall back to the
            // previous summary and replay the journal from there, so do the same.
            names.stream()
                    .filter(name -> name.endsWith(".snap") && name.compareTo(recorded) < 0)
                    .max(String::compareTo)
                    .ifPresent(this::readSummary);
        }
    }

    private void readSummary(String name) {
        replayed = Long.parseLong(name.substring(name.indexOf('-') + 1, name.indexOf('.')), 16);
        entries.headMap(replayed, true).clear();
        byte[] file = Objects.requireNonNull(
                disk.durableBytes(MemberFilePaths.SUMMARIES.resolve(name), 0, Integer.MAX_VALUE));
        ByteBuffer in =
                new ProtobufFieldCursor(file, 0, file.length).field(2).field(1).remaining();
        for (int left = frame(in).getInt(1); left > 0; left--) {
            ByteBuffer head = frame(in);
            boolean own = head.getLong() == key;
            HardState state = state(head);
            List<EntryId> snapshots = new ArrayList<>();
            for (int count = head.getInt(); count > 0; count--) {
                snapshots.add(snapshot(head));
            }
            Chain chain = chain(in, own);
            Chain pending = head.get() == 0 ? null : chain(in, own);
            if (own) {
                replaceBy(chain);
                snapshots.forEach(this::addSnapshot);
                setState(state);
                received = pending;
                return;
            }
        }
    }

    /**
     * Reads the description of one replica's log from a snapshot of the host's shared log. If {@code wanted} is false,
     * only advances {@code in} past the description.
     */
    private Chain chain(ByteBuffer in, boolean wanted) {
        ByteBuffer head = frame(in);
        List<EntryId> terms = new ArrayList<>();
        for (int count = head.getInt(); count > 0; count--) {
            terms.add(new EntryId(head.getLong(), head.getLong()));
        }
        long last = head.getLong();
        Chain chain = new Chain(terms.get(0), new ArrayList<>());
        long filed = chain.base.index();
        for (int files = head.getInt(); files > 0; files--) {
            long first = head.getLong();
            long length = 0;
            for (int spans = head.getInt(); spans > 0; spans--) {
                filed = head.getLong();
                length = head.getLong();
            }
            if (wanted) {
                readFile(first, filed, (int) length, terms, chain);
            }
        }
        for (long index = filed + 1; index <= last; index++) {
            ByteBuffer entry = frame(in);
            if (wanted) {
                chain.entries.add(entry(entry));
            }
        }
        return chain;
    }

    private void readFile(long first, long last, int length, List<EntryId> terms, Chain into) {
        Path path = MemberFilePaths.replica(key).resolve(String.format(Locale.ROOT, "%016x.entries", first));
        byte[] file = disk.durableBytes(path, 0, length);
        ByteBuffer in = file == null || file.length < length ? null : ByteBuffer.wrap(file, 1, length - 1);
        for (long index = first; index <= last; index++) {
            Stored entry = in == null ? null : filedEntry(in);
            if (entry == null) {
                in = null;
                missing = path;
                missingUpTo = last;
                entry = new Stored(index, termOf(index, terms), false, LogAfterPowerLoss.UNKNOWN_HASH);
            }
            if (index > into.base.index()) {
                into.entries.add(entry);
            }
        }
    }

    /** Reads the next log entry from the contents of an entry file. Returns null if that entry is damaged. */
    private @Nullable Stored filedEntry(ByteBuffer in) {
        int length = in.getInt();
        int expected = in.getInt();
        if (length <= 0 || length > in.remaining()) {
            return null;
        }
        CRC32C checksum = new CRC32C();
        checksum.update(ByteBuffer.allocate(Long.BYTES).putLong(0, key));
        checksum.update(in.slice(in.position(), length));
        return (int) checksum.getValue() == expected ? entry(in) : null;
    }

    private static long termOf(long index, List<EntryId> terms) {
        return terms.stream()
                .filter(start -> start.index() <= index)
                .mapToLong(EntryId::term)
                .max()
                .orElse(0);
    }

    // ---- decoding the fields of records

    private static ByteBuffer frame(ByteBuffer in) {
        int length = in.getInt();
        ByteBuffer frame = in.slice(in.position(), length);
        skip(in, length);
        return frame;
    }

    private static Stored entry(ByteBuffer in) {
        int start = in.position();
        skipEntry(in);
        ByteBuffer bytes = in.slice(start, in.position() - start);
        CRC32C checksum = new CRC32C();
        int dataAt = 2 * Long.BYTES + 1 + Integer.BYTES;
        int dataEnd = dataAt + Math.max(0, bytes.getInt(dataAt - Integer.BYTES));
        checksum.update(bytes.slice(0, dataEnd));
        // Hash only the timestamp at the start of the entry's context. The context may also have a "skipped" flag,
        // which differs between members.
        checksum.update(bytes.slice(dataEnd + Integer.BYTES, Math.min(Long.BYTES, Math.max(0, bytes.getInt(dataEnd)))));
        long term = bytes.getLong();
        return new Stored(bytes.getLong(), term, bytes.get() != 0, checksum.getValue());
    }

    /**
     * Skips one encoded entry: its term, index and type, then its data and context. The last two have a length prefix,
     * which is negative if the field is absent.
     */
    private static void skipEntry(ByteBuffer in) {
        skip(in, 2 * Long.BYTES + 1);
        skip(in, Math.max(0, in.getInt()));
        skip(in, Math.max(0, in.getInt()));
    }

    private static HardState state(ByteBuffer in) {
        return new HardState(in.getLong(), in.getLong(), in.getLong());
    }

    private static EntryId snapshot(ByteBuffer in) {
        long index = in.getLong();
        long term = in.getLong();
        for (int list = 0; list < CONFIGURATION_LISTS; list++) {
            skip(in, in.getInt() * Long.BYTES);
        }
        in.get();
        return new EntryId(term, index);
    }

    private static void skip(ByteBuffer in, int bytes) {
        in.position(in.position() + bytes);
    }
}
