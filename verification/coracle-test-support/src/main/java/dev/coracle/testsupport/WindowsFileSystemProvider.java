package dev.coracle.testsupport;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.AccessMode;
import java.nio.file.CopyOption;
import java.nio.file.DirectoryStream;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.spi.FileSystemProvider;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * A file system provider that imitates Windows by refusing the operations that Windows refuses. It assumes that files
 * are opened with read, write and delete sharing, as Java's channels open them. Each exception cites the relevant page
 * of Microsoft's documentation. Files opened through {@code java.io} or by native code are not tracked.
 */
final class WindowsFileSystemProvider extends FileSystemProvider {
    private static final Pattern BAD_NAME =
            Pattern.compile("(?is).*[<>:\"\\\\|?*\\x00-\\x1f].*|.*[. ]|(CON|PRN|AUX|NUL|COM\\d|LPT\\d)(\\..*)?");

    private final FileSystemProvider real = FileSystems.getDefault().provider();
    private final WindowsFileSystem files;

    /** The path of each open file. Guarded by this, like {@link #pendingDeletions}. */
    private final Map<WindowsFileChannel, Path> handles = new HashMap<>();

    private final Set<Path> pendingDeletions = new HashSet<>();

    WindowsFileSystemProvider(WindowsFileSystem files) {
        this.files = files;
    }

    /** Checks that Windows would allow access to a path, and returns the underlying real path. */
    private synchronized Path checked(Path path) throws IOException {
        Path plain = WindowsFileSystem.unwrap(path).toAbsolutePath().normalize();
        refuseIf(
                BAD_NAME.matcher(String.valueOf(plain.getFileName())).matches(),
                plain,
                "Naming Files: the name is reserved");
        refuseIf(pendingDeletions.contains(plain), plain, "DeleteFile: it is marked for deletion");
        return plain;
    }

    private static void refuseIf(boolean refused, Path path, String rule) throws AccessDeniedException {
        if (refused) {
            throw new AccessDeniedException(path.toString(), null, rule);
        }
    }

    synchronized void requireUnlocked(WindowsFileChannel user, long position, long bytes) throws IOException {
        Path path = handles.get(user);
        for (Map.Entry<WindowsFileChannel, Path> other : handles.entrySet()) {
            refuseIf(
                    !other.getKey().equals(user)
                            && other.getValue().equals(path)
                            && other.getKey().hasLocked(position, bytes),
                    other.getValue(),
                    "LockFileEx: another handle has locked the range");
        }
    }

    synchronized void onClosed(WindowsFileChannel channel) throws IOException {
        Path path = handles.remove(channel);
        if (!handles.containsValue(path) && pendingDeletions.remove(path)) {
            real.delete(path);
        }
    }

    @Override
    public synchronized FileChannel newFileChannel(
            Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes) throws IOException {
        Path plain = checked(path);
        refuseIf(Files.isDirectory(plain), plain, "CreateFile: a directory needs a flag that Java does not pass");
        refuseIf(attributes.length > 0, plain, "there are no POSIX permissions");
        WindowsFileChannel channel = new WindowsFileChannel(this, real.newFileChannel(plain, options));
        handles.put(channel, plain);
        return channel;
    }

    @Override
    public synchronized void delete(Path path) throws IOException {
        Path plain = checked(path);
        if (handles.containsValue(plain)) {
            pendingDeletions.add(plain);
        } else {
            real.delete(plain);
        }
    }

    @Override
    public synchronized void move(Path source, Path target, CopyOption... options) throws IOException {
        Path from = checked(source);
        Path to = checked(target);
        refuseIf(Files.isDirectory(to), to, "FILE_RENAME_INFORMATION: the target is a directory");
        for (Path open : handles.values()) {
            refuseIf(
                    open.startsWith(from) && !open.equals(from),
                    from,
                    "FILE_RENAME_INFORMATION: it holds an open file");
            refuseIf(
                    Files.exists(to) && Files.exists(open) && real.isSameFile(open, to),
                    to,
                    "FILE_RENAME_INFORMATION: the target is open");
        }
        real.move(from, to, options);
        handles.replaceAll((channel, path) -> path.equals(from) ? to : path);
    }

    @Override
    public <A extends BasicFileAttributes> A readAttributes(Path path, Class<A> type, LinkOption... options)
            throws IOException {
        if (type != BasicFileAttributes.class) {
            throw new UnsupportedOperationException(type.getName());
        }
        A found = real.readAttributes(checked(path), type, options);
        return type.cast(Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {type},
                (proxy, method, arguments) ->
                        method.getName().equals("fileKey") ? null : method.invoke(found, arguments)));
    }

    @Override
    public DirectoryStream<Path> newDirectoryStream(Path directory, DirectoryStream.Filter<? super Path> filter)
            throws IOException {
        List<Path> children = new ArrayList<>();
        try (DirectoryStream<Path> all =
                real.newDirectoryStream(checked(directory), child -> filter.accept(files.wrap(child)))) {
            all.forEach(child -> children.add(directory.resolve(child.getFileName())));
        }
        return new DirectoryStream<>() {
            @Override
            public Iterator<Path> iterator() {
                return children.iterator();
            }

            @Override
            public void close() {}
        };
    }

    @Override
    public SeekableByteChannel newByteChannel(
            Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes) throws IOException {
        return newFileChannel(path, options, attributes);
    }

    @Override
    public void createDirectory(Path path, FileAttribute<?>... attributes) throws IOException {
        refuseIf(attributes.length > 0, path, "there are no POSIX permissions");
        real.createDirectory(checked(path));
    }

    @Override
    public void createLink(Path link, Path existing) throws IOException {
        real.createLink(checked(link), checked(existing));
    }

    @Override
    public void createSymbolicLink(Path link, Path target, FileAttribute<?>... attributes) throws IOException {
        real.createSymbolicLink(checked(link), WindowsFileSystem.unwrap(target));
    }

    @Override
    public Path readSymbolicLink(Path link) throws IOException {
        return files.wrap(real.readSymbolicLink(checked(link)));
    }

    @Override
    public void copy(Path source, Path target, CopyOption... options) throws IOException {
        real.copy(checked(source), checked(target), options);
    }

    @Override
    public boolean isSameFile(Path one, Path other) throws IOException {
        return real.isSameFile(checked(one), checked(other));
    }

    @Override
    public void checkAccess(Path path, AccessMode... modes) throws IOException {
        real.checkAccess(checked(path), modes);
    }

    @Override
    public <V extends FileAttributeView> V getFileAttributeView(Path path, Class<V> type, LinkOption... options) {
        return real.getFileAttributeView(WindowsFileSystem.unwrap(path), type, options);
    }

    @Override
    public String getScheme() {
        return "windows-rules";
    }

    @Override
    public boolean isHidden(Path path) {
        throw new UnsupportedOperationException();
    }

    @Override
    public FileStore getFileStore(Path path) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Map<String, Object> readAttributes(Path path, String attributes, LinkOption... options) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void setAttribute(Path path, String attribute, Object value, LinkOption... options) {
        throw new UnsupportedOperationException();
    }

    @Override
    public FileSystem newFileSystem(URI uri, Map<String, ?> settings) {
        throw new UnsupportedOperationException();
    }

    @Override
    public FileSystem getFileSystem(URI uri) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Path getPath(URI uri) {
        throw new UnsupportedOperationException();
    }
}
