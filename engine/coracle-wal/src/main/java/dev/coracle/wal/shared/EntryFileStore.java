package dev.coracle.wal.shared;

import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import dev.coracle.node.storage.Directories;
import dev.coracle.raft.Entry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/**
 * Reads and writes the files that hold each Raft group's committed entries, named {@code groups/KEY/FIRST.entries}
 * after the group's key and the file's first log index. A file starts with a version byte. Each entry follows as its
 * length, checksum and encoding. Files are kept open only during a call, to save file descriptors.
 */
final class EntryFileStore {
    /** The size of the length and checksum that precede each entry in a file. */
    static final int RECORD_HEAD_BYTES = 8;

    private static final int VERSION = 1;
    private static final int SPAN_BYTES = 64 << 10;
    private static final Pattern NAME = Pattern.compile("[0-9a-f]{16}\\.entries");

    private final Disk disk;
    private final HostDirectoryLayout layout;
    private final int fileBytes;
    private final int spanBytes;

    EntryFileStore(Disk disk, HostDirectoryLayout layout, int fileBytes) {
        this.disk = disk;
        this.layout = layout;
        this.fileBytes = fileBytes;
        this.spanBytes = Math.min(SPAN_BYTES, fileBytes / 2);
    }

    Path directoryOf(long key) {
        return layout.group(key);
    }

    Path pathOf(long key, long first) {
        return layout.entries(key, first);
    }

    /**
     * Throws an exception if the Raft group has entry files. Call this for a group that is unknown to the shared
     * journal. Entry files would then mean that the journal has lost the group, which must not restart with an empty
     * log.
     */
    void requireNone(long key) throws GroupStorageException {
        try {
            if (Directories.contents(disk, directoryOf(key)).stream().anyMatch(NAME.asMatchPredicate())) {
                throw new IOException("it holds entries, but the journal has no record of the group");
            }
        } catch (IOException e) {
            throw failed(key, "use", directoryOf(key), e);
        }
    }

    /**
     * Checks the free space on the volume of the {@code groups} directory, which may differ from the host directory's
     * volume.
     */
    boolean hasRoomFor(long bytes) throws IOException {
        return disk.usableSpace(disk.exists(layout.groups()) ? layout.groups() : layout.directory()) >= bytes;
    }

    /**
     * Durably appends entries to a Raft group's files, and returns the updated list of files.
     *
     * @param released the index up to which the group's log has been compacted; every file in {@code files} ends after
     *     it
     * @param entries consecutive entries that follow those in {@code files}
     */
    List<EntryFileMetadata> append(long key, List<EntryFileMetadata> files, long released, List<Entry> entries)
            throws GroupStorageException {
        List<EntryFileMetadata> result = new ArrayList<>(files);
        for (int done = 0; done < entries.size(); ) {
            long index = entries.get(done).index();
            List<EntryFileMetadata.Span> spans = new ArrayList<>();
            if (!result.isEmpty() && mayContinue(result.get(result.size() - 1), released)) {
                spans.addAll(result.remove(result.size() - 1).spans());
            }
            Path path = pathOf(key, spans.isEmpty() ? index : spans.get(0).first());
            try {
                if (spans.isEmpty() && result.isEmpty()) {
                    // Create and sync the directory only for the first file. If an earlier file exists, the directory
                    // is already durable.
                    disk.createDurably(directoryOf(key));
                }
                done += appendToFile(key, path, spans, entries.subList(done, entries.size()));
            } catch (IOException e) {
                throw failed(key, "write", path, e);
            }
            result.add(new EntryFileMetadata(spans));
        }
        return result;
    }

    /**
     * Checks whether more entries may be appended to a file. Returns false if the file is full, or if many of its
     * entries have been compacted. In the latter case, a new file is started so that this one can be deleted sooner.
     */
    private boolean mayContinue(EntryFileMetadata file, long released) {
        return file.length() < fileBytes && file.spanOf(released + 1).start() <= fileBytes / 32;
    }

    /**
     * Appends entries to a file until it is full, and returns the number of entries written. Adds the index range and
     * byte range of each chunk written to {@code spans}.
     */
    private int appendToFile(long key, Path path, List<EntryFileMetadata.Span> spans, List<Entry> entries)
            throws IOException {
        boolean isNew = spans.isEmpty();
        long position = isNew ? 0 : spans.get(spans.size() - 1).end();
        int count = 0;
        try (DiskFile file = disk.open(path, isNew ? Disk.Mode.CREATE_OR_TRUNCATE : Disk.Mode.WRITE)) {
            requireLength(file, position);
            // Make the buffer somewhat larger than the target block size (spanBytes). Entries are not split, so the
            // last entry of a block usually extends beyond that size.
            FieldWriter out = new FieldWriter(spanBytes + spanBytes / 8);
            while (count < entries.size() && position < fileBytes) {
                long first = entries.get(count).index();
                long start = position;
                if (!spans.isEmpty() && position - spans.get(spans.size() - 1).start() < spanBytes) {
                    EntryFileMetadata.Span partial = spans.remove(spans.size() - 1);
                    first = partial.first();
                    start = partial.start();
                }
                if (position == 0) {
                    out.int8(VERSION);
                }
                long limit = Math.min(start + spanBytes, fileBytes);
                do {
                    out.checkedEntry(entries.get(count++), checksumFor(key));
                } while (count < entries.size() && position + out.size() < limit);
                int written = out.size();
                out.moveTo(file, position);
                position += written;
                spans.add(
                        new EntryFileMetadata.Span(first, entries.get(count - 1).index(), start, position));
            }
            file.sync();
        }
        if (isNew) {
            disk.syncDirectory(directoryOf(key));
        }
        return count;
    }

    /** Reads and verifies all entries in one block of an entry file. */
    List<Entry> read(long key, EntryFileMetadata file, EntryFileMetadata.Span span) throws GroupStorageException {
        Path path = pathOf(key, file.first());
        try (DiskFile open = openToRead(key, path)) {
            requireLength(open, span.end());
            byte[] bytes = new byte[Math.toIntExact(span.end() - span.start())];
            open.read(ByteBuffer.wrap(bytes), span.start());
            return decode(key, span, bytes);
        } catch (IOException e) {
            throw failed(key, "read the bytes " + span.start() + " to " + span.end() + " of", path, e);
        }
    }

    /** Opens a file for reading. Only a missing file counts as damage; other failures are temporary. */
    private DiskFile openToRead(long key, Path path) throws NoSuchFileException, GroupStorageException {
        try {
            return disk.open(path, Disk.Mode.READ);
        } catch (NoSuchFileException e) {
            throw e;
        } catch (IOException e) {
            throw new GroupStorageException(key, path, e);
        }
    }

    static List<Entry> decode(long key, EntryFileMetadata.Span span, byte[] bytes) throws IOException {
        FieldReader in = new FieldReader(bytes);
        if (span.start() == 0) {
            in.version(VERSION);
        }
        List<Entry> entries = new ArrayList<>();
        for (long index = span.first(); index <= span.last(); index++) {
            int length = in.int32();
            int checksum = in.int32();
            byte[] record = in.raw(length);
            CRC32C actual = checksumFor(key);
            actual.update(record);
            FieldReader.expect(checksum == (int) actual.getValue(), "a matching checksum");
            Entry entry = new FieldReader(record).entry();
            FieldReader.expect(entry.index() == index, "consecutive indexes");
            entries.add(entry);
        }
        in.end();
        return entries;
    }

    /**
     * Checks that each of a group's files has at least the length that {@code group} records for it. In {@code WRITE}
     * mode, also truncates longer files. The truncation need not be synced, because data beyond the recorded length is
     * never read.
     */
    void reconcile(GroupLog group, Disk.Mode mode) throws GroupStorageException {
        for (EntryFileMetadata file : group.files()) {
            Path path = pathOf(group.key(), file.first());
            try (DiskFile open = disk.open(path, mode)) {
                requireLength(open, file.length());
                if (mode == Disk.Mode.WRITE && open.size() > file.length()) {
                    open.truncate(file.length());
                }
            } catch (IOException e) {
                if (!(e instanceof NoSuchFileException) || file.last() > group.coveredIndex()) {
                    throw failed(group.key(), "open", path, e);
                }
                // The file is missing, but a snapshot covers its entries, so treat them as compacted. This is normal:
                // the shared journal does not record compactions, so it may still list files that a compaction has
                // deleted.
                group.release(0, file.last());
            }
        }
    }

    /** Deletes a group's entry files, except those in {@code kept}. Files of other kinds stay. */
    void deleteExcept(long key, List<EntryFileMetadata> kept) throws IOException {
        if (!disk.exists(directoryOf(key))) {
            return;
        }
        Set<Path> paths = new HashSet<>();
        kept.forEach(file -> paths.add(pathOf(key, file.first())));
        for (String name : disk.list(directoryOf(key))) {
            Path path = directoryOf(key).resolve(name);
            if (NAME.matcher(name).matches() && !paths.contains(path)) {
                disk.delete(path);
            }
        }
    }

    /** Durably deletes the directory of a dropped group, with its snapshots and checkpoints. */
    void deleteGroup(long key) throws IOException {
        if (disk.exists(directoryOf(key))) {
            Directories.deleteContents(disk, directoryOf(key));
            disk.delete(directoryOf(key));
        }
        disk.syncDirectory(layout.groups());
    }

    private static void requireLength(DiskFile file, long length) throws IOException {
        if (file.size() < length) {
            throw new IOException("expected at least " + length + " bytes, found " + file.size());
        }
    }

    /**
     * Returns a checksum seeded with the group's key, so that another group's file is not mistaken for this group's.
     */
    private static CRC32C checksumFor(long key) {
        CRC32C checksum = new CRC32C();
        checksum.update(ByteBuffer.allocate(Long.BYTES).putLong(key).array());
        return checksum;
    }

    private static GroupStorageException failed(long key, String action, Path path, IOException cause) {
        return new GroupStorageException(key, "cannot " + action + " " + path + " (" + cause + ")", cause);
    }
}
