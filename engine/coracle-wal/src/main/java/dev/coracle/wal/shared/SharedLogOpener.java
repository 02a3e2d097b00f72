package dev.coracle.wal.shared;

import dev.coracle.node.Disk;
import dev.coracle.node.LogStore;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.node.storage.Directories;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.Entry;
import dev.coracle.raft.SnapshotMetadata;
import dev.coracle.wal.FileSnapshotStore;
import dev.coracle.wal.WalLogStore;
import dev.coracle.wal.WalOptions;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.LongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens the log that all Raft groups on a host share. It loads the journal's latest snapshot, replays the journal, and
 * truncates each group's entry files to their valid lengths.
 */
final class SharedLogOpener {
    private static final Logger LOG = LoggerFactory.getLogger(SharedLogOpener.class);

    /**
     * The default metadata in the headers of the journal's segment files. Opening a log checks its metadata, so a
     * standalone member's log cannot be opened as a shared log by mistake.
     */
    private static final String METADATA = "coracle shared log";

    private static final int PAGE_BYTES = 1 << 20;

    private final Disk disk;
    private final HostDirectoryLayout layout;
    private final Path walDirectory;
    private final Path summaryDirectory;
    private final Path groupsDirectory;
    private final SharedLogOptions options;
    private final long walGroup;
    private final Map<Long, GroupLog> groups = new ConcurrentHashMap<>();

    SharedLogOpener(Disk disk, Path directory, SharedLogOptions options) {
        this.disk = disk;
        this.layout = new HostDirectoryLayout(directory);
        this.walDirectory = layout.journal();
        this.summaryDirectory = layout.summaries();
        this.groupsDirectory = layout.groups();
        this.options = options;
        this.walGroup = options.journal().group();
    }

    SharedLogStore open(LongFunction<SnapshotStore> snapshots, Executor helpers) throws StorageException {
        requireJournal();
        WalOptions walOptions = options.journal();
        if (walOptions.metadata() == null) {
            walOptions = walOptions.withMetadata(Bytes.of(METADATA.getBytes(StandardCharsets.UTF_8)));
        }
        FileSnapshotStore summaries = FileSnapshotStore.open(disk, summaryDirectory, walGroup);
        WalLogStore wal = WalLogStore.open(disk, walDirectory, summaries, walOptions);
        try {
            LogStore.Recovered found = wal.recover(walGroup);
            readSummary(summaries, found.snapshot());
            long weight = replay(wal, found.snapshot().index() + 1, found.lastIndex());
            EntryFileStore files = new EntryFileStore(disk, layout, options.fileBytes());
            tidy(files);
            SharedJournal journal = new SharedJournal(wal, walGroup, found.lastIndex(), weight);
            CommittedEntryArchiver filing = new CommittedEntryArchiver(files, groups, options, helpers);
            return new SharedLogStore(
                    wal,
                    journal,
                    groups,
                    new GroupLogReader(files, snapshots),
                    new JournalCompactor(wal.housekeeping(), journal, summaries, files, filing, options),
                    options);
        } catch (StorageException | RuntimeException | Error e) {
            try {
                wal.close();
            } catch (StorageException closing) {
                e.addSuppressed(closing);
            }
            throw e;
        }
    }

    /** Refuses to create a new journal if group data already exists, because all those groups would restart empty. */
    private void requireJournal() throws StorageException {
        try {
            boolean used = !Directories.contents(disk, groupsDirectory).isEmpty()
                    || !Directories.contents(disk, summaryDirectory).isEmpty()
                    || disk.exists(layout.syncMark());
            if (used && Directories.contents(disk, walDirectory).stream().noneMatch(name -> name.endsWith(".wal"))) {
                throw new IOException(
                        "it has no segments, but other files in " + layout.directory() + " show that it had");
            }
        } catch (IOException e) {
            throw unusable("the journal in " + walDirectory, e);
        }
    }

    private void readSummary(SnapshotStore summaries, SnapshotMetadata summary) throws StorageException {
        try {
            JournalSnapshotCodec.load(summaries, walGroup, summary, groups);
        } catch (IOException e) {
            throw unusable("the summary at index " + summary.index() + " in " + summaryDirectory, e);
        }
    }

    /**
     * Replays the entries of the shared journal into the individual groups' logs. Returns the
     * {@linkplain SharedJournal#weight estimated heap size} of the replayed records.
     */
    private long replay(WalLogStore wal, long first, long last) throws StorageException {
        long weight = 0;
        long next = first;
        try {
            while (next <= last) {
                List<Entry> page = wal.read(walGroup, next, last + 1, PAGE_BYTES);
                FieldReader.expect(!page.isEmpty(), "this entry to exist");
                for (Entry entry : page) {
                    weight += entry.payloadSize()
                            + (long) JournalRecordCodec.replay(entry, groups) * JournalRecordCodec.HEAP_BYTES;
                    next++;
                }
            }
        } catch (IOException e) {
            throw unusable("entry " + next + " of the journal in " + walDirectory, e);
        }
        return weight;
    }

    /**
     * Deletes the files that an interrupted compaction left behind. The files of a group that has failed are left
     * untouched.
     */
    private void tidy(EntryFileStore files) throws StorageException {
        try {
            // Create the directories durably even if they exist. An earlier start may have created one and then failed
            // before it synced the parent directory.
            disk.createDurably(layout.directory());
            disk.createDurably(groupsDirectory);
        } catch (IOException e) {
            throw unusable("the directory " + groupsDirectory, e);
        }
        for (GroupLog group : new TreeMap<>(groups).values()) {
            try {
                files.reconcile(group, Disk.Mode.WRITE);
                group.markDurable();
                JournalCompactor.deleteUnused(files, group);
            } catch (GroupStorageException e) {
                LOG.error("{}", e.getMessage());
                group.setFailure(e);
            }
        }
    }

    private static StorageException unusable(String what, IOException cause) {
        return new StorageException(
                "cannot use " + what + " (" + cause + "). Start the version that wrote it, repair the disk or restore"
                        + " the files; otherwise replace this host under a new id",
                cause);
    }
}
