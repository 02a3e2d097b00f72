package dev.coracle.node;

import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.TimeUnit;

/**
 * The real file system, accessed through {@link FileChannel}. New directories have the mode 0700, and new files 0600.
 *
 * <p>NB: when an interrupted thread uses a channel, the channel closes for all threads
 * ({@link ClosedByInterruptException}), and application code may leave a thread interrupted. Each operation therefore
 * clears the interrupt flag, and restores it afterwards. An interrupt during an operation still closes the file, so
 * threads that use this class must not be cancelled by interrupts.
 *
 * <p>On POSIX systems a file lock belongs to the process, and is released when <em>any</em> handle of the same inode is
 * closed. This class therefore refuses to open a locked file again, and to lock a file that is open twice. Both checks
 * compare inodes, so they work across different paths to one file.
 *
 * <p>Windows is supported for development. Java cannot sync a directory there, nor a file that is open only for reading, so a power
 * failure may lose data. A file's real path stands in for its inode.
 */
public final class FileDisk implements Disk {
    /**
     * The files that this process has opened through this class. The set is used to find other handles of a file,
     * because closing any handle releases the file's lock. Access is synchronized on the set.
     *
     * <p>A file in this set may already have been closed by an interrupt or by the garbage collector, and its inode
     * number may have been reused. Check that a file is still open before comparing inodes.
     */
    private static final Set<OpenFile> OPEN_FILES = Collections.newSetFromMap(new WeakHashMap<>());

    private static final String NO_FILE = ".coracle-no-such-file";

    /**
     * The offset at which file locks start on Windows. It lies beyond all data, because a Windows lock also blocks
     * readers of its range, such as {@code wal verify}.
     */
    private static final long WINDOWS_LOCK_START = 1L << 62;

    /** Creates a disk that accesses the default file system. */
    public FileDisk() {}

    @Override
    public List<String> list(Path directory) throws IOException {
        try (DirectoryStream<Path> children = Files.newDirectoryStream(directory)) {
            List<String> names = names(children);
            if (WindowsFileOperations.isWindows(directory)) {
                names.removeIf(WindowsFileOperations::isDeleted);
            }
            return names;
        }
    }

    /**
     * Returns the sorted names of a directory's entries. The JDK's unchecked exception for an I/O error during the
     * iteration is unwrapped.
     */
    static List<String> names(DirectoryStream<Path> children) throws IOException {
        List<String> names = new ArrayList<>();
        try {
            for (Path child : children) {
                names.add(child.getFileName().toString());
            }
        } catch (DirectoryIteratorException e) {
            throw e.getCause();
        }
        Collections.sort(names);
        return names;
    }

    @Override
    public boolean exists(Path path) throws IOException {
        try {
            Files.readAttributes(path, BasicFileAttributes.class);
            return true;
        } catch (NoSuchFileException e) {
            return false;
        }
    }

    @Override
    public Attributes attributes(Path path) throws IOException {
        BasicFileAttributes found = Files.readAttributes(path, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
        Attributes.Kind kind = found.isRegularFile()
                ? Attributes.Kind.FILE
                : found.isDirectory() ? Attributes.Kind.DIRECTORY : Attributes.Kind.OTHER;
        return new Attributes(
                kind, found.size(), found.fileKey(), found.lastModifiedTime().to(TimeUnit.NANOSECONDS));
    }

    @Override
    public Path realPath(Path path) throws IOException {
        try {
            return path.toRealPath();
        } catch (NoSuchFileException missing) {
            for (Path at = path.toAbsolutePath(); at != null && !exists(at); at = at.getParent()) {
                if (Files.isSymbolicLink(at)) {
                    throw new FileSystemException(
                            at.toString(),
                            null,
                            "it is a symbolic link to " + Files.readSymbolicLink(at)
                                    + ", which does not exist. Mount that volume, or correct the link");
                }
            }
            return path;
        }
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        // Resolve links first: older JDKs fail here if the path is a link to a directory (JDK-8294193).
        Files.createDirectories(realPath(directory), ownerOnly(directory, "rwx------"));
    }

    @Override
    public DiskFile open(Path path, Mode mode) throws IOException {
        synchronized (OPEN_FILES) {
            if (exists(path) && openFiles(inode(path)).stream().anyMatch(file -> file.locked)) {
                throw new LockedException(path);
            }
            FileChannel channel = FileChannel.open(path, options(mode), ownerOnly(path, "rw-------"));
            try {
                return new OpenFile(
                        channel, inode(path), WindowsFileOperations.isWindows(path) ? WINDOWS_LOCK_START : 0);
            } catch (IOException e) {
                channel.close();
                throw e;
            }
        }
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        if (WindowsFileOperations.isWindows(from)) {
            WindowsFileOperations.retry(() -> renameOnWindows(from, to));
        } else {
            Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
        }
    }

    private static void renameOnWindows(Path from, Path to) throws IOException {
        synchronized (OPEN_FILES) {
            List<OpenFile> moved = openFilesAt(from);
            List<OpenFile> replaced = openFilesAt(to);
            if (replaced.isEmpty()) {
                Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
            } else {
                WindowsFileOperations.replaceOpen(from, to);
            }
            replaced.forEach(OpenFile::forgetName);
            for (OpenFile file : moved) {
                file.inode = inode(to);
            }
        }
    }

    @Override
    public void link(Path existing, Path name) throws IOException {
        try {
            Files.createLink(name, existing);
        } catch (UnsupportedOperationException e) {
            Disk.super.link(existing, name);
        }
    }

    @Override
    public boolean isSameVolume(Path one, Path other) throws IOException {
        if (WindowsFileOperations.isWindows(one)) {
            return Objects.equals(one.toRealPath().getRoot(), other.toRealPath().getRoot());
        }
        try {
            // Device numbers cannot tell two mounts of one file system apart. So try to rename a file that does not
            // exist. If the mounts differ, Linux reports that error before it notices that the file is missing.
            rename(one.resolve(NO_FILE), other.resolve(NO_FILE));
        } catch (AtomicMoveNotSupportedException e) {
            return false;
        } catch (NoSuchFileException e) {
            // A NoSuchFileException does not prove that the directories are on the same mount, because the operating
            // system may check for a missing file first. So fall back to comparing device numbers.
        }
        return !one.getFileSystem().supportedFileAttributeViews().contains("unix")
                || Files.getAttribute(one, "unix:dev").equals(Files.getAttribute(other, "unix:dev"));
    }

    @Override
    public void delete(Path path) throws IOException {
        if (WindowsFileOperations.isWindows(path)) {
            WindowsFileOperations.retry(() -> deleteOnWindows(path));
        } else {
            Files.delete(path);
        }
    }

    private static void deleteOnWindows(Path path) throws IOException {
        synchronized (OPEN_FILES) {
            List<OpenFile> deleted = openFilesAt(path);
            WindowsFileOperations.delete(path);
            deleted.forEach(OpenFile::forgetName);
        }
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        if (WindowsFileOperations.isWindows(directory)) {
            // Java cannot open, and so cannot sync, a directory on Windows. Just check that the directory exists.
            attributes(directory);
            return;
        }
        boolean interrupted = Thread.interrupted();
        try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
            channel.force(true);
        } catch (FileSystemException | ClosedChannelException e) {
            throw e;
        } catch (IOException e) {
            // The message is only the system's error, such as "Invalid argument" if directories cannot be synced.
            throw new IOException("cannot sync the directory " + directory + ": " + e.getMessage(), e);
        } finally {
            restoreInterrupt(interrupted);
        }
    }

    @Override
    public long usableSpace(Path directory) throws IOException {
        // NB: Files.getFileStore is avoided. It reads the whole mount table on every call, and fails if the directory's
        // mount is not listed there.
        File file = directory.toFile();
        long usable = file.getUsableSpace();
        if (usable == 0 && file.getTotalSpace() == 0) {
            // Both sizes are 0, which does not mean a full disk. Either the size query failed, or the file system does
            // not report sizes.
            if (Files.notExists(directory)) {
                throw new NoSuchFileException(directory.toString());
            }
            return Long.MAX_VALUE;
        }
        return usable;
    }

    private static void restoreInterrupt(boolean interrupted) {
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private static Set<OpenOption> options(Mode mode) {
        Set<OpenOption> options = new LinkedHashSet<>(List.of(StandardOpenOption.READ));
        switch (mode) {
            case READ -> {}
            case WRITE -> options.add(StandardOpenOption.WRITE);
            case CREATE_NEW -> options.addAll(List.of(StandardOpenOption.WRITE, StandardOpenOption.CREATE_NEW));
            case CREATE_OR_TRUNCATE ->
                options.addAll(List.of(
                        StandardOpenOption.WRITE, StandardOpenOption.CREATE, StandardOpenOption.TRUNCATE_EXISTING));
        }
        return options;
    }

    private static FileAttribute<?>[] ownerOnly(Path path, String permissions) {
        return path.getFileSystem().supportedFileAttributeViews().contains("posix")
                ? new FileAttribute<?>[] {
                    PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions))
                }
                : new FileAttribute<?>[0];
    }

    /**
     * Returns an identity of the file that survives a rename, or its real path if the file system has no such identity.
     */
    private static Object inode(Path path) throws IOException {
        Object key = Files.readAttributes(path, BasicFileAttributes.class).fileKey();
        return key == null ? path.toRealPath() : key;
    }

    /** Returns the open handles of an inode. The caller must hold the lock of {@link #OPEN_FILES}. */
    private static List<OpenFile> openFiles(Object inode) {
        return OPEN_FILES.stream()
                .filter(file -> file.channel.isOpen() && file.inode.equals(inode))
                .toList();
    }

    private static List<OpenFile> openFilesAt(Path path) throws IOException {
        return Files.isRegularFile(path, LinkOption.NOFOLLOW_LINKS) ? openFiles(inode(path)) : List.of();
    }

    private static final class OpenFile implements DiskFile {
        private static final int MAX_HEAP_PIECE_BYTES = 128 << 10;

        private final FileChannel channel;
        private final long lockStart;

        /** The file's identity. It changes only on Windows, where the path is used instead of an inode. */
        private volatile Object inode;

        private boolean locked;

        /** Registers the open file. The caller must hold the lock of {@link #OPEN_FILES}. */
        OpenFile(FileChannel channel, Object inode, long lockStart) {
            this.lockStart = lockStart;
            this.channel = channel;
            this.inode = inode;
            OPEN_FILES.add(this);
        }

        private void forgetName() {
            inode = new Object();
        }

        /** Wraps the JDK's exception, which has no message, in one that explains why the file is closed. */
        private static IOException closed(ClosedByInterruptException cause) {
            return new IOException("the thread was interrupted while it used the file, which closes the file", cause);
        }

        /**
         * Returns the part of a buffer for one system call. The JDK copies a heap buffer to direct memory of the same
         * size, which the thread then keeps.
         */
        private static ByteBuffer piece(ByteBuffer buffer) {
            int length = buffer.isDirect() ? buffer.remaining() : Math.min(buffer.remaining(), MAX_HEAP_PIECE_BYTES);
            return buffer.slice(buffer.position(), length);
        }

        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            boolean interrupted = Thread.interrupted();
            try {
                int total = 0;
                while (target.hasRemaining()) {
                    int count = channel.read(piece(target), position + total);
                    if (count < 0) {
                        break;
                    }
                    target.position(target.position() + count);
                    total += count;
                }
                return total;
            } catch (ClosedByInterruptException e) {
                throw closed(e);
            } finally {
                restoreInterrupt(interrupted);
            }
        }

        @Override
        public void write(ByteBuffer source, long position) throws IOException {
            boolean interrupted = Thread.interrupted();
            try {
                long next = position;
                while (source.hasRemaining()) {
                    int count = channel.write(piece(source), next);
                    source.position(source.position() + count);
                    next += count;
                }
            } catch (ClosedByInterruptException e) {
                throw closed(e);
            } finally {
                restoreInterrupt(interrupted);
            }
        }

        @Override
        public void sync() throws IOException {
            boolean interrupted = Thread.interrupted();
            try {
                channel.force(false);
            } catch (ClosedByInterruptException e) {
                throw closed(e);
            } finally {
                restoreInterrupt(interrupted);
            }
        }

        @Override
        public void truncate(long size) throws IOException {
            if (size > size()) {
                // FileChannel.truncate cannot extend a file, so write a zero as the new last byte.
                write(ByteBuffer.allocate(1), size - 1);
                return;
            }
            boolean interrupted = Thread.interrupted();
            try {
                channel.truncate(size);
            } finally {
                restoreInterrupt(interrupted);
            }
        }

        @Override
        public long size() throws IOException {
            boolean interrupted = Thread.interrupted();
            try {
                return channel.size();
            } finally {
                restoreInterrupt(interrupted);
            }
        }

        @Override
        public boolean isAt(Path path) {
            try {
                return inode.equals(inode(path));
            } catch (NoSuchFileException e) {
                return false;
            } catch (IOException e) {
                return true;
            }
        }

        @Override
        public boolean tryLock() throws IOException {
            synchronized (OPEN_FILES) {
                if (locked || !openFiles(inode).equals(List.of(this))) {
                    return false;
                }
                try {
                    locked = channel.tryLock(lockStart, Long.MAX_VALUE - lockStart, false) != null;
                    return locked;
                } catch (OverlappingFileLockException e) {
                    // Other code in this process has locked the file without using this class.
                    return false;
                }
            }
        }

        @Override
        public void close() throws IOException {
            synchronized (OPEN_FILES) {
                OPEN_FILES.remove(this);
                channel.close();
            }
        }
    }
}
