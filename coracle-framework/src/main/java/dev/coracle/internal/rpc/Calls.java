package dev.coracle.internal.rpc;

import dev.coracle.Caller;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.node.Failure;
import dev.coracle.raft.RawNode;
import dev.coracle.transport.grpc.CallException;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;

/** Helpers for calls whose every failure is reported through the future. */
public final class Calls {
    /** Decodes an answer. */
    public interface Decoder<T> {
        T decode(byte[] answer) throws MalformedException;
    }

    private Calls() {}

    /**
     * Sends a request. An invalid address, which may come from another member, counts as unreachable.
     *
     * @param clusterId 0 leaves it to the caller: a member's names its own cluster, a client's none
     */
    public static CompletableFuture<byte[]> send(
            Caller caller, long clusterId, String address, int kind, byte[] request, Duration timeout) {
        try {
            return clusterId == 0
                    ? caller.call(address, kind, request, timeout)
                    : caller.call(clusterId, address, kind, request, timeout);
        } catch (IllegalArgumentException e) {
            return CompletableFuture.failedFuture(
                    new CallException(CallException.Kind.UNREACHABLE, false, address + ": " + e.getMessage()));
        }
    }

    /** Asks a member for the members and their leader. */
    public static CompletableFuture<MemberList> members(
            Caller caller, long clusterId, String address, Duration timeout) {
        return send(caller, clusterId, address, CallKind.MEMBERS, new byte[0], timeout)
                .thenApply(decoding(address, MemberList::decode));
    }

    /** A stage of a future that decodes an answer. */
    public static <T> Function<byte[], T> decoding(String address, Decoder<T> decoder) {
        return answer -> {
            try {
                return decoder.decode(answer);
            } catch (MalformedException e) {
                throw new CompletionException(
                        new IOException(address + ": the answer cannot be read: " + e.getMessage(), e));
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

    public static boolean is(CallException.Kind kind, Throwable error) {
        return cause(error) instanceof CallException call && call.kind() == kind;
    }

    public static boolean isOtherCluster(Throwable error) {
        return cause(error) instanceof CallException call && call.isOtherCluster();
    }

    /** Why a call to the leader failed. Another cluster at its address only means that the leader is elsewhere. */
    public static Failure leaderFailure(Throwable error, long leader) {
        return isOtherCluster(error)
                ? new Failure(Failure.Kind.NO_LEADER, leader, text(error))
                : failure(error, leader);
    }

    /** Tells whether a request got no answer because of a certificate. */
    public static boolean isUntrusted(Throwable error) {
        return is(CallException.Kind.UNTRUSTED, error);
    }

    /** What it means that a request got no answer. */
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
