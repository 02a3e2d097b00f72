package dev.coracle.wal.shared;

import dev.coracle.node.Disk;
import dev.coracle.node.LogStore;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryId;
import dev.coracle.wal.FileSnapshotStore;
import dev.coracle.wal.internal.tools.WalContents;
import dev.coracle.wal.internal.tools.WalLocation;
import dev.coracle.wal.internal.tools.WalVerify;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A read-only, point-in-time view of the log that all Raft groups on a host share. It performs the same validation as
 * opening the log, but takes no lock. If the host is running, it may delete files during the read, which makes them
 * look damaged. A caller should therefore retry before it reports damage.
 */
public final class ReadOnlySharedLog {
    private static final int PAGE_BYTES = 1 << 20;

    /**
     * The maximum number of attempts to read the log. An attempt can fail if a running host replaces the journal's
     * snapshot during the read.
     */
    private static final int ATTEMPTS = 3;

    private final Disk disk;
    private final HostDirectoryLayout layout;
    private final Map<Long, GroupLog> groups = new TreeMap<>();
    private final EntryFileStore files;
    private final GroupLogReader reader;
    private final List<String> notes = new ArrayList<>();

    private ReadOnlySharedLog(Disk disk, HostDirectoryLayout layout) {
        this.disk = disk;
        this.layout = layout;
        this.files = new EntryFileStore(disk, layout, SharedLogOptions.DEFAULTS.fileBytes());
        this.reader = new GroupLogReader(files, this::snapshots);
    }

    /** Checks whether a directory is a host's data directory, even if one of its subdirectories is missing. */
    public static boolean isIn(Disk disk, Path directory) throws IOException {
        HostDirectoryLayout layout = new HostDirectoryLayout(directory);
        if (!disk.exists(directory)
                || disk.attributes(disk.realPath(directory)).kind() != Disk.Attributes.Kind.DIRECTORY) {
            return false;
        }
        // A top-level "snap" directory identifies a standalone member. Check for it, because such a member's custom log
        // store could happen to use the same directory names as a host.
        boolean hasJournal = disk.exists(layout.journal()) && !disk.exists(directory.resolve("snap"));
        return disk.exists(layout.groups())
                ? hasJournal || disk.exists(layout.group(HostStorage.ROOT)) || disk.exists(layout.summaries())
                : hasJournal && disk.exists(layout.summaries());
    }

    /**
     * Reads a host's shared log, which consists of the journal and its latest snapshot.
     *
     * @throws StorageException if either is damaged or missing, so that the host would not start
     */
    public static ReadOnlySharedLog read(Disk disk, Path directory) throws StorageException {
        for (int attempt = 1; ; attempt++) {
            ReadOnlySharedLog contents = new ReadOnlySharedLog(disk, new HostDirectoryLayout(directory));
            try {
                contents.readJournal();
                return contents;
            } catch (StorageException e) {
                if (attempt == ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    private void readJournal() throws StorageException {
        WalVerify.Report report = WalVerify.verify(disk, layout.journal(), layout.summaries());
        List<String> lines = report.lines();
        lines.stream().filter(line -> line.startsWith("damaged snapshot")).forEach(notes::add);
        if (!report.usable()) {
            throw new StorageException("the journal of all groups cannot be used: "
                    + lines.get(lines.size() - 1).replaceFirst("^damaged: ", ""));
        }
        try (WalContents journal = WalContents.read(disk, locate(layout.directory()))) {
            notes.addAll(journal.notes());
            long covered = journal.snapshot().index();
            if (journal.damage().isPresent() || journal.firstIndex() > covered + 1) {
                throw new IOException(journal.damage().orElse("no summary covers its first entry"));
            }
            SnapshotStore summaries = FileSnapshotStore.forReading(disk, layout.summaries(), 0);
            JournalSnapshotCodec.load(summaries, 0, journal.snapshot(), groups);
            journal.entries(covered + 1, journal.lastIndex(), entry -> JournalRecordCodec.replay(entry, groups));
        } catch (IOException e) {
            throw new StorageException("the journal of all groups in " + layout.journal() + " cannot be used: " + e, e);
        }
        groups.values().removeIf(GroupLog::isDropped);
    }

    /** Returns the location of the journal within a host's data directory. */
    public static WalLocation locate(Path directory) {
        HostDirectoryLayout layout = new HostDirectoryLayout(directory);
        return new WalLocation(directory, layout.journal(), layout.summaries(), true);
    }

    /** Returns diagnostic messages, such as for a torn tail. */
    public List<String> notes() {
        return List.copyOf(notes);
    }

    /** Returns the keys of the replicas that have a log, in ascending order. */
    public List<Long> keys() {
        return List.copyOf(groups.keySet());
    }

    /**
     * Returns the log of the replica with the given key, or an empty log if the key is unknown.
     *
     * @throws GroupStorageException if an entry file or the snapshot that the replica needs is missing, or that
     *     snapshot is damaged
     */
    public ReadOnlyGroupLog log(long key) throws GroupStorageException {
        GroupLog group = groups.getOrDefault(key, new GroupLog(key, 0));
        files.reconcile(group, Disk.Mode.READ);
        LogStore.Recovered found = reader.recover(group, null);
        List<EntryId> terms = group.terms();
        long first = terms.get(0).index() + 1;
        return new ReadOnlyGroupLog(
                found.hardState(),
                found.snapshot(),
                layout.snapshots(key),
                first,
                found.lastIndex(),
                terms.get(terms.size() - 1).term(),
                group.files().size(),
                (from, to, sink) -> read(group, Math.max(from, first), Math.min(to, found.lastIndex()), sink));
    }

    /** Returns a description of each damaged snapshot of a replica, whether or not the replica needs that snapshot. */
    public List<String> damagedSnapshots(long key) throws StorageException {
        List<String> damage = new ArrayList<>();
        SnapshotStore snapshots = snapshots(key);
        for (EntryId id : snapshots.list(ReplicaLogView.GROUP)) {
            try {
                snapshots.open(ReplicaLogView.GROUP, id).close();
            } catch (StorageException | IOException e) {
                if (!(e.getCause() instanceof NoSuchFileException)) {
                    damage.add(String.valueOf(e.getMessage()));
                }
            }
        }
        return damage;
    }

    private SnapshotStore snapshots(long key) {
        return new ReplicaSnapshotStore(disk, layout.snapshots(key));
    }

    private void read(GroupLog group, long from, long to, WalContents.EntrySink sink)
            throws StorageException, IOException {
        for (long next = from; next <= to; ) {
            // This loop terminates: nothing compacts the log in this read-only view, so each read returns at least one
            // entry.
            for (Entry entry : reader.read(group, next, to + 1, PAGE_BYTES)) {
                sink.accept(entry);
                next++;
            }
        }
    }
}
