package dev.coracle.internal.command;

import dev.coracle.SessionId;
import dev.coracle.internal.state.Envelope;
import dev.coracle.internal.state.Sessions;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Assigns the sequence numbers of one client session, of which {@link Sessions#WINDOW} may be pending. Thread-safe. */
public final class SessionWindow {
    private final SessionId id;

    /** The numbers whose replies are pending. */
    private final TreeSet<Long> pending = new TreeSet<>();

    private long nextSequence;

    /**
     * No earlier user of the session has had this number or a higher one applied. The cluster answers only for numbers in the
     * session's window, so the first result shows where that window ends at the latest.
     */
    private long firstUnused;

    private SessionWindow(SessionId id, long nextSequence, long firstUnused) {
        this.id = id;
        this.nextSequence = nextSequence;
        this.firstUnused = firstUnused;
    }

    public static SessionWindow opened(SessionId id) {
        return new SessionWindow(id, 1, 1);
    }

    /** Continues a session whose earlier user may have proposed commands under the numbers that follow. */
    public static SessionWindow resumed(SessionId id, long nextSequence) {
        if (nextSequence <= 0) {
            throw new IllegalArgumentException("nextSequence: " + nextSequence + " must be greater than 0");
        }
        return new SessionWindow(id, nextSequence, Long.MAX_VALUE);
    }

    public SessionId id() {
        return id;
    }

    /** Numbers a command; null if the window is full. */
    synchronized Envelope.@Nullable InSession take(byte[] command) {
        long lowest = pending.isEmpty() ? nextSequence : pending.first();
        if (nextSequence - lowest >= Sessions.WINDOW) {
            return null;
        }
        pending.add(nextSequence);
        return new Envelope.InSession(id, nextSequence++, lowest, command);
    }

    /** Frees the number of a command that has ended. */
    synchronized void leave(long sequence, boolean applied) {
        pending.remove(sequence);
        if (applied) {
            firstUnused = Math.min(firstUnused, sequence + Sessions.WINDOW);
        }
    }

    /** The number that the next command gets. */
    public synchronized long next() {
        return nextSequence;
    }

    /** Tells whether an earlier user of the session may have proposed under a number. */
    synchronized boolean mayBeUsed(long sequence) {
        return sequence < firstUnused;
    }
}
