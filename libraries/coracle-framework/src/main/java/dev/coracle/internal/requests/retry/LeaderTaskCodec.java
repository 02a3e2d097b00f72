package dev.coracle.internal.requests.retry;

import dev.coracle.Codec;
import dev.coracle.internal.foundation.application.ApplicationCodeInvoker;
import dev.coracle.internal.foundation.base.MemberLogger;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.records.CodecSchema;
import dev.coracle.internal.foundation.records.LenientResultDecoder;
import dev.coracle.node.Failure;
import dev.coracle.node.text.PhraseMatcher;
import dev.coracle.node.text.Reason;
import dev.coracle.raft.RawNode;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes {@link LeaderTask} requests and their responses. */
public final class LeaderTaskCodec {
    /** Failure kinds, indexed by their number on the wire. Only append to this list. */
    private static final Failure.Kind[] KINDS = {
        Failure.Kind.NOT_LEADER,
        Failure.Kind.NO_LEADER,
        Failure.Kind.OVERLOADED,
        Failure.Kind.NO_SPACE,
        Failure.Kind.TOO_LARGE,
        Failure.Kind.TRANSFERRING,
        Failure.Kind.CHANGE_PENDING,
        Failure.Kind.REFUSED_CONFIG,
        Failure.Kind.REFUSED_TRANSFER,
        Failure.Kind.SNAPSHOT_FAILED,
        Failure.Kind.LOST,
        Failure.Kind.UNKNOWN,
        Failure.Kind.TIMED_OUT,
        Failure.Kind.STOPPED,
        Failure.Kind.SESSION_EXPIRED,
        Failure.Kind.SESSION_IN_DOUBT,
        Failure.Kind.RESULT_GONE,
        Failure.Kind.COMMAND_REFUSED
    };

    /**
     * A special failure code that stands for success with a null result. It is used if the result codec cannot encode
     * null.
     */
    private static final int NULL_RESULT = 255;

    /**
     * The byte after a failure's text if the command was committed and then refused when it was applied. Otherwise that
     * byte is 0. The code of the failure's {@link Reason} follows.
     */
    private static final byte REFUSED_BY_LOG = 1;

    /**
     * The value of a request's {@code relayed} byte that tells a follower to forward the request to the leader, and to
     * add the leader's ID to the response. The lower values are 0 (do not forward) and 1 (only forward).
     */
    private static final int NAMING_RELAY = 2;

    /** The value of a request's {@code relayed} byte that tells any member to respond from its own state. */
    private static final int OWN_STATE = 3;

    /**
     * The first byte of a response that a follower has relayed. It is followed by the leader's ID and the leader's own
     * response.
     */
    private static final int RELAYED_REPLY = 2;

    private LeaderTaskCodec() {}

    /**
     * A decoded response.
     *
     * @param failure the failure, or null on success
     * @param result the result, valid only on success
     * @param refusedByLog whether the command reached the log and was
     *     {@linkplain SessionCommandCallback refused when it was applied}
     */
    record Response<T extends @Nullable Object>(@Nullable Failure failure, T result, boolean refusedByLog) {}

    /**
     * The header of a request.
     *
     * @param relayed whether a follower should forward the request to the leader
     * @param namesLeader whether the forwarding follower should respond with a {@link Relayed}; set only in requests to
     *     hosts
     * @param ownState whether the receiver should respond from its own state, even if it is not the leader
     * @param leftNanos the time until the deadline
     */
    public record Head(boolean relayed, boolean namesLeader, boolean ownState, long leftNanos) {
        public static Head read(ByteReader in) throws MalformedException {
            int relay = in.int8("relayed");
            if (relay > OWN_STATE) {
                throw new MalformedException("relayed", relay + " must be 0, 1, 2 or 3");
            }
            Head head = new Head(
                    relay != 0 && relay != OWN_STATE, relay == NAMING_RELAY, relay == OWN_STATE, in.int64("leftNanos"));
            if (head.leftNanos <= 0) {
                throw new MalformedException("leftNanos", head.leftNanos + " must be greater than 0");
            }
            return head;
        }
    }

    /**
     * The response that a follower returns to a hosted group's client after forwarding the client's request. It
     * consists of the leader's ID and the leader's own encoded response. The result of a stale query has the same form.
     */
    public record Relayed(long leader, byte[] reply) {
        public byte[] encode() {
            return new ByteWriter()
                    .int8(RELAYED_REPLY)
                    .int64(leader)
                    .rest(reply)
                    .toByteArray();
        }

        /** Decodes a relayed response, or returns null if the response was not relayed. */
        public static @Nullable Relayed decode(byte[] bytes) {
            int start = 1 + Long.BYTES;
            return bytes.length > start && bytes[0] == RELAYED_REPLY
                    ? new Relayed(ByteBuffer.wrap(bytes).getLong(1), Arrays.copyOfRange(bytes, start, bytes.length))
                    : null;
        }
    }

    public static byte[] request(LeaderTask<?> task, boolean relayed, long leftNanos) {
        return request(task, relayed, false, leftNanos);
    }

    /** Encodes a request that consists of a header (see {@link Head}) followed by the task. */
    static byte[] request(LeaderTask<?> task, boolean relayed, boolean namesLeader, long leftNanos) {
        return request(task, !relayed ? 0 : namesLeader ? NAMING_RELAY : 1, leftNanos);
    }

    static byte[] requestForOwnState(LeaderTask<?> task, long leftNanos) {
        return request(task, OWN_STATE, leftNanos);
    }

    private static byte[] request(LeaderTask<?> task, int relay, long leftNanos) {
        ByteWriter out = new ByteWriter().int8(relay).int64(leftNanos);
        task.write(out);
        return out.toByteArray();
    }

    /**
     * Encodes the response for a successful task. If the codec throws, the response is instead a failure that tells the
     * caller that the task has taken effect.
     */
    public static <T extends @Nullable Object> byte[] result(LeaderTask<T> task, T result, String group) {
        ByteWriter out = new ByteWriter().bool(true);
        try {
            ApplicationCodeInvoker.run(writer -> task.writeResult(result, writer), out);
        } catch (ApplicationCodeInvoker.FailedException e) {
            if (result == null) {
                return failure(NULL_RESULT, RawNode.NONE, "the request succeeded with a null result")
                        .toByteArray();
            }
            e.log(new MemberLogger(group).named("a request succeeded, but its result cannot be encoded"));
            return failure(ReplyCallbackFactory.failure(
                    Failure.Kind.RESULT_GONE,
                    "the request succeeded, but its result cannot be encoded: " + e.getMessage()));
        }
        return out.toByteArray();
    }

    /** Writes a nullable result, even if the codec does not support null. */
    public static <R extends @Nullable Object> void writeResult(R result, Codec<R> results, ByteWriter out) {
        out.bool(result != null);
        if (result != null) {
            out.rest(results.encode(result));
        }
    }

    /** Reads a nullable result that was written by {@link #writeResult}. */
    // Returning null is safe: it happens only if the state machine returned null, in which case R is nullable.
    @SuppressWarnings("NullAway")
    public static <R extends @Nullable Object> R readResult(
            ByteReader in, Codec<R> results, @Nullable CodecSchema written) throws MalformedException {
        return in.bool("present") ? LenientResultDecoder.decode(results, in.rest(), written) : null;
    }

    public static byte[] refusalByLog(Failure refusal) {
        return failure(refusal, REFUSED_BY_LOG);
    }

    public static byte[] failure(Failure failure) {
        return failure(failure, 0);
    }

    private static byte[] failure(Failure failure, int origin) {
        int number = 0;
        while (KINDS[number] != failure.kind()) {
            number++;
        }
        return failure(number, failure.leader(), failure.text())
                .int8(origin)
                .int8(failure.reason().code())
                .toByteArray();
    }

    private static ByteWriter failure(int number, long leader, String text) {
        return new ByteWriter().bool(false).int8(number).int64(leader).text(text);
    }

    @SuppressWarnings("NullAway") // A Response may hold a null result.
    static <T extends @Nullable Object> Response<T> read(
            byte[] reply, LeaderTask<T> task, @Nullable CodecSchema written) throws MalformedException {
        if (isNullResult(reply)) {
            return new Response<>(null, null, false);
        }
        ByteReader in = new ByteReader(reply);
        return in.bool("done") ? new Response<>(null, task.readResult(in, written), false) : readFailed(in);
    }

    /** Returns whether an encoded response carries a result, which may be null, rather than a failure. */
    public static boolean isSuccess(byte[] reply) {
        return (reply.length > 0 && reply[0] == 1) || isNullResult(reply);
    }

    /** Returns whether a response uses the special failure encoding that stands for a successful null result. */
    private static boolean isNullResult(byte[] reply) {
        return reply.length > 1 && reply[0] == 0 && Byte.toUnsignedInt(reply[1]) == NULL_RESULT;
    }

    /**
     * Returns the failure in an encoded response. Returns null if the response is a success, or if it is malformed,
     * which is reported later when it is fully decoded.
     */
    public static @Nullable Failure failureIn(byte[] reply) {
        try {
            return isSuccess(reply) ? null : readFailure(new ByteReader(reply));
        } catch (MalformedException e) {
            return null;
        }
    }

    /**
     * Reads the failure from a response. For a successful response, returns null and leaves the reader positioned at
     * the result.
     */
    public static @Nullable Failure readFailure(ByteReader in) throws MalformedException {
        return in.bool("done") ? null : readFailed(in).failure();
    }

    @SuppressWarnings("NullAway") // A failed response has no result.
    private static <T extends @Nullable Object> Response<T> readFailed(ByteReader in) throws MalformedException {
        int number = in.int8("kind");
        long leader = in.int64("leader");
        String text = in.text("text");
        // A failure kind from a newer version counts as an unknown outcome.
        Failure.Kind kind = number < KINDS.length ? KINDS[number] : Failure.Kind.UNKNOWN;
        boolean refusedByLog = in.hasMore() && in.int8("origin") == REFUSED_BY_LOG;
        Reason reason = in.hasMore()
                ? Reason.of(in.int8("reason"))
                : kind == Failure.Kind.COMMAND_REFUSED ? PhraseMatcher.ofRefusal(text) : PhraseMatcher.ofFailure(text);
        return new Response<>(new Failure(kind, leader, text, reason), null, refusedByLog);
    }
}
