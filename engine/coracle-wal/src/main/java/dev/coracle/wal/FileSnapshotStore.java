package dev.coracle.wal;

import static dev.coracle.wal.internal.SnapshotFiles.fileName;

import dev.coracle.codec.internal.EtcdCodec;
import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.Check;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.Snapshot;
import dev.coracle.raft.SnapshotMetadata;
import dev.coracle.wal.internal.SegmentDirectory;
import dev.coracle.wal.internal.SnapshotFileHeader;
import dev.coracle.wal.internal.SnapshotFileReader;
import dev.coracle.wal.internal.SnapshotFiles;
import dev.coracle.wal.internal.SnapshotFiles.DamagedSnapshotException;
import dev.coracle.wal.internal.StorageExceptionFactory;
import dev.coracle.wal.record.RunningChecksum;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A snapshot store that keeps snapshots of any size in etcd's file format, in files named {@code term-index.snap}. Each
 * file is written under a temporary name, synced and renamed, and then the directory is synced.
 *
 * <p>A file consists of a checksum and the encoded snapshot. Snapshots of up to {@value #SMALL_BYTES} bytes are
 * byte-for-byte identical to etcd's. Larger snapshots are streamed to disk, and use a fixed-size header that is filled
 * in at the end. etcd can read both forms.
 *
 * <p>The store has no lock of its own, and relies on the lock of the write-ahead log that it belongs to.
 * {@link WalLogStore#open} deletes leftover temporary snapshot files once it holds that lock.
 */
public final class FileSnapshotStore implements SnapshotStore {
    static final int SMALL_BYTES = 64 << 10;

    private static final Logger LOG = LoggerFactory.getLogger(FileSnapshotStore.class);

    /** The number of bytes after which a growing snapshot file is synced, so that the final sync stays short. */
    private static final long SYNC_BYTES = 32 << 20;

    private static final int HEX = 16;
    private static final Pattern NAME = Pattern.compile("([0-9a-f]{16})-([0-9a-f]{16})\\.snap");
    private static final Comparator<EntryId> NEWEST_FIRST = Comparator.comparingLong(EntryId::term)
            .thenComparingLong(EntryId::index)
            .reversed();

    private final Disk disk;
    private final Path directory;
    private final long group;
    private final AtomicLong temporaries = new AtomicLong();

    /** The snapshot that is verified only when its data is needed, or null. */
    private final @Nullable SnapshotMetadata trusted;

    private FileSnapshotStore(Disk disk, Path directory, long group, @Nullable SnapshotMetadata trusted) {
        this.trusted = trusted;
        this.disk = disk;
        this.directory = directory;
        this.group = group;
    }

    /**
     * Opens a snapshot directory, and creates it if necessary.
     *
     * @param disk the file system
     * @param directory the snapshot directory
     * @param group the ID of the only group whose snapshots the store holds
     * @throws StorageException if the directory cannot be created
     */
    public static FileSnapshotStore open(Disk disk, Path directory, long group) throws StorageException {
        try {
            disk.createDurably(directory);
            return new FileSnapshotStore(disk, directory, group, null);
        } catch (IOException e) {
            throw StorageExceptionFactory.failed("create", directory, e);
        }
    }

    /**
     * Returns a store for reading snapshots only. Nothing is created, and the directory need not exist.
     *
     * @param disk the file system
     * @param directory the snapshot directory
     * @param group the ID of the only group whose snapshots the store holds
     */
    public static FileSnapshotStore forReading(Disk disk, Path directory, long group) {
        return new FileSnapshotStore(disk, directory, group, null);
    }

    /**
     * Returns a view of this store that does not read the given snapshot's file until its data or size is requested. A
     * node that does not restore its snapshot can open its log with this view, in order to start sooner.
     *
     * @param snapshot metadata that was read from the snapshot earlier
     */
    public FileSnapshotStore trusting(SnapshotMetadata snapshot) {
        return new FileSnapshotStore(disk, directory, group, snapshot);
    }

    @Override
    public Sink create(long ofGroup, SnapshotMetadata metadata) throws StorageException {
        requireGroup(ofGroup);
        Check.that(metadata.index() > 0, "a snapshot at index %d covers nothing", metadata.index());
        return new FileSink(metadata);
    }

    /**
     * {@inheritDoc}
     *
     * <p>This implementation reads and verifies the whole file before it returns, so that a state machine never
     * consumes damaged bytes. The checksum is verified again while the caller reads the data, in case the disk returns
     * different bytes the second time.
     */
    @Override
    public Source open(long ofGroup, EntryId id) throws StorageException {
        requireGroup(ofGroup);
        Path path = directory.resolve(fileName(id));
        try {
            DiskFile file = disk.open(path, Disk.Mode.READ);
            boolean done = false;
            try {
                SnapshotFileReader reader = new SnapshotFileReader(file);
                if (trusted != null && trusted.id().equals(id)) {
                    done = true;
                    return new FileSource(file, reader, trusted);
                }
                reader.verify();
                if (!reader.metadata().id().equals(id)) {
                    throw new SnapshotFileReader.DamagedException("its name says " + id + " and its metadata "
                            + reader.metadata().id());
                }
                done = true;
                return new FileSource(file, reader, reader.metadata());
            } finally {
                if (!done) {
                    file.close();
                }
            }
        } catch (NoSuchFileException e) {
            throw new StorageException(
                    "the snapshot " + path + " is missing; restore it, or let this node join again", e);
        } catch (SnapshotFileReader.DamagedException e) {
            throw new DamagedSnapshotException(path, e);
        } catch (IOException e) {
            throw StorageExceptionFactory.failed("read", path, e);
        }
    }

    @Override
    public synchronized List<EntryId> list(long ofGroup) throws StorageException {
        requireGroup(ofGroup);
        try {
            List<EntryId> ids = new ArrayList<>();
            for (String name : disk.list(directory)) {
                EntryId id = parse(name);
                if (id != null) {
                    ids.add(id);
                }
            }
            ids.sort(NEWEST_FIRST);
            return ids;
        } catch (IOException e) {
            throw StorageExceptionFactory.failed("list", directory, e);
        }
    }

    @Override
    public void purge(long ofGroup, EntryId newest, int keep) throws StorageException {
        Check.that(keep > 0, "%d snapshots would be kept", keep);
        List<EntryId> ids = list(ofGroup);
        ids.removeIf(id -> !newest.isAtLeast(id));
        if (ids.size() <= keep) {
            return;
        }
        try {
            for (EntryId id : ids.subList(keep, ids.size())) {
                disk.delete(directory.resolve(fileName(id)));
            }
            disk.syncDirectory(directory);
        } catch (IOException e) {
            throw StorageExceptionFactory.failed("purge", directory, e);
        }
    }

    @Override
    public synchronized void delete(long ofGroup, EntryId id) throws StorageException {
        requireGroup(ofGroup);
        Path path = directory.resolve(fileName(id));
        try {
            if (disk.exists(path)) {
                disk.delete(path);
                disk.syncDirectory(directory);
            }
        } catch (IOException e) {
            throw StorageExceptionFactory.failed("delete", path, e);
        }
    }

    /**
     * Renames a synced temporary file to its final name, and syncs the directory. If the sync fails, the rename is
     * undone, so that a failed snapshot does not remain in the store. A rename that replaced an existing snapshot is
     * not undone.
     */
    private synchronized void publish(Path temporary, Path path) throws IOException {
        boolean replaces = disk.exists(path);
        disk.rename(temporary, path);
        try {
            disk.syncDirectory(directory);
        } catch (IOException e) {
            if (!replaces) {
                disk.rename(path, temporary);
            }
            throw e;
        }
    }

    /** Returns the directory that contains the snapshot files. */
    public Path directory() {
        return directory;
    }

    SnapshotFiles files() {
        return new SnapshotFiles(disk, this, group);
    }

    /** Renames a damaged snapshot, so that it is not used again but remains available for inspection. */
    void setAside(EntryId damaged) throws IOException {
        Path path = directory.resolve(fileName(damaged));
        Path aside = directory.resolve(fileName(damaged) + WalLogStore.BROKEN_SUFFIX);
        disk.rename(path, aside);
        disk.syncDirectory(directory);
        LOG.warn("the damaged snapshot {} is kept as {}", path, aside);
    }

    /**
     * Deletes the temporary files that a crash left behind. The caller must hold the lock that protects the directory,
     * and must not have started writing. {@link WalLogStore#open} calls this automatically.
     */
    public void deleteTemporaries() throws StorageException {
        try {
            SegmentDirectory.deleteTemporaries(disk, directory);
        } catch (IOException e) {
            throw StorageExceptionFactory.failed("clean", directory, e);
        }
    }

    private void requireGroup(long ofGroup) {
        if (ofGroup != group) {
            throw new IllegalArgumentException(
                    "group " + ofGroup + " has no snapshots here: they are those of group " + group + " alone");
        }
    }

    private static @Nullable EntryId parse(String name) {
        Matcher matcher = NAME.matcher(name);
        return matcher.matches()
                ? new EntryId(
                        Long.parseUnsignedLong(matcher.group(1), HEX), Long.parseUnsignedLong(matcher.group(2), HEX))
                : null;
    }

    private static final class FileSource implements Source {
        private final DiskFile file;
        private final SnapshotFileReader reader;
        private final SnapshotMetadata metadata;

        FileSource(DiskFile file, SnapshotFileReader reader, SnapshotMetadata metadata) {
            this.metadata = metadata;
            this.file = file;
            this.reader = reader;
        }

        @Override
        public SnapshotMetadata metadata() {
            return metadata;
        }

        @Override
        public long size() {
            return verified().dataSize();
        }

        @Override
        public InputStream data() {
            return new BufferedInputStream(new DataStream(file, verified()), SMALL_BYTES);
        }

        private SnapshotFileReader verified() {
            try {
                reader.verify();
                return reader;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }

    /** Streams the data section of a snapshot file, and verifies its checksum at the end. */
    private static final class DataStream extends InputStream {
        private final DiskFile file;
        private final long end;
        private final int expected;
        private final RunningChecksum checksum = new RunningChecksum();
        private long position;

        DataStream(DiskFile file, SnapshotFileReader reader) {
            this.file = file;
            this.position = reader.dataOffset();
            this.end = position + reader.dataSize();
            this.expected = reader.dataChecksum();
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            if (position == end && length > 0) {
                if (checksum.value() != expected) {
                    throw new IOException("the snapshot was intact when it was opened, but its data has changed since");
                }
                return -1;
            }
            int count = (int) Math.min(length, end - position);
            int read = file.read(ByteBuffer.wrap(target, offset, count), position);
            if (read < count) {
                throw new IOException("the snapshot became shorter while it was being read");
            }
            checksum.update(target, offset, count);
            position += read;
            return read;
        }
    }

    private final class FileSink implements Sink {
        private final SnapshotMetadata metadata;
        private final Path path;
        private final Path temporary;
        private final RunningChecksum dataChecksum = new RunningChecksum();
        private final ByteBuffer buffer = ByteBuffer.allocate(SMALL_BYTES);
        private final OutputStream data = new SinkStream();

        /** The temporary file, which is opened when the data outgrows the buffer or the snapshot is committed. */
        private @Nullable DiskFile file;

        /** The number of data bytes written to the file so far. */
        private long written;

        private boolean ended;
        private boolean renamed;

        /**
         * The first write failure, or null. It is kept so that committing the snapshot fails even if the state machine
         * swallowed the exception, as a {@code PrintStream} does.
         */
        private @Nullable IOException failure;

        FileSink(SnapshotMetadata metadata) {
            this.metadata = metadata;
            this.path = directory.resolve(fileName(metadata.id()));
            this.temporary = directory.resolve(
                    fileName(metadata.id()) + "." + temporaries.incrementAndGet() + SegmentDirectory.TEMPORARY_SUFFIX);
        }

        @Override
        public OutputStream data() {
            return data;
        }

        @Override
        public void commit() throws IOException {
            Check.that(!ended, "the snapshot was committed or closed before");
            ended = true;
            if (failure != null) {
                throw new IOException("not all data could be written: " + failure.getMessage(), failure);
            }
            DiskFile target = openFile();
            byte[] small = written == 0 ? canonical() : null;
            if (small == null) {
                writeOut();
                SnapshotFileHeader head = new SnapshotFileHeader(metadata, dataChecksum.value(), written);
                target.write(ByteBuffer.wrap(head.bytes()), 0);
            } else {
                target.write(ByteBuffer.wrap(small), 0);
            }
            target.sync();
            target.close();
            publish(temporary, path);
            renamed = true;
        }

        @Override
        public void close() {
            ended = true;
            if (file == null || renamed) {
                return;
            }
            try {
                file.close();
                if (disk.exists(temporary)) {
                    disk.delete(temporary);
                }
            } catch (IOException e) {
                // The file will be deleted the next time that the log is opened.
                LOG.warn("cannot delete {}, which is no longer needed: {}", temporary, e.toString());
            }
        }

        /**
         * Returns the contents of the snapshot file exactly as etcd would write them. Returns null if the checksum
         * happens to be 0, because etcd would mistake such a file for an empty one.
         */
        private byte @Nullable [] canonical() {
            Bytes bytes = Bytes.of(Arrays.copyOf(buffer.array(), buffer.position()));
            return SnapshotFileHeader.canonical(EtcdCodec.INSTANCE.snapshots().encode(new Snapshot(metadata, bytes)));
        }

        private DiskFile openFile() throws IOException {
            if (file == null) {
                file = disk.open(temporary, Disk.Mode.CREATE_OR_TRUNCATE);
            }
            return file;
        }

        /** Writes the buffer to the file, after the space reserved for the header. */
        private void writeOut() throws IOException {
            int length = buffer.position();
            openFile().write(buffer.flip(), SnapshotFileHeader.size(metadata) + written);
            written += length;
            buffer.clear();
            if (written / SYNC_BYTES > (written - length) / SYNC_BYTES) {
                openFile().sync();
            }
        }

        private void tryToWriteOut() throws IOException {
            try {
                writeOut();
            } catch (IOException e) {
                failure = failure == null ? e : failure;
                throw e;
            }
        }

        private final class SinkStream extends OutputStream {
            @Override
            public void write(int value) throws IOException {
                write(new byte[] {(byte) value}, 0, 1);
            }

            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                if (ended) {
                    throw new IOException("the snapshot was committed or closed before");
                }
                dataChecksum.update(bytes, offset, length);
                int from = offset;
                int left = length;
                while (left > 0) {
                    if (!buffer.hasRemaining()) {
                        tryToWriteOut();
                    }
                    int count = Math.min(left, buffer.remaining());
                    buffer.put(bytes, from, count);
                    from += count;
                    left -= count;
                }
            }
        }
    }
}
