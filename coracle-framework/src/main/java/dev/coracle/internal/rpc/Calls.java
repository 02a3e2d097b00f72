package dev.coracle.internal.rpc;

import dev.coracle.Caller;
import dev.coracle.internal.base.Refusal;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.node.Failure;
import dev.coracle.raft.RawNode;
import dev.coracle.transport.grpc.CallException;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Sends calls, reporting all errors through the future, and classifies those errors. */
public final class Calls {
    public interface Decoder<T> {
        T decode(byte[] reply) throws MalformedException;
    }

    private static final Pattern DOWN =
            Pattern.compile("(?i)connection (refused|timed out)|unknown host|no route to host");

    private Calls() {}

    /**
     * Sends a request. An invalid address, which may come from another member, counts as unreachable.
     *
     * @param clusterId 0 for the default of {@code caller}: its own cluster on a member, none on a client
     */
    public static CompletableFuture<byte[]> send(
            Caller caller, long clusterId, String address, CallKind kind, byte[] request, Duration timeout) {
        try {
            return clusterId == 0
                    ? caller.call(address, kind.number(), request, timeout)
                    : caller.call(clusterId, address, kind.number(), request, timeout);
        } catch (IllegalArgumentException e) {
            return invalidAddress(address, e);
        }
    }

    /** The outcome of a call to an address that the caller has rejected. */
    public static CompletableFuture<byte[]> invalidAddress(String address, IllegalArgumentException reason) {
        return CompletableFuture.failedFuture(
                new CallException(CallException.Kind.UNREACHABLE, false, address + ": " + reason.getMessage()));
    }

    /** Asks a member for the members and their leader. */
    public static CompletableFuture<MemberList> members(
            Caller caller, long clusterId, String address, Duration timeout) {
        return send(caller, clusterId, address, CallKind.MEMBERS, new byte[0], timeout)
                .thenApply(decoding(address, MemberList::decode));
    }

    /** Encodes a {@link CallKind#AWAIT_APPLIED} request. */
    public static byte[] awaitAppliedRequest(long receiver, long index, long timeoutNanos) {
        return Receiver.append(new ByteWriter().int64(index).int64(timeoutNanos), receiver);
    }

    /** Adapts a decoder for {@code thenApply}. A malformed reply fails the future with an {@link IOException}. */
    public static <T> Function<byte[], T> decoding(String address, Decoder<T> decoder) {
        return reply -> {
            try {
                return decoder.decode(reply);
            } catch (MalformedException e) {
                throw new CompletionException(
                        new IOException(address + ": the reply cannot be decoded: " + e.getMessage(), e));
            }
        };
    }

    /** Removes the wrapper that dependent futures add to a failure. */
    public static Throwable cause(Throwable error) {
        Throwable cause = error.getCause();
        return error instanceof CompletionException && cause != null ? cause : error;
    }

    public static String text(Throwable error) {
        return failure(error, RawNode.NONE).text();
    }

    public static boolean is(CallException.Kind kind, @Nullable Throwable error) {
        return error != null && cause(error) instanceof CallException call && call.kind() == kind;
    }

    /** Whether the refusal of a well-formed call shows that the receiver's version does not know its kind. */
    public static boolean isUnknownKind(CallKind kind, String refusal) {
        return Refusal.UNREADABLE_CALL.isIn(refusal, kind.number());
    }

    public static boolean isOtherCluster(Throwable error) {
        return cause(error) instanceof CallException call && call.isOtherCluster();
    }

    /** Classifies a failed call to the leader. Another cluster at its address only means that the leader moved. */
    public static Failure leaderFailure(Throwable error, long leader) {
        return isOtherCluster(error)
                ? new Failure(Failure.Kind.NO_LEADER, leader, text(error))
                : failure(error, leader);
    }

    /** Whether the call has never left, because no connection could be made. */
    public static boolean foundNoConnection(Throwable error) {
        return cause(error) instanceof CallException call
                && call.kind() == CallException.Kind.UNREACHABLE
                && !call.mayHaveArrived();
    }

    /** Whether the call failed because a certificate was rejected. */
    public static boolean isUntrusted(Throwable error) {
        return is(CallException.Kind.UNTRUSTED, error);
    }

    /** Whether the call failed because this process's libraries do not work together. No other call will succeed. */
    public static boolean isLinkageFailure(Throwable error) {
        return cause(error) instanceof CallException call && call.getCause() instanceof LinkageError;
    }

    /** Of two failures, the one that says more about what to correct; {@code later} if neither does. */
    static Throwable moreTelling(@Nullable Throwable earlier, Throwable later) {
        return earlier != null && rank(earlier) > rank(later) ? earlier : later;
    }

    private static int rank(Throwable error) {
        if (!(cause(error) instanceof CallException call)) {
            // Either the address is invalid, or a member has replied.
            return cause(error) instanceof IllegalArgumentException ? 0 : 5;
        }
        if (isLinkageFailure(call)) {
            return 7;
        }
        return switch (call.kind()) {
            case UNTRUSTED -> 6;
            case REFUSED, OVERLOADED -> call.isOtherCluster() ? 3 : 4;
            case UNKNOWN_METHOD -> 3;
            case DEADLINE -> 1;
            // Unlike a member that is merely down, a broken connection may point to TLS on one side only.
            case UNREACHABLE -> DOWN.matcher(text(call)).find() ? 0 : 2;
        };
    }

    /** Converts a call's error to a failure, whose certainty says whether the request may have taken effect. */
    public static Failure failure(Throwable error, long leader) {
        Throwable cause = cause(error);
        String text = cause.getMessage() == null ? cause.toString() : cause.getMessage();
        if (!(cause instanceof CallException call)) {
            return new Failure(Failure.Kind.UNKNOWN, leader, text);
        }
        if (call.kind() == CallException.Kind.REFUSED || call.kind() == CallException.Kind.UNKNOWN_METHOD) {
            return new Failure(Failure.Kind.REFUSED_CONFIG, leader, text);
        }
        if (call.kind() == CallException.Kind.OVERLOADED) {
            return new Failure(Failure.Kind.OVERLOADED, leader, text);
        }
        if (!call.mayHaveArrived()) {
            return new Failure(Failure.Kind.NO_LEADER, leader, text);
        }
        return new Failure(
                call.kind() == CallException.Kind.DEADLINE ? Failure.Kind.TIMED_OUT : Failure.Kind.UNKNOWN,
                leader,
                text);
    }
}
