package dev.coracle;

import java.time.Duration;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A client of the cluster that proposes by number (thesis §6.3). Whatever is proposed here is tried until the deadline,
 * at whichever member leads, also when nobody knows whether an earlier try was successful; it is applied exactly once all
 * the same, and the result is that of the one application. Opened by {@link Raft#openSession}, and taken up again on any
 * member by {@link Raft#session}. Any thread may call.
 *
 * <p>Up to 256 commands may be under way at once; they are applied in whatever order they reach the log. If
 * you need an order, wait for the answer to each command.
 *
 * <p>The cluster keeps 4,096 sessions and 32 MiB of results. When there are more, the session that was not used for
 * longest expires: what is proposed in it fails with {@link RaftException.Kind#SESSION_EXPIRED} and is not applied. A
 * result of more than 64 KiB is not kept: if the first answer is lost, the command fails with {@link
 * RaftException.Kind#RESULT_GONE}, which says that it was applied.
 *
 * <pre>{@code
 * ClientSession<String, Long> session = raft.openSession().join();
 * long count = session.propose("once").join();
 * }</pre>
 *
 * @param <C> the commands
 * @param <R> the results
 */
public final class ClientSession<C, R extends @Nullable Object> implements Proposer<C, R> {
    /** Numbers commands. */
    interface Place {
        /** Gives a command its numbers; null if too many are under way. */
        Envelope.@Nullable InSession take(byte[] command);

        /** A command has ended: its answer is not waited for any more. */
        void leave(long sequence, boolean applied);

        /** The number that the next command gets. */
        long next();

        /** Tells whether an earlier user of the session may have proposed under a number. */
        boolean mayBeUsed(long sequence);
    }

    private final Requests<C, R> requests;
    private final SessionId id;
    private final Place place = new Numbers();

    /** The numbers whose answers are waited for. Guarded by itself, like what follows. */
    private final TreeSet<Long> waiting = new TreeSet<>();

    private long nextSequence;

    /**
     * No earlier user of the session has had this number or a higher one applied. The cluster answers only for numbers in the
     * session's window, so the first result shows where that window ends at the latest.
     */
    private long firstUnused;

    /** @param resumed whether somebody else may have proposed under the numbers that follow */
    ClientSession(Requests<C, R> requests, SessionId id, long nextSequence, boolean resumed) {
        this.requests = requests;
        this.id = id;
        this.nextSequence = nextSequence;
        this.firstUnused = resumed ? Long.MAX_VALUE : nextSequence;
    }

    /** The session's name, for {@link Raft#session}. */
    public SessionId id() {
        return id;
    }

    /**
     * The number that the next command gets. To continue after a crash, store this number with the command before you
     * propose it.
     */
    public long nextSequence() {
        synchronized (waiting) {
            return nextSequence;
        }
    }

    /**
     * Replicates a command, exactly once, within {@link RaftBuilder#requestTimeout}; gives what {@code apply} returned.
     *
     * @throws IllegalArgumentException if the codec refuses the command
     */
    @Override
    public CompletableFuture<R> propose(C command) {
        return propose(command, requests.timeout());
    }

    /**
     * Replicates a command, exactly once; gives what {@code apply} returned for it. If the deadline passes before it is
     * certain what became of it, the future fails with {@link RaftException.Certainty#UNKNOWN}: as long as no command
     * with a higher number was proposed since, it can be tried on under its own number by {@link Raft#session}.
     *
     * @param timeout how long it may take, greater than 0
     * @throws IllegalArgumentException if the codec refuses the command
     */
    @Override
    public CompletableFuture<R> propose(C command, Duration timeout) {
        return requests.propose(command, timeout, place);
    }

    /** Closes the session for good, so that its place is free; done when it is. Commands under way may fail. */
    public CompletableFuture<@Nullable Void> close() {
        return requests.close(id);
    }

    private final class Numbers implements Place {
        @Override
        public Envelope.@Nullable InSession take(byte[] command) {
            synchronized (waiting) {
                long lowest = waiting.isEmpty() ? nextSequence : waiting.first();
                if (nextSequence - lowest >= Sessions.WINDOW) {
                    return null;
                }
                waiting.add(nextSequence);
                return new Envelope.InSession(id, nextSequence++, lowest, command);
            }
        }

        @Override
        public void leave(long sequence, boolean applied) {
            synchronized (waiting) {
                waiting.remove(sequence);
                if (applied) {
                    firstUnused = Math.min(firstUnused, sequence + Sessions.WINDOW);
                }
            }
        }

        @Override
        public long next() {
            return nextSequence();
        }

        @Override
        public boolean mayBeUsed(long sequence) {
            synchronized (waiting) {
                return sequence < firstUnused;
            }
        }
    }
}
