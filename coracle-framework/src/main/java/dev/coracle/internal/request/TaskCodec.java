package dev.coracle.internal.request;

import dev.coracle.Codec;
import dev.coracle.internal.application.ApplicationCode;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.node.Failure;
import dev.coracle.raft.RawNode;
import org.jspecify.annotations.Nullable;

/** How a {@link LeaderTask} travels, and how it comes back. */
public final class TaskCodec {
    /** Failures by their number on the wire: new ones go to the end. */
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
     * What stands in the place of a failure's kind if the result is null and its codec cannot write that. Older versions read
     * it as a failure whose request may have been done.
     */
    private static final int NULL_RESULT = 255;

    /** Follows a failure that is a refusal by the log. Older versions neither write nor read anything there. */
    private static final byte REFUSED_BY_LOG = 1;

    private TaskCodec() {}

    /**
     * What an answer says.
     *
     * @param failure why the request was not done; null if it was
     * @param result what came of the request if it was done
     * @param refusedByLog whether the failure is {@linkplain SessionReply a refusal by the log}
     */
    record Response<T extends @Nullable Object>(@Nullable Failure failure, T result, boolean refusedByLog) {}

    /**
     * The head of a request.
     *
     * @param relayed whether a member that does not lead is to pass it on
     * @param leftNanos how much time there is
     */
    public record Head(boolean relayed, long leftNanos) {
        public static Head read(ByteReader in) throws MalformedException {
            Head head = new Head(in.bool("relayed"), in.int64("leftNanos"));
            ByteReader.require(head.leftNanos > 0, "leftNanos", head.leftNanos + " must be greater than 0");
            return head;
        }
    }

    public static byte[] request(LeaderTask<?> task, boolean relayed, long leftNanos) {
        ByteWriter out = new ByteWriter().bool(relayed).int64(leftNanos);
        task.write(out);
        return out.toByteArray();
    }

    /** Encodes a result; if its codec fails, a failure that does not deny that the task was done. */
    public static <T extends @Nullable Object> byte[] result(LeaderTask<T> task, T result) {
        ByteWriter out = new ByteWriter().bool(true);
        try {
            ApplicationCode.run(writer -> task.writeResult(result, writer), out);
        } catch (ApplicationCode.FailedException e) {
            if (result == null) {
                return failure(NULL_RESULT, RawNode.NONE, "it was done, and its result is null");
            }
            e.log("a result cannot be encoded; its request is done");
            // The caller would repeat a query with an unknown outcome until its deadline.
            Failure.Kind kind = task.isReadOnly() ? Failure.Kind.RESULT_GONE : Failure.Kind.UNKNOWN;
            return failure(new Failure(
                    kind, RawNode.NONE, "it was done, and its result cannot be encoded: " + e.getMessage()));
        }
        return out.toByteArray();
    }

    /** Writes a result that may be null, whatever its codec can write. */
    public static <R extends @Nullable Object> void writeResult(R result, Codec<R> results, ByteWriter out) {
        out.bool(result != null);
        if (result != null) {
            out.rest(results.encode(result));
        }
    }

    /** Reads what {@link #writeResult} wrote. */
    @SuppressWarnings("NullAway") // The result is null only where the state machine's was.
    public static <R extends @Nullable Object> R readResult(ByteReader in, Codec<R> results) throws MalformedException {
        return in.bool("present") ? results.decode(in.rest()) : null;
    }

    public static byte[] refusalByLog(Failure refusal) {
        return new ByteWriter().rest(failure(refusal)).int8(REFUSED_BY_LOG).toByteArray();
    }

    public static byte[] failure(Failure failure) {
        int number = 0;
        while (KINDS[number] != failure.kind()) {
            number++;
        }
        return failure(number, failure.leader(), failure.text());
    }

    private static byte[] failure(int number, long leader, String text) {
        return new ByteWriter()
                .bool(false)
                .int8(number)
                .int64(leader)
                .text(text)
                .toByteArray();
    }

    /** Reads an answer. */
    @SuppressWarnings("NullAway") // The result is null where the state machine's was, or beside a failure.
    static <T extends @Nullable Object> Response<T> read(byte[] answer, LeaderTask<T> task) throws MalformedException {
        if (isNullResult(answer)) {
            return new Response<>(null, null, false);
        }
        ByteReader in = new ByteReader(answer);
        Failure failure = readFailure(in);
        if (failure == null) {
            return new Response<>(null, task.readResult(in), false);
        }
        byte[] rest = in.rest();
        return new Response<>(failure, null, rest.length > 0 && rest[0] == REFUSED_BY_LOG);
    }

    /** Tells whether an answer that looks like a failure stands for a null result. */
    public static boolean isNullResult(byte[] answer) {
        return answer.length > 1 && answer[0] == 0 && Byte.toUnsignedInt(answer[1]) == NULL_RESULT;
    }

    /** Reads a failure; null if the answer is a result, which is read next. */
    public static @Nullable Failure readFailure(ByteReader in) throws MalformedException {
        if (in.bool("done")) {
            return null;
        }
        int number = in.int8("kind");
        long leader = in.int64("leader");
        String text = in.text("text");
        // What only a newer version knows may have been done.
        return new Failure(number < KINDS.length ? KINDS[number] : Failure.Kind.UNKNOWN, leader, text);
    }
}
