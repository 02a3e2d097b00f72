package dev.coracle.internal.requests.command;

import dev.coracle.SessionId;
import dev.coracle.internal.state.machine.ClientSessionTable;
import dev.coracle.internal.state.machine.EntryEnvelope;
import org.jspecify.annotations.Nullable;

/**
 * Assigns the sequence numbers of one client session, and limits its pending commands to a window of
 * {@link ClientSessionTable#WINDOW} numbers. Thread-safe.
 */
public final class SessionSequenceWindow {
    private final SessionId id;

    /** Whether each command from {@link #lowest} on awaits a response, by sequence number modulo the length. */
    private final boolean[] pending = new boolean[ClientSessionTable.WINDOW];

    /** The sequence number of the oldest pending command, or {@link #nextSequence} if there is none. */
    private long lowest;

    private long nextSequence;

    /**
     * For a resumed session, an exclusive upper bound on the sequence numbers that the previous client used. The bound
     * is unknown until a command succeeds. A success reveals it, because the cluster answers a command only if its
     * sequence number is within the window size of the highest number used.
     */
    private long firstUnused;

    private SessionSequenceWindow(SessionId id, long nextSequence, long firstUnused) {
        this.id = id;
        this.lowest = nextSequence;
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
        if (nextSequence - lowest >= ClientSessionTable.WINDOW) {
            return null;
        }
        pending[Math.floorMod(nextSequence, pending.length)] = true;
        return new EntryEnvelope.InSession(id, nextSequence++, lowest, command);
    }

    /** Removes a completed command's sequence number from the session's set of pending commands. */
    synchronized void release(long sequence, boolean applied) {
        if (sequence >= lowest) {
            pending[Math.floorMod(sequence, pending.length)] = false;
        }
        while (lowest != nextSequence && !pending[Math.floorMod(lowest, pending.length)]) {
            lowest++;
        }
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
