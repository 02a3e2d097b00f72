package dev.coracle.node;

import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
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
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.TimeUnit;

/**
 * The real disk, through {@link FileChannel}. What it creates belongs to the owner alone: directories are 0700, files
 * 0600.
 *
 * <p>NB: a channel closes, for everyone, when an interrupted thread uses it ({@link ClosedByInterruptException}), and
 * foreign code may leave a thread interrupted. So an interrupt is put aside while a file is used, and given back. One
 * that comes in the middle still closes the file: threads that come here must not be cancelled by interrupts.
 *
 * <p>A file's lock belongs, on POSIX systems, to the process: it is gone as soon as <em>any</em> open file of the same
 * inode is closed. Therefore a locked file cannot be opened a second time in this process, and a file that is open
 * twice cannot be locked; both are noticed whatever names the file goes by.
 */
public final class FileDisk implements Disk {
    /**
     * The files that are open in this process. Guarded by itself. NB: an interrupt or the garbage collector may close a
     * file, too, and its inode can be that of another one then.
     */
    private static final Set<OpenFile> OPEN_FILES = Collections.newSetFromMap(new WeakHashMap<>());

    private static final String NO_FILE = ".coracle-no-such-file";

    /** A disk whose paths are those of the default file system. */
    public FileDisk() {}

    @Override
    public List<String> list(Path directory) throws IOException {
        try (DirectoryStream<Path> children = Files.newDirectoryStream(directory)) {
            return names(children);
        }
    }

    /** The sorted names of children. What fails while they are read is unchecked in the JDK, and an error like any other. */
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
        // Older JDKs refuse a link to a directory here (JDK-8294193).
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
                return new OpenFile(channel, inode(path));
            } catch (IOException e) {
                channel.close();
                throw e;
            }
        }
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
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
        try {
            // Two mounts of one file system have the same device. Linux compares mounts before it looks for the file.
            rename(one.resolve(NO_FILE), other.resolve(NO_FILE));
        } catch (AtomicMoveNotSupportedException e) {
            return false;
        } catch (NoSuchFileException e) {
            // Other systems look for the file first.
        }
        return !one.getFileSystem().supportedFileAttributeViews().contains("unix")
                || Files.getAttribute(one, "unix:dev").equals(Files.getAttribute(other, "unix:dev"));
    }

    @Override
    public void delete(Path path) throws IOException {
        Files.delete(path);
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        boolean interrupted = Thread.interrupted();
        try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
            channel.force(true);
        } finally {
            restoreInterrupt(interrupted);
        }
    }

    @Override
    public long usableSpace(Path directory) throws IOException {
        // NB: not Files.getFileStore, which reads the list of all mounts at each call and needs the directory's in it.
        File file = directory.toFile();
        long usable = file.getUsableSpace();
        if (usable == 0 && file.getTotalSpace() == 0) {
            // That is no full disk: the call failed, or the file system counts nothing.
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

    /** What stays the same when a file is renamed. */
    private static Object inode(Path path) throws IOException {
        Object key = Files.readAttributes(path, BasicFileAttributes.class).fileKey();
        return key == null ? path.toRealPath() : key;
    }

    /** The open files of an inode. To be called with {@link #OPEN_FILES} held. */
    private static List<OpenFile> openFiles(Object inode) {
        return OPEN_FILES.stream()
                .filter(file -> file.channel.isOpen() && file.inode.equals(inode))
                .toList();
    }

    private static final class OpenFile implements DiskFile {
        private final FileChannel channel;
        private final Object inode;
        private boolean locked;

        /** To be called with {@link #OPEN_FILES} held. */
        OpenFile(FileChannel channel, Object inode) {
            this.channel = channel;
            this.inode = inode;
            OPEN_FILES.add(this);
        }

        /** The exception has no message of its own. */
        private static IOException closed(ClosedByInterruptException cause) {
            return new IOException("the thread was interrupted while it used the file, which closes the file", cause);
        }

        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            boolean interrupted = Thread.interrupted();
            try {
                int total = 0;
                while (target.hasRemaining()) {
                    int count = channel.read(target, position + total);
                    if (count < 0) {
                        break;
                    }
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
                    next += channel.write(source, next);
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
                // The channel cannot extend a file, but a byte behind the end does.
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
                    locked = channel.tryLock() != null;
                    return locked;
                } catch (OverlappingFileLockException e) {
                    // Somebody else in this process locked it without us.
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
