package dev.coracle.sim;

import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import dev.coracle.raft.RandomSource;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory disk that can lose unsynced changes in a {@link #crash}, like a real disk behind a page cache.
 *
 * <ul>
 *   <li>After a crash, each 512-byte sector of a file has its content from the last sync or from any later write. The
 *       same holds for the file's size.
 *   <li>Any subset of the directory changes (creations, renames and deletions) since the directory's last sync may
 *       survive. Most file systems preserve their order, but none guarantees it.
 *   <li>A failed sync discards the changes that it should have written, and the next sync succeeds without them.
 *   <li>Extending a file with {@link DiskFile#truncate} creates a hole, which takes no space until it is written.
 * </ul>
 *
 * <p>Each {@link #process} holds its own file locks. The disk is deterministic: what survives a crash depends only on
 * the argument of {@code crash}.
 */
public final class SimDisk {
    /** The kinds of disk operation into which a fault can be injected. */
    public enum Operation {
        /**
         * The creation of one directory. A call of {@link Disk#createDirectories} counts as one such operation for each
         * directory that it creates.
         */
        CREATE_DIRECTORY,
        /** Opening or creating a file with {@link Disk#open}. */
        OPEN,
        /** Renaming a file or directory with {@link Disk#rename}. */
        RENAME,
        /** Deleting a file or directory with {@link Disk#delete}. */
        DELETE,
        /** Syncing a directory with {@link Disk#syncDirectory}. */
        SYNC_DIRECTORY,
        /** Reading from a file with {@link DiskFile#read}. */
        READ,
        /** Writing to a file with {@link DiskFile#write}. */
        WRITE,
        /** Syncing a file with {@link DiskFile#sync}. */
        SYNC,
        /** Changing a file's size with {@link DiskFile#truncate}. */
        TRUNCATE,
        /** {@link Disk#link}, reported with the path of the new link. */
        LINK
    }

    /** A hook that can make any disk operation fail. */
    @FunctionalInterface
    public interface Fault {
        /**
         * Called before each operation. If this method throws, the operation throws the same exception and has no
         * effect, except for the partial write of a {@link ShortWriteException}.
         */
        void before(Operation operation, Path path) throws IOException;
    }

    /** Makes a write fail after only some of its bytes were written. */
    public static final class ShortWriteException extends IOException {
        private static final long serialVersionUID = 1L;
        private final int bytes;

        /** Creates an exception that lets only the first {@code bytes} bytes of a write take effect. */
        public ShortWriteException(int bytes) {
            super("Input/output error after " + bytes + " bytes");
            this.bytes = bytes;
        }
    }

    /** Signals that the power is off and a {@link #crash} is imminent, so operations no longer have any effect. */
    public static final class PowerOffException extends IOException {
        private static final long serialVersionUID = 1L;

        /** Creates the exception that every operation throws while the power is off. */
        public PowerOffException() {
            super("the power is off");
        }
    }

    private static final int SECTOR_BYTES = 512;
    private static final int NO_HOLE = Integer.MAX_VALUE;
    private static final Fault NO_FAULT = (operation, path) -> {};

    private final Directory root;

    /** The unsynced changes, which a crash may lose, in the order in which they were made. */
    private final List<Unsynced> unsynced = new ArrayList<>();

    private Fault fault = NO_FAULT;
    /** A cache for {@link #names}, because the same paths are used repeatedly. */
    private final Map<Path, List<String>> namesOf = new HashMap<>();

    private long capacityBytes = Long.MAX_VALUE;
    private long usedBytes;
    private boolean hardLinks = true;
    /** The number of crashes and kills so far. */
    private int crashes;

    private int processes;
    private long durableChanges;

    /** A counter of modifications, used instead of a clock for modification times. */
    private long modifications;

    /** Creates an empty disk with unlimited capacity. */
    public SimDisk() {
        root = new Directory();
    }

    /**
     * Creates a copy of {@code original}, including its unsynced changes, as if all its processes had just been killed.
     */
    private SimDisk(SimDisk original) {
        IdentityHashMap<Node, Node> copies = new IdentityHashMap<>();
        root = (Directory) copy(original.root, copies);
        original.unsynced.forEach(item -> unsynced.add(item.copy(node -> copy(node, copies))));
        capacityBytes = original.capacityBytes;
        usedBytes = original.usedBytes;
        hardLinks = original.hardLinks;
        processes = original.processes;
        modifications = original.modifications;
    }

    /**
     * Returns a copy of this disk with the same synced and unsynced content, but without faults, locks or open files.
     */
    public synchronized SimDisk copy() {
        return new SimDisk(this);
    }

    private Node copy(Node node, IdentityHashMap<Node, Node> copies) {
        Node known = copies.get(node);
        if (known != null) {
            return known;
        }
        if (node instanceof FileNode file) {
            FileNode copy = new FileNode();
            copies.put(node, copy);
            copy.content.become(file.content);
            copy.durableContent.become(file.durableContent);
            copy.size = file.size;
            copy.holeStart = file.holeStart;
            copy.durableSize = file.durableSize;
            copy.links = file.links;
            copy.modified = file.modified;
            return copy;
        }
        Directory copy = new Directory();
        copies.put(node, copy);
        Directory directory = (Directory) node;
        copy.modified = directory.modified;
        directory.names.forEach((name, child) -> copy.names.put(name, copy(child, copies)));
        directory.durableNames.forEach((name, child) -> copy.durableNames.put(name, copy(child, copies)));
        return copy;
    }

    /** Returns a view of this disk for a new process, which has its own open files and locks. */
    public synchronized Disk process() {
        return new View(processes++);
    }

    /** Installs the hook that decides which operations fail from now on. */
    public synchronized void setFault(Fault newFault) {
        fault = newFault;
    }

    /** Removes the fault hook, so that operations no longer fail. */
    public synchronized void clearFault() {
        fault = NO_FAULT;
    }

    /** Returns a fault that fails only the {@code n}th operation of the given kind, counting from 1. */
    public static Fault failing(Operation failing, int n) {
        int[] count = {0};
        return (operation, path) -> {
            if (operation == failing && ++count[0] == n) {
                throw new IOException("Input/output error");
            }
        };
    }

    /** Returns a fault that fails the {@code n}th operation of any kind, counting from 1, and all later operations. */
    public static Fault dyingAt(int n) {
        int[] count = {0};
        return (operation, path) -> {
            if (++count[0] >= n) {
                throw new PowerOffException();
            }
        };
    }

    /** Sets whether {@link Disk#link} is supported. The default is true, and the setting survives crashes. */
    public synchronized void setHardLinks(boolean supported) {
        hardLinks = supported;
    }

    /** Limits the total size of all files. */
    public synchronized void setCapacity(long bytes) {
        capacityBytes = bytes;
    }

    /** Returns the total size of all files, excluding holes. */
    public synchronized long usedBytes() {
        return usedBytes;
    }

    /**
     * Simulates killing all processes while the machine keeps running. Open files and locks are released, and no data
     * is lost.
     */
    public synchronized void kill() {
        crashes++;
        root.kill();
    }

    /** Returns the number of unsynced changes, each of which a {@link #crash} may keep or lose independently. */
    public synchronized int unsynced() {
        return unsynced.size();
    }

    /**
     * Simulates a power cut and a reboot. Open files and locks are released, and a random subset of the unsynced
     * changes is lost.
     */
    public void crash(RandomSource random) {
        crashKeeping(change -> random.next(2) == 0);
    }

    /**
     * Simulates a {@link #crash} in which {@code survives} selects the {@link #unsynced} changes to keep. The changes
     * are numbered from 0, oldest first.
     */
    public synchronized void crashKeeping(IntPredicate survives) {
        crashes++;
        durableChanges++;
        fault = NO_FAULT;
        for (int i = 0; i < unsynced.size(); i++) {
            if (survives.test(i)) {
                unsynced.get(i).keep();
            }
        }
        unsynced.clear();
        root.restart();
        Set<FileNode> counted = Collections.newSetFromMap(new IdentityHashMap<>());
        usedBytes = 0;
        forEachFile(root, file -> {
            if (counted.add(file)) {
                file.links = 0;
                usedBytes += file.space();
            }
            file.links++;
        });
    }

    // ---- inspecting the durable state

    /** Returns a counter that increases whenever the disk's durable content may have changed. */
    public synchronized long durableChanges() {
        return durableChanges;
    }

    /** Returns the number of crashes and kills so far. */
    public synchronized int crashes() {
        return crashes;
    }

    /**
     * Returns the sorted names in a directory that would certainly survive a crash now. Returns an empty list if the
     * directory itself might not survive.
     */
    public synchronized List<String> durableNames(Path directory) {
        return durable(directory) instanceof Directory found ? List.copyOf(found.durableNames.keySet()) : List.of();
    }

    /**
     * Returns up to {@code most} bytes of a file's durable content, starting at the position {@code from}.
     *
     * @return the bytes, or null if the file itself might not survive a crash
     */
    public synchronized byte @Nullable [] durableBytes(Path file, int from, int most) {
        if (!(durable(file) instanceof FileNode found)) {
            return null;
        }
        byte[] bytes = new byte[Math.max(0, Math.min(most, found.durableSize - from))];
        found.durableContent.read(from, ByteBuffer.wrap(bytes));
        return bytes;
    }

    private @Nullable Node find(Path path) {
        Node at = root;
        for (String name : names(path)) {
            at = at instanceof Directory directory ? directory.names.get(name) : null;
            if (at == null) {
                return null;
            }
        }
        return at;
    }

    private @Nullable Node durable(Path path) {
        Node at = root;
        for (String name : names(path)) {
            at = at instanceof Directory directory ? directory.durableNames.get(name) : null;
            if (at == null) {
                return null;
            }
        }
        return at;
    }

    /**
     * Simulates bit rot by flipping one bit in a file's stored content.
     *
     * @return true if the file exists and is long enough
     */
    public synchronized boolean rot(Path file, int position, int bit) {
        if (!(durable(file) instanceof FileNode found) || position >= Math.min(found.durableSize, found.size)) {
            return false;
        }
        found.durableContent.flip(position, bit);
        found.content.flip(position, bit);
        durableChanges++;
        return true;
    }

    /**
     * Durably removes a directory and its contents, as an external program might. Processes that have files open there
     * can keep writing to them.
     */
    public synchronized void remove(Path directory) {
        Node node = find(directory);
        Path parent = directory.toAbsolutePath().getParent();
        if (node == null || parent == null || !(find(parent) instanceof Directory above)) {
            throw new IllegalArgumentException("directory: " + directory + " must be there, and below the root");
        }
        unsynced.removeIf(change -> change instanceof NameChange name && name.node() == node);
        above.names.values().remove(node);
        above.durableNames.values().remove(node);
        forEachFile(node, FileNode::unlink);
        durableChanges++;
    }

    /** Visits all files under a node. A file with several hard links is visited once per link. */
    private static void forEachFile(Node node, Consumer<FileNode> visitor) {
        if (node instanceof FileNode file) {
            visitor.accept(file);
        } else {
            ((Directory) node).names.values().forEach(child -> forEachFile(child, visitor));
        }
    }

    /** Splits a path into its name elements, starting from the root. */
    private List<String> names(Path path) {
        return namesOf.computeIfAbsent(path, absent -> {
            List<String> names = new ArrayList<>();
            path.toAbsolutePath().normalize().forEach(name -> names.add(name.toString()));
            return names;
        });
    }

    private void sync(Node node) {
        durableChanges++;
        for (Unsynced change : unsynced) {
            if (change.of() == node) {
                change.keep();
            }
        }
        forget(node);
    }

    private void forget(Node node) {
        unsynced.removeIf(change -> change.of() == node);
    }

    private sealed interface Node permits Directory, FileNode {
        /** Resets this file or directory to its durable state, as after a crash. */
        void restart();

        void kill();
    }

    /** A change of a file or directory that is not durable. */
    private sealed interface Unsynced {
        Node of();

        /** Makes this change durable. */
        void keep();

        Unsynced copy(UnaryOperator<Node> nodes);
    }

    private static final class Directory implements Node {
        private final TreeMap<String, Node> names = new TreeMap<>();
        private final TreeMap<String, Node> durableNames = new TreeMap<>();
        private long modified;

        @Override
        public void restart() {
            names.clear();
            names.putAll(durableNames);
            names.values().forEach(Node::restart);
        }

        @Override
        public void kill() {
            names.values().forEach(Node::kill);
        }
    }

    /** A directory change that adds a name, removes a name, or does both (a rename). */
    private record NameChange(
            Directory of,
            @Nullable String removed,
            @Nullable String added,
            Node node) implements Unsynced {
        void apply(Map<String, Node> names) {
            if (removed != null) {
                names.remove(removed, node);
            }
            if (added != null) {
                // Remove any other name of this file, because this simulation allows only one per directory. The file
                // may still have an old name if a crash lost an earlier rename.
                names.values().removeIf(node::equals);
                names.put(added, node);
            }
        }

        @Override
        public void keep() {
            apply(of.durableNames);
        }

        @Override
        public Unsynced copy(UnaryOperator<Node> nodes) {
            return new NameChange((Directory) nodes.apply(of), removed, added, nodes.apply(node));
        }
    }

    private record SizeChange(FileNode of, int size) implements Unsynced {
        @Override
        public void keep() {
            of.durableSize = size;
        }

        @Override
        public Unsynced copy(UnaryOperator<Node> nodes) {
            return new SizeChange((FileNode) nodes.apply(of), size);
        }
    }

    /** An unsynced write to one sector. {@code bytes} is the sector's new content, or null if it is all zeros. */
    private static final class SectorChange implements Unsynced {
        private final FileNode file;
        private final int sector;
        private final byte @Nullable [] bytes;

        SectorChange(FileNode file, int sector, byte @Nullable [] bytes) {
            this.file = file;
            this.sector = sector;
            this.bytes = bytes;
        }

        @Override
        public Node of() {
            return file;
        }

        @Override
        public void keep() {
            file.durableContent.set(sector, bytes);
        }

        @Override
        public Unsynced copy(UnaryOperator<Node> nodes) {
            return new SectorChange((FileNode) nodes.apply(file), sector, bytes);
        }
    }

    /**
     * The content of a file, as a sparse and unbounded array of sectors. All-zero sectors take no memory, because logs
     * preallocate their files with zeros. Sector arrays are never modified, so contents and unsynced changes can share
     * them.
     */
    private static final class Content {
        private static final byte[] ZEROS = new byte[SECTOR_BYTES];

        private byte[] @Nullable [] sectors = new byte[0][];

        void become(Content other) {
            sectors = other.sectors.clone();
        }

        byte @Nullable [] get(int sector) {
            return sector < sectors.length ? sectors[sector] : null;
        }

        void set(int sector, byte @Nullable [] bytes) {
            if (sector >= sectors.length) {
                if (bytes == null) {
                    return;
                }
                sectors = Arrays.copyOf(sectors, Math.max(sector + 1, sectors.length * 2));
            }
            sectors[sector] = bytes;
        }

        void read(int position, ByteBuffer target) {
            int at = position;
            while (target.hasRemaining()) {
                byte[] bytes = get(at / SECTOR_BYTES);
                int offset = at % SECTOR_BYTES;
                int length = Math.min(SECTOR_BYTES - offset, target.remaining());
                target.put(bytes == null ? ZEROS : bytes, offset, length);
                at += length;
            }
        }

        /** Writes a part of one sector. */
        void write(int position, ByteBuffer source, int length) {
            int sector = position / SECTOR_BYTES;
            byte[] before = get(sector);
            byte[] after = before == null ? new byte[SECTOR_BYTES] : before.clone();
            source.get(after, position % SECTOR_BYTES, length);
            set(sector, Arrays.equals(after, ZEROS) ? null : after);
        }

        void flip(int position, int bit) {
            byte[] before = get(position / SECTOR_BYTES);
            byte[] after = before == null ? new byte[SECTOR_BYTES] : before.clone();
            after[position % SECTOR_BYTES] ^= (byte) (1 << bit);
            set(position / SECTOR_BYTES, after);
        }

        /** Sets all bytes from {@code position} on to zero. */
        void cut(int position) {
            int sector = position / SECTOR_BYTES;
            int kept = position % SECTOR_BYTES;
            byte[] last = get(sector);
            if (last != null && kept > 0) {
                set(sector, Arrays.copyOf(Arrays.copyOf(last, kept), SECTOR_BYTES));
                sector++;
            }
            if (sector < sectors.length) {
                Arrays.fill(sectors, sector, sectors.length, null);
            }
        }
    }

    private final class FileNode implements Node {
        private final Content content = new Content();
        private final Content durableContent = new Content();
        private int size;
        private int durableSize;

        /** The offset from which the rest of the file is a hole that takes no space. A crash does not change it. */
        private int holeStart = NO_HOLE;

        private int links = 1;
        private long modified;
        private final TreeMap<Integer, Integer> openByProcess = new TreeMap<>();
        private int lockedBy = -1;

        void write(ByteBuffer source, long position) throws IOException {
            int end = Math.toIntExact(position + source.remaining());
            if (end - space() > Math.max(0, capacityBytes - usedBytes)) {
                throw new IOException("No space left on device");
            }
            resize(Math.max(end, size), Math.max(end, space()));
            int at = (int) position;
            while (at < end) {
                int length = Math.min(SECTOR_BYTES - at % SECTOR_BYTES, end - at);
                content.write(at, source, length);
                at += length;
            }
            touch((int) position, end);
        }

        void truncate(long newSize) {
            int old = size;
            resize(Math.toIntExact(newSize), (int) Math.min(newSize, space()));
            if (size < old) {
                content.cut(size);
                touch(size, old);
            }
        }

        /**
         * Handles a failed sync. No later sync will make this file's pending changes durable, unless they are written
         * again.
         */
        void loseChanges() {
            durableSize = size;
            forget(this);
        }

        @Override
        public void restart() {
            durableContent.cut(durableSize);
            size = durableSize;
            content.become(durableContent);
            kill();
        }

        /** Records that one hard link to this file was removed, and frees its space if that was the last. */
        void unlink() {
            if (--links == 0) {
                usedBytes -= space();
            }
        }

        @Override
        public void kill() {
            openByProcess.clear();
            lockedBy = -1;
        }

        int space() {
            return Math.min(size, holeStart);
        }

        private void resize(int newSize, int newSpace) {
            usedBytes += newSpace - space();
            holeStart = newSpace < newSize ? newSpace : NO_HOLE;
            if (newSize != size) {
                size = newSize;
                unsynced.add(new SizeChange(this, newSize));
            }
        }

        private void touch(int from, int to) {
            modified = ++modifications;
            for (int sector = from / SECTOR_BYTES; (long) sector * SECTOR_BYTES < to; sector++) {
                unsynced.add(new SectorChange(this, sector, content.get(sector)));
            }
        }
    }

    private final class View implements Disk {
        private final int id;

        View(int id) {
            this.id = id;
        }

        @Override
        public List<String> list(Path path) throws IOException {
            synchronized (SimDisk.this) {
                return List.copyOf(directory(path).names.keySet());
            }
        }

        @Override
        public boolean exists(Path path) {
            synchronized (SimDisk.this) {
                return find(path) != null;
            }
        }

        @Override
        public Attributes attributes(Path path) throws IOException {
            synchronized (SimDisk.this) {
                return find(path) instanceof FileNode file
                        ? new Attributes(Attributes.Kind.FILE, file.size, file, file.modified)
                        : new Attributes(Attributes.Kind.DIRECTORY, 0, null, directory(path).modified);
            }
        }

        @Override
        public void createDirectories(Path path) throws IOException {
            synchronized (SimDisk.this) {
                Directory at = root;
                for (String name : names(path)) {
                    if (!at.names.containsKey(name)) {
                        fault.before(Operation.CREATE_DIRECTORY, path);
                        change(new NameChange(at, null, name, new Directory()));
                    }
                    if (!(at.names.get(name) instanceof Directory next)) {
                        throw new FileAlreadyExistsException(path.toString());
                    }
                    at = next;
                }
            }
        }

        @Override
        public DiskFile open(Path path, Mode mode) throws IOException {
            synchronized (SimDisk.this) {
                fault.before(Operation.OPEN, path);
                Node node = find(path);
                if (node instanceof Directory) {
                    throw new IOException(path + " is a directory");
                }
                if (node == null && (mode == Mode.READ || mode == Mode.WRITE)) {
                    throw new NoSuchFileException(path.toString());
                }
                if (node != null && mode == Mode.CREATE_NEW) {
                    throw new FileAlreadyExistsException(path.toString());
                }
                FileNode file = node == null ? new FileNode() : (FileNode) node;
                if (file.lockedBy == id) {
                    throw new LockedException(path);
                }
                if (node == null) {
                    change(new NameChange(parent(path), null, name(path), file));
                } else if (mode == Mode.CREATE_OR_TRUNCATE) {
                    file.truncate(0);
                }
                file.openByProcess.merge(id, 1, Integer::sum);
                return new OpenFile(file, path, mode, id);
            }
        }

        @Override
        public void rename(Path from, Path to) throws IOException {
            synchronized (SimDisk.this) {
                fault.before(Operation.RENAME, from);
                Node node = find(from);
                Node replaced = find(to);
                if (node == null) {
                    throw new NoSuchFileException(from.toString());
                }
                if (parent(from) != parent(to)) {
                    throw new IOException("cannot rename " + from + " into another directory");
                }
                if (replaced instanceof Directory) {
                    throw new FileAlreadyExistsException(to.toString());
                }
                if (replaced instanceof FileNode file) {
                    file.unlink();
                }
                change(new NameChange(parent(from), name(from), name(to), node));
            }
        }

        /** Creates a hard link. This simulation allows a file at most one name in each directory. */
        @Override
        public void link(Path existing, Path name) throws IOException {
            synchronized (SimDisk.this) {
                fault.before(Operation.LINK, name);
                if (!hardLinks) {
                    throw new IOException(name + ": Operation not supported");
                }
                if (!(find(existing) instanceof FileNode file)) {
                    throw new NoSuchFileException(existing.toString());
                }
                if (find(name) != null || parent(name).names.containsValue(file)) {
                    throw new FileAlreadyExistsException(name.toString());
                }
                change(new NameChange(parent(name), null, name(name), file));
                file.links++;
            }
        }

        @Override
        public void delete(Path path) throws IOException {
            synchronized (SimDisk.this) {
                fault.before(Operation.DELETE, path);
                Node node = find(path);
                if (node == null) {
                    throw new NoSuchFileException(path.toString());
                }
                if (node instanceof Directory directory && !directory.names.isEmpty()) {
                    throw new DirectoryNotEmptyException(path.toString());
                }
                if (node instanceof FileNode file) {
                    file.unlink();
                }
                change(new NameChange(parent(path), name(path), null, node));
            }
        }

        @Override
        public void syncDirectory(Path path) throws IOException {
            synchronized (SimDisk.this) {
                fault.before(Operation.SYNC_DIRECTORY, path);
                SimDisk.this.sync(directory(path));
            }
        }

        @Override
        public long usableSpace(Path path) throws IOException {
            synchronized (SimDisk.this) {
                directory(path);
                return Math.max(0, capacityBytes - usedBytes);
            }
        }

        private void change(NameChange change) {
            change.apply(change.of().names);
            change.of().modified = ++modifications;
            unsynced.add(change);
        }

        private Directory directory(Path path) throws IOException {
            Node node = find(path);
            if (node == null) {
                throw new NoSuchFileException(path.toString());
            }
            if (node instanceof Directory directory) {
                return directory;
            }
            throw new NotDirectoryException(path.toString());
        }

        private Directory parent(Path path) throws IOException {
            Path parent = path.toAbsolutePath().getParent();
            return parent == null ? root : directory(parent);
        }

        private static String name(Path path) {
            return path.getFileName().toString();
        }
    }

    private final class OpenFile implements DiskFile {
        private final FileNode node;
        private final Path path;
        private final Disk.Mode mode;
        private final int process;
        private final int openedAfter = crashes;
        private boolean closed;

        OpenFile(FileNode node, Path path, Disk.Mode mode, int process) {
            this.node = node;
            this.path = path;
            this.mode = mode;
            this.process = process;
        }

        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            synchronized (SimDisk.this) {
                require(Operation.READ);
                int count = (int) Math.max(0, Math.min(target.remaining(), node.size - position));
                node.content.read((int) position, target.slice(target.position(), count));
                target.position(target.position() + count);
                return count;
            }
        }

        @Override
        public void write(ByteBuffer source, long position) throws IOException {
            synchronized (SimDisk.this) {
                try {
                    requireWritable(Operation.WRITE);
                } catch (ShortWriteException e) {
                    ByteBuffer written = source.slice(source.position(), Math.min(e.bytes, source.remaining()));
                    node.write(written, position);
                    throw e;
                }
                node.write(source, position);
            }
        }

        @Override
        public void sync() throws IOException {
            synchronized (SimDisk.this) {
                try {
                    require(Operation.SYNC);
                } catch (PowerOffException e) {
                    throw e;
                } catch (IOException e) {
                    node.loseChanges();
                    throw e;
                }
                SimDisk.this.sync(node);
            }
        }

        @Override
        public void truncate(long size) throws IOException {
            synchronized (SimDisk.this) {
                requireWritable(Operation.TRUNCATE);
                node.truncate(size);
            }
        }

        @Override
        public long size() throws IOException {
            synchronized (SimDisk.this) {
                requireOpen();
                return node.size;
            }
        }

        @Override
        public boolean isAt(Path at) {
            synchronized (SimDisk.this) {
                return find(at) == node;
            }
        }

        @Override
        public boolean tryLock() throws IOException {
            synchronized (SimDisk.this) {
                requireOpen();
                if (node.lockedBy >= 0 || node.openByProcess.getOrDefault(process, 0) > 1) {
                    return false;
                }
                node.lockedBy = process;
                return true;
            }
        }

        @Override
        public void close() {
            synchronized (SimDisk.this) {
                if (closed || openedAfter != crashes) {
                    return;
                }
                closed = true;
                node.openByProcess.merge(process, -1, Integer::sum);
                if (node.lockedBy == process) {
                    node.lockedBy = -1;
                }
            }
        }

        private void requireWritable(Operation operation) throws IOException {
            require(operation);
            if (mode == Disk.Mode.READ) {
                throw new IOException(path + " was opened to be read only");
            }
        }

        private void require(Operation operation) throws IOException {
            requireOpen();
            fault.before(operation, path);
        }

        private void requireOpen() throws IOException {
            if (closed) {
                throw new IOException(path + " was closed");
            }
            if (openedAfter != crashes) {
                throw new IOException(path + " was opened before the machine crashed");
            }
        }
    }
}
