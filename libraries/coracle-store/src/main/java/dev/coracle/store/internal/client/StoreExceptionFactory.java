package dev.coracle.store.internal.client;

import dev.coracle.RaftException;
import dev.coracle.node.text.Reason;
import dev.coracle.store.StoreException;
import java.util.Objects;
import java.util.concurrent.CompletionException;

/** Classifies and creates the exceptions with which store requests fail. */
public final class StoreExceptionFactory {
    private StoreExceptionFactory() {}

    /** Unwraps any {@link CompletionException}s around a failure. */
    public static Throwable cause(Throwable failure) {
        return failure instanceof CompletionException wrapper && wrapper.getCause() != null
                ? cause(wrapper.getCause())
                : failure;
    }

    /** Returns whether the failure is a {@link StoreException} of the given kind. */
    public static boolean is(StoreException.Kind kind, Throwable failure) {
        return cause(failure) instanceof StoreException refusal && refusal.kind() == kind;
    }

    /** Returns whether a failed command may have been applied, or may still be. */
    public static boolean isUnknown(Throwable failure) {
        return !(cause(failure) instanceof StoreException)
                && RaftException.of(failure).certainty().mayHaveTakenEffect();
    }

    /** Returns whether a request was rejected because the member, or the connection to it, was overloaded. */
    static boolean isOverload(Throwable failure) {
        return cause(failure) instanceof RaftException raft
                ? raft.kind() == RaftException.Kind.OVERLOADED
                : is(StoreException.Kind.OVERLOADED, failure);
    }

    /** Returns whether a retry of the failed request may succeed, provided that the store is still open. */
    public static boolean isTemporary(Throwable failure) {
        if (cause(failure) instanceof RaftException raft) {
            return raft.kind() != RaftException.Kind.REFUSED
                    || raft.certainty() != RaftException.Certainty.NOT_DONE
                    || StoreErrorMessagePrefix.STARTING.matches(raft)
                    || raft.reason() == Reason.QUERY_THREW
                    || raft.reason() == Reason.QUERY_NOT_RETRIED;
        }
        return is(StoreException.Kind.OVERLOADED, failure);
    }

    /**
     * Converts the leader's "store is full" refusal to a {@link StoreException}. Returns any other failure unchanged.
     */
    static RuntimeException orFull(RaftException failure) {
        // Convert only if the command certainly had no effect (NOT_DONE). With any other certainty, the refused attempt
        // may have been a retry of a command that was already applied.
        return failure.certainty() == RaftException.Certainty.NOT_DONE && StoreErrorMessagePrefix.FULL.matches(failure)
                ? new StoreException(
                        StoreException.Kind.FULL,
                        String.valueOf(
                                Objects.requireNonNull(failure.getCause()).getMessage()))
                : failure;
    }

    /** Returns an exception for a request that has had no effect and may be retried. */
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

    /** Returns a copy of the failure that has the calling thread's stack trace. */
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
                raft.getCause(),
                raft.reason());
    }
}
