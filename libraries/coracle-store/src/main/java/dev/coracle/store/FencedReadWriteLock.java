package dev.coracle.store;

import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;

/**
 * A distributed read-write lock with fencing tokens, which is held by either any number of readers or one writer.
 * Requests are served in FIFO order, so a new reader queues behind a waiting writer, and neither can starve.
 *
 * <p>A writer's token is greater than that of every earlier holder, and less than that of every later holder. <b>Do not
 * compare the tokens of readers with each other</b>, because several readers hold the lock at once. A resource should
 * reject a read only if it has seen a higher token from a writer.
 *
 * <p>Both locks are reentrant when used through the {@link Lock} methods. A thread that holds the write lock gets the
 * read lock immediately, and keeps exclusive access until it has unlocked both. A thread that holds only the read lock
 * cannot upgrade, and gets an {@link IllegalMonitorStateException} instead of a deadlock. {@link FencedLock#acquire} is
 * not tied to a thread and is not reentrant, so each call queues separately.
 */
public interface FencedReadWriteLock extends ReadWriteLock {
    /** Returns the shared lock for readers. */
    @Override
    FencedLock readLock();

    /** Returns the exclusive lock for writers. */
    @Override
    FencedLock writeLock();
}
