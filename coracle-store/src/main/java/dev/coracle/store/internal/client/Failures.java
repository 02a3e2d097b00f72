package dev.coracle.store.internal.client;

import dev.coracle.RaftException;
import dev.coracle.store.StoreException;
import java.util.Objects;
import java.util.concurrent.CompletionException;

/** Classifies what requests fail with. */
public final class Failures {
    private Failures() {}

    /** The failure without the wrappers of futures. */
    public static Throwable cause(Throwable failure) {
        return failure instanceof CompletionException wrapper && wrapper.getCause() != null
                ? cause(wrapper.getCause())
                : failure;
    }

    /** Whether the store has refused a request for this reason. */
    public static boolean is(StoreException.Kind kind, Throwable failure) {
        return cause(failure) instanceof StoreException refusal && refusal.kind() == kind;
    }

    /** Whether a command that has failed may still be applied. */
    public static boolean isUnknown(Throwable failure) {
        return !(cause(failure) instanceof StoreException)
                && RaftException.of(failure).certainty() == RaftException.Certainty.UNKNOWN;
    }

    /** Whether a limit of the member, or of the way to it, has refused a request. */
    static boolean isOverload(Throwable failure) {
        return cause(failure) instanceof RaftException raft
                ? raft.kind() == RaftException.Kind.OVERLOADED
                : is(StoreException.Kind.OVERLOADED, failure);
    }

    /** Whether the same request may succeed later, as long as the store is open. */
    static boolean isTemporary(Throwable failure) {
        if (cause(failure) instanceof RaftException raft) {
            return raft.kind() != RaftException.Kind.REFUSED
                    || raft.certainty() != RaftException.Certainty.NOT_DONE
                    || Refusal.MEMBER_FAULT.matches(raft);
        }
        return is(StoreException.Kind.OVERLOADED, failure);
    }

    /** The store's own refusal if the leader had no room for a command, and otherwise the failure itself. */
    static RuntimeException orFull(RaftException failure) {
        // After a try whose outcome is unknown, a refusal says nothing about the command.
        return failure.certainty() == RaftException.Certainty.NOT_DONE && Refusal.FULL.matches(failure)
                ? new StoreException(
                        StoreException.Kind.FULL,
                        String.valueOf(
                                Objects.requireNonNull(failure.getCause()).getMessage()))
                : failure;
    }

    /** A failure of a request that has had no effect, and may be repeated. */
    public static RaftException retryable(RaftException.Kind kind, String text) {
        return new RaftException(kind, RaftException.Certainty.RETRY, null, text, null);
    }

    public static RaftException stopped() {
        return new RaftException(
                RaftException.Kind.STOPPED,
                RaftException.Certainty.NOT_DONE,
                null,
                "the store is closed, or its member has stopped",
                null);
    }

    /** The same failure with the stack of the calling thread. */
    static RuntimeException onThisThread(Throwable failure) {
        if (cause(failure) instanceof StoreException refusal) {
            return new StoreException(refusal.kind(), refusal.getMessage());
        }
        RaftException raft = RaftException.of(failure);
        return new RaftException(
                raft.kind(),
                raft.certainty(),
                raft.leader().orElse(null),
                String.valueOf(raft.getMessage()),
                raft.getCause());
    }
}
