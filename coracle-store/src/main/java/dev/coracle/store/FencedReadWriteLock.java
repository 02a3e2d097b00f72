package dev.coracle.store;

import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;

/**
 * A lock that any number of readers in the cluster have at a time, or one writer. They are served in the order of their arrival,
 * so a reader waits behind a writer that waits, and nobody starves.
 *
 * <p>A writer's token is greater than that of every earlier hold, and less than that of every later one. <b>The tokens of
 * concurrent readers do not fence each other</b>: a resource should refuse a read only if it has seen a writer's higher token.
 *
 * <p>Through the methods of {@link Lock}, both locks are reentrant. A thread that has the write lock gets the read lock at once,
 * with the same hold, which keeps all others out until the thread has unlocked both. A thread that has only the read lock would
 * wait for itself if it asked for the write lock, and gets an {@link IllegalMonitorStateException} instead. Holds from {@link
 * FencedLock#acquire} belong to no thread, and each queues by itself.
 */
public interface FencedReadWriteLock extends ReadWriteLock {
    /** The lock that readers share. */
    @Override
    FencedLock readLock();

    /** The lock that keeps readers and other writers out. */
    @Override
    FencedLock writeLock();
}
