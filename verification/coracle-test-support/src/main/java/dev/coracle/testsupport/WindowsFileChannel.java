package dev.coracle.testsupport;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import org.jspecify.annotations.Nullable;

/** A file channel that enforces the locks held by other channels, because file locks are mandatory on Windows. */
final class WindowsFileChannel extends FileChannel {
    private final WindowsFileSystemProvider provider;
    private final FileChannel real;
    private volatile @Nullable FileLock lock;

    WindowsFileChannel(WindowsFileSystemProvider provider, FileChannel real) {
        this.provider = provider;
        this.real = real;
    }

    boolean hasLocked(long position, long bytes) {
        FileLock held = lock;
        return held != null && held.isValid() && held.overlaps(position, bytes);
    }

    private FileChannel at(long position, long bytes) throws IOException {
        provider.requireUnlocked(this, position, bytes);
        return real;
    }

    @Override
    public int read(ByteBuffer buffer) throws IOException {
        return at(position(), buffer.remaining()).read(buffer);
    }

    @Override
    public int read(ByteBuffer buffer, long position) throws IOException {
        return at(position, buffer.remaining()).read(buffer, position);
    }

    @Override
    public long read(ByteBuffer[] buffers, int offset, int length) {
        throw new UnsupportedOperationException();
    }

    @Override
    public int write(ByteBuffer buffer) throws IOException {
        return at(position(), buffer.remaining()).write(buffer);
    }

    @Override
    public int write(ByteBuffer buffer, long position) throws IOException {
        return at(position, buffer.remaining()).write(buffer, position);
    }

    @Override
    public long write(ByteBuffer[] buffers, int offset, int length) {
        throw new UnsupportedOperationException();
    }

    @Override
    public long transferTo(long position, long count, WritableByteChannel target) throws IOException {
        return at(position, count).transferTo(position, count, target);
    }

    @Override
    public long transferFrom(ReadableByteChannel source, long position, long count) throws IOException {
        return at(position, count).transferFrom(source, position, count);
    }

    @Override
    public long position() throws IOException {
        return real.position();
    }

    @Override
    public FileChannel position(long position) throws IOException {
        real.position(position);
        return this;
    }

    @Override
    public long size() throws IOException {
        return real.size();
    }

    @Override
    public FileChannel truncate(long size) throws IOException {
        real.truncate(size);
        return this;
    }

    @Override
    public void force(boolean metadata) throws IOException {
        real.force(metadata);
    }

    @Override
    public @Nullable FileLock tryLock(long position, long size, boolean shared) throws IOException {
        lock = real.tryLock(position, size, shared);
        return lock;
    }

    @Override
    public FileLock lock(long position, long size, boolean shared) {
        throw new UnsupportedOperationException();
    }

    @Override
    public MappedByteBuffer map(MapMode mode, long position, long size) {
        throw new UnsupportedOperationException();
    }

    @Override
    protected void implCloseChannel() throws IOException {
        real.close();
        provider.onClosed(this);
    }
}
