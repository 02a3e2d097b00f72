package dev.coracle.internal.requests.rpc;

import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.node.Failure;
import dev.coracle.raft.RawNode;
import dev.coracle.transport.tcp.CallException;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Static helpers that send single RPCs and classify their errors. All errors are reported through the returned future.
 */
public final class RpcClientUtils {
    public interface Decoder<T> {
        T decode(byte[] reply) throws MalformedException;
    }

    private static final Pattern DOWN =
            Pattern.compile("(?i)connection (refused|timed out)|unknown host|no route to host");

    private RpcClientUtils() {}

    /**
     * Sends a request. An invalid address fails the future as unreachable instead of throwing, because the address may
     * have come from another member.
     *
     * @param clusterId the receiver's cluster ID, or 0 for the default. A member's default is its own cluster, and a
     *     client's default is no particular cluster
     */
    public static CompletableFuture<byte[]> send(
            Caller caller, long clusterId, String address, Rpc<?, ?> rpc, byte[] request, Duration timeout) {
        try {
            return clusterId == 0
                    ? caller.call(address, rpc.number(), request, timeout)
                    : caller.call(clusterId, address, rpc.number(), request, timeout);
        } catch (IllegalArgumentException e) {
            return invalidAddress(address, e);
        }
    }

    /** Returns a future that has failed as unreachable, for an address that the transport rejected as invalid. */
    public static CompletableFuture<byte[]> invalidAddress(String address, IllegalArgumentException reason) {
        return CompletableFuture.failedFuture(
                new CallException(CallException.Kind.UNREACHABLE, false, address + ": " + reason.getMessage()));
    }

    /** Asks a member for the cluster's members and current leader. */
    public static CompletableFuture<MemberList> members(
            Caller caller, long clusterId, String address, Duration timeout) {
        return MemberRpcs.MEMBERS
                .call(caller, clusterId, address, new MemberRpcs.Receiver(null), timeout)
                .thenApply(MemberAttributes::list);
    }

    /** Adapts a decoder for {@code thenApply}. A malformed response fails the future with an {@link IOException}. */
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

    /** Unwraps the {@code CompletionException} that dependent futures put around a failure. */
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

    public static boolean isOtherCluster(Throwable error) {
        return cause(error) instanceof CallException call && call.isOtherCluster();
    }

    /**
     * Converts the error of a call to the leader into a {@code Failure}. If another cluster responds at the leader's
     * address, the leader is assumed to have moved, so the failure is retryable.
     */
    public static Failure leaderFailure(Throwable error, long leader) {
        return isOtherCluster(error)
                ? new Failure(Failure.Kind.NO_LEADER, leader, text(error))
                : failure(error, leader);
    }

    /** Returns whether the call was never sent because no connection could be established. */
    public static boolean foundNoConnection(Throwable error) {
        return cause(error) instanceof CallException call
                && call.kind() == CallException.Kind.UNREACHABLE
                && !call.mayHaveArrived();
    }

    /** Returns whether the call failed because a certificate was rejected. */
    public static boolean isUntrusted(Throwable error) {
        return is(CallException.Kind.UNTRUSTED, error);
    }

    /**
     * Returns whether the call failed because this process has incompatible libraries. In that case no other call will
     * succeed either.
     */
    public static boolean isLinkageFailure(Throwable error) {
        return cause(error) instanceof CallException call && call.getCause() instanceof LinkageError;
    }

    /** Returns whichever of two errors is more useful for diagnosis, or {@code later} if they are equally useful. */
    static Throwable moreTelling(@Nullable Throwable earlier, Throwable later) {
        return earlier != null && rank(earlier) > rank(later) ? earlier : later;
    }

    private static int rank(Throwable error) {
        if (!(cause(error) instanceof CallException call)) {
            // An IllegalArgumentException only says that the address is invalid, so it is the least informative error.
            // Any other exception that is not a CallException means that a member has responded, which is more useful
            // for diagnosis.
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
            // Treat a broken connection as more informative than a member that is simply down, because a broken
            // connection may reveal that only one side uses TLS.
            case UNREACHABLE -> DOWN.matcher(text(call)).find() ? 0 : 2;
        };
    }

    /** Converts a call's error to a {@link Failure}, which also says whether the request may have taken effect. */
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
