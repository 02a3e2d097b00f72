package dev.coracle.internal.state.machine;

import dev.coracle.SessionId;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.Checksums;
import dev.coracle.node.Failure;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedList;
import java.util.List;
import java.util.ListIterator;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The table of client sessions (Raft thesis §6.3), which holds each session's applied commands and their results. This
 * is replicated state, so it must depend only on the log, and every limit must be the same on all members. Accessed
 * only by the applier thread.
 *
 * <p>When a limit is exceeded, the sessions that were least recently used in the log expire.
 */
public final class ClientSessionTable {
    public static final int MAX_SESSIONS = 4_096;

    /** The maximum number of consecutive sequence numbers that one session's pending commands may span. */
    public static final int WINDOW = 256;

    /** The maximum size of a result that is cached. */
    public static final int MAX_RESULT_BYTES = 64 << 10;

    /**
     * The limit on the total size of all cached results, including {@link #OVERHEAD_BYTES} for each. The limit is high
     * enough that a single session can never exceed it.
     */
    public static final long MAX_BYTES = 32 << 20;

    /**
     * The number of bytes that each session and each cached result counts toward {@link #MAX_BYTES}, in addition to the
     * result's encoded size.
     */
    public static final int OVERHEAD_BYTES = 64;

    /**
     * The estimated heap usage per session that does not count toward the session table's size limit,
     * {@link #MAX_BYTES}.
     */
    private static final int UNCOUNTED_BYTES = 192;

    private static final int VERSION = 1;

    /** The value that is stored instead of a result's size if the result could not be encoded. */
    private static final int NO_BYTES = -1;

    /**
     * The value that is stored instead of a result's size if the state machine refused the command. Older versions read
     * it as {@link #NO_BYTES}.
     */
    private static final int REFUSED = -2;

    /**
     * The value that is stored instead of a result's size if the result was null. Older versions read it as
     * {@link #NO_BYTES}.
     */
    private static final int NULL = -3;

    /**
     * A marker that is stored instead of a result's size if encoding the result threw an {@code Error}, such as running
     * out of memory. The size is unknown, because other members may have encoded the result successfully. Older
     * versions read this value as {@link #NO_BYTES}.
     */
    private static final int UNKNOWN_SIZE = -4;

    /** The outcome of a command in a session. */
    public sealed interface Outcome {
        /**
         * The outcome of a command that has just been applied. It is also returned for a duplicate command if the
         * original result was null, because null has no encoded form to cache.
         */
        record Applied(@Nullable Object result) implements Outcome {}

        /** The command is a duplicate, and this is its cached, encoded result. */
        record Cached(byte[] result) implements Outcome {}

        /**
         * The outcome of a log entry whose command was refused instead of applied. {@code kind} and {@code text} give
         * the reason.
         */
        record Refused(Failure.Kind kind, String text) implements Outcome {}
    }

    /**
     * The cached outcome of an applied command.
     *
     * @param index the index of the command's entry
     * @param checksum the command's checksum, to detect a reused sequence number
     * @param size the size of the encoded result, or a negative size marker
     * @param result the encoded result, or null if it is too large or could not be encoded
     */
    private record Answer(long sequence, long index, int checksum, int size, byte @Nullable [] result) {
        int countedBytes() {
            return OVERHEAD_BYTES + (result == null ? 0 : result.length);
        }
    }

    private static final class Session {
        final SessionId id;

        /**
         * The cached outcomes by ascending sequence number. Unlike an array, a linked list shrinks when it is drained.
         */
        @SuppressWarnings("JdkObsolete")
        final List<Answer> answers = new LinkedList<>();

        /** The lowest sequence number for which the session's client still awaits a response. */
        long lowest = 1;

        int bytes = OVERHEAD_BYTES;

        Session(SessionId id) {
            this.id = id;
        }

        /** Returns an iterator that is positioned before the first outcome with this or a higher sequence number. */
        ListIterator<Answer> from(long sequence) {
            ListIterator<Answer> position = answers.listIterator(answers.size());
            while (position.hasPrevious()) {
                if (position.previous().sequence < sequence) {
                    position.next();
                    break;
                }
            }
            return position;
        }

        long unknownSizes() {
            return answers.stream()
                    .filter(answer -> answer.size == UNKNOWN_SIZE)
                    .count();
        }

        Session copy() {
            Session copy = new Session(id);
            copy.lowest = lowest;
            copy.bytes = bytes;
            copy.answers.addAll(answers);
            return copy;
        }
    }

    /** A point-in-time copy of the sessions. */
    public static final class Pinned {
        private final List<Session> sessions;

        private Pinned(List<Session> sessions) {
            this.sessions = sessions;
        }

        boolean isEmpty() {
            return sessions.isEmpty();
        }

        /** Writes the sessions incrementally, because a small heap cannot hold a copy of all results. */
        void write(DataOutputStream out) throws IOException {
            out.writeByte(VERSION);
            out.writeInt(sessions.size());
            for (Session session : sessions) {
                out.writeLong(session.id.index());
                out.writeLong(session.id.nonce());
                out.writeLong(session.lowest);
                out.writeInt(session.answers.size());
                for (Answer answer : session.answers) {
                    out.writeLong(answer.sequence);
                    out.writeLong(answer.index);
                    out.writeInt(answer.checksum);
                    out.writeInt(answer.size);
                    out.writeBoolean(answer.result != null);
                    if (answer.result != null) {
                        out.writeInt(answer.result.length);
                        out.write(answer.result);
                    }
                }
            }
        }
    }

    /** The sessions, keyed by the index of the entry that opened them, least recently used first. */
    private final LinkedHashMap<Long, Session> sessions = new LinkedHashMap<>(16, 0.75f, true);

    private long bytes;

    /**
     * The number of commands in all sessions whose result size is unknown, because encoding the result threw an
     * {@code Error}.
     */
    private long unknownSizes;

    int size() {
        return sessions.size();
    }

    /** Returns the total number of bytes counted against {@link #MAX_BYTES}. */
    long bytes() {
        return bytes;
    }

    /** Returns an estimate of the sessions' heap usage. */
    public long heapBytes() {
        return bytes + (long) sessions.size() * UNCOUNTED_BYTES;
    }

    /**
     * Returns the least recently used sessions, as many as are needed to free an estimated {@code heapBytes} of heap.
     * Returns all sessions if together they use less.
     */
    public List<SessionId> oldest(long heapBytes) {
        List<SessionId> found = new ArrayList<>();
        Iterator<Session> eldest = sessions.values().iterator();
        long left = heapBytes;
        while (left > 0 && eldest.hasNext()) {
            Session session = eldest.next();
            found.add(session.id);
            left -= session.bytes + UNCOUNTED_BYTES;
        }
        return found;
    }

    /**
     * Returns whether other members may have expired a session that is still open on this member. Sessions expire when
     * the cached results exceed a size limit. If this member failed to encode some results, it counts fewer bytes than
     * members that succeeded, so they may have reached the limit earlier.
     */
    boolean isExpiryUncertain() {
        return sessions.size() > 1 && bytes + unknownSizes * MAX_RESULT_BYTES > MAX_BYTES;
    }

    /** Opens a session and returns its ID. {@code index} is the index of the log entry that requested the session. */
    SessionId open(long index, long nonce) {
        Session session = new Session(new SessionId(index, nonce));
        sessions.put(index, session);
        bytes += session.bytes;
        expire();
        return session.id;
    }

    /** Closes a session if it exists. */
    void close(SessionId id) {
        Session session = sessions.get(id.index());
        if (session != null && session.id.equals(id)) {
            sessions.remove(id.index());
            release(session);
        }
    }

    private void release(Session session) {
        bytes -= session.bytes;
        unknownSizes -= session.unknownSizes();
    }

    /**
     * Looks up a command, and marks its session as recently used.
     *
     * @return null if the command is new and should be applied
     */
    @Nullable
    Outcome find(EntryEnvelope.InSession command) {
        Session session = sessions.get(command.session().index());
        if (session == null || !session.id.equals(command.session())) {
            return new Outcome.Refused(
                    Failure.Kind.SESSION_EXPIRED,
                    "session " + command.session() + " is not known: it was closed, or it expired when others were"
                            + " used and the limit of " + MAX_SESSIONS + " sessions, or of " + MAX_BYTES
                            + " bytes of cached results, was reached");
        }
        discardBelow(session, command.lowest());
        long sequence = command.sequence();
        if (sequence < session.lowest) {
            return new Outcome.Refused(
                    Failure.Kind.SESSION_IN_DOUBT,
                    "sequence: " + sequence + " is below " + session.lowest + ", the lowest that session " + session.id
                            + " still waits for; whether it was applied is not known any more");
        }
        ListIterator<Answer> later = session.from(sequence);
        Answer answer = later.hasNext() ? later.next() : null;
        if (answer != null && answer.sequence == sequence) {
            return duplicateOutcome(session, sequence, answer, command);
        }
        if (sequence - session.lowest >= WINDOW) {
            return new Outcome.Refused(
                    Failure.Kind.REFUSED_CONFIG,
                    "sequence: " + sequence + " is " + WINDOW + " or more above " + session.lowest
                            + ", the lowest that session " + session.id + " still waits for");
        }
        return null;
    }

    private static Outcome duplicateOutcome(
            Session session, long sequence, Answer answer, EntryEnvelope.InSession command) {
        if (answer.checksum != Checksums.of(command.payload())) {
            return new Outcome.Refused(
                    Failure.Kind.REFUSED_CONFIG,
                    "sequence: " + sequence + " of session " + session.id
                            + " was already used by another command, applied at " + answer.index);
        }
        if (answer.size == NULL) {
            return new Outcome.Applied(null);
        }
        if (answer.size == REFUSED) {
            return new Outcome.Refused(
                    Failure.Kind.COMMAND_REFUSED,
                    "the state machine refused the command, once, at " + answer.index + "; the reason is not kept");
        }
        if (answer.result == null) {
            return new Outcome.Refused(
                    Failure.Kind.RESULT_GONE,
                    "the command was applied, once, at " + answer.index + "; its result "
                            + (answer.size < 0
                                    ? "could not be encoded"
                                    : "of " + answer.size + " bytes is not kept; the limit is " + MAX_RESULT_BYTES));
        }
        return new Outcome.Cached(answer.result);
    }

    private void discardBelow(Session session, long lowest) {
        if (lowest <= session.lowest) {
            return;
        }
        session.lowest = lowest;
        while (!session.answers.isEmpty() && session.answers.get(0).sequence < lowest) {
            Answer answer = session.answers.remove(0);
            addBytes(session, -answer.countedBytes());
            unknownSizes -= answer.size == UNKNOWN_SIZE ? 1 : 0;
        }
    }

    /**
     * Records the result of a new command, one for which {@link #find} returned null.
     *
     * @param index the index of the command's entry
     * @param result the encoded result; null if it could not be encoded
     */
    void applied(EntryEnvelope.InSession command, long index, byte @Nullable [] result) {
        boolean kept = result != null && result.length <= MAX_RESULT_BYTES;
        cache(command, index, result == null ? NO_BYTES : result.length, kept ? result : null);
    }

    /** Caches a null result for a newly applied command, so that a retry of the command gets the same result. */
    void appliedWithNullResult(EntryEnvelope.InSession command, long index) {
        cache(command, index, NULL, null);
    }

    /** Records a new command whose result could not be encoded here, although other members may have succeeded. */
    void appliedWithUnknownSize(EntryEnvelope.InSession command, long index) {
        unknownSizes++;
        cache(command, index, UNKNOWN_SIZE, null);
    }

    /** Records that the state machine refused a new command. */
    void refused(EntryEnvelope.InSession command, long index) {
        cache(command, index, REFUSED, null);
    }

    private void cache(EntryEnvelope.InSession command, long index, int size, byte @Nullable [] result) {
        Session session = Objects.requireNonNull(sessions.get(command.session().index()));
        Answer answer = new Answer(command.sequence(), index, Checksums.of(command.payload()), size, result);
        session.from(answer.sequence).add(answer);
        addBytes(session, answer.countedBytes());
        expire();
    }

    private void addBytes(Session session, int delta) {
        session.bytes += delta;
        bytes += delta;
    }

    private void expire() {
        while (sessions.size() > 1 && (sessions.size() > MAX_SESSIONS || bytes > MAX_BYTES)) {
            Iterator<Session> eldest = sessions.values().iterator();
            release(eldest.next());
            eldest.remove();
        }
    }

    /** Copies the sessions, so that they can be written while further commands are applied. */
    Pinned pin() {
        List<Session> copies = new ArrayList<>(sessions.size());
        sessions.values().forEach(session -> copies.add(session.copy()));
        return new Pinned(copies);
    }

    /** Replaces the sessions with those of a snapshot. */
    void restore(Pinned pinned) {
        sessions.clear();
        bytes = 0;
        unknownSizes = 0;
        for (Session session : pinned.sessions) {
            sessions.put(session.id.index(), session.copy());
            bytes += session.bytes;
            unknownSizes += session.unknownSizes();
        }
    }

    /** Returns an empty set of sessions. */
    public static Pinned none() {
        return new Pinned(List.of());
    }

    /** Decodes the sessions that {@link Pinned#write} has written. */
    static Pinned decode(SnapshotSectionReader section) throws IOException, MalformedException {
        int version = section.fields(1).int8("version");
        ByteReader.require(version == VERSION, "version", version + " is not known here, update this node");
        Map<Long, Session> read = new LinkedHashMap<>();
        for (int i = section.count("sessions", 28); i > 0; i--) {
            ByteReader head = section.fields(24);
            Session session = new Session(new SessionId(head.int64("index"), head.int64("nonce")));
            session.lowest = head.int64("lowest");
            for (int j = section.count("answers", 25); j > 0; j--) {
                ByteReader in = section.fields(25);
                long sequence = in.int64("sequence");
                long index = in.int64("index");
                int checksum = in.int32("checksum");
                int size = in.int32("size");
                byte[] result = in.bool("kept") ? section.next(section.count("result", 1)) : null;
                Answer answer = new Answer(sequence, index, checksum, size, result);
                session.answers.add(answer);
                session.bytes += answer.countedBytes();
            }
            read.put(session.id.index(), session);
        }
        section.end();
        return new Pinned(new ArrayList<>(read.values()));
    }
}
