package dev.coracle.internal.command;

import dev.coracle.SessionId;
import dev.coracle.internal.state.ClientSessionTable;
import dev.coracle.internal.state.EntryEnvelope;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Assigns the sequence numbers of one client session, and limits its pending commands to a window of
 * {@link ClientSessionTable#WINDOW} numbers. Thread-safe.
 */
public final class SessionSequenceWindow {
    private final SessionId id;

    /** The sequence numbers of the commands that await a response. */
    private final TreeSet<Long> pending = new TreeSet<>();

    private long nextSequence;

    /**
     * For a resumed session, an exclusive upper bound on the sequence numbers that the previous client used. The bound
     * is unknown until a command succeeds. A success reveals it, because the cluster answers a command only if its
     * sequence number is within the window size of the highest number used.
     */
    private long firstUnused;

    private SessionSequenceWindow(SessionId id, long nextSequence, long firstUnused) {
        this.id = id;
        this.nextSequence = nextSequence;
        this.firstUnused = firstUnused;
    }

    public static SessionSequenceWindow opened(SessionId id) {
        return new SessionSequenceWindow(id, 1, 1);
    }

    /** Resumes a session. Its previous user may already have used {@code nextSequence} and higher numbers. */
    public static SessionSequenceWindow resumed(SessionId id, long nextSequence) {
        if (nextSequence <= 0) {
            throw new IllegalArgumentException("nextSequence: " + nextSequence + " must be greater than 0");
        }
        return new SessionSequenceWindow(id, nextSequence, Long.MAX_VALUE);
    }

    public SessionId id() {
        return id;
    }

    /**
     * Assigns the next sequence number to a command. Returns null if that number would be too far ahead of the oldest
     * pending command.
     */
    synchronized EntryEnvelope.@Nullable InSession acquire(byte[] command) {
        long lowest = pending.isEmpty() ? nextSequence : pending.first();
        if (nextSequence - lowest >= ClientSessionTable.WINDOW) {
            return null;
        }
        pending.add(nextSequence);
        return new EntryEnvelope.InSession(id, nextSequence++, lowest, command);
    }

    /** Removes a completed command's sequence number from the session's set of pending commands. */
    synchronized void release(long sequence, boolean applied) {
        pending.remove(sequence);
        if (applied) {
            firstUnused = Math.min(firstUnused, sequence + ClientSessionTable.WINDOW);
        }
    }

    /** Returns the sequence number of the next command. */
    public synchronized long next() {
        return nextSequence;
    }

    /** Returns whether another client may have used this sequence number before this client resumed the session. */
    synchronized boolean mayBeUsed(long sequence) {
        return sequence < firstUnused;
    }
}
