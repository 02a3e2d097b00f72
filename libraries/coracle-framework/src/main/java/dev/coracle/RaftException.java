package dev.coracle;

import dev.coracle.internal.foundation.application.ApplicationCodeInvoker;
import dev.coracle.node.text.Reason;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Signals that a request has failed, or that its outcome is unknown. The futures of members and clients fail with this
 * exception. Check {@link #certainty} to decide whether it is safe to retry.
 */
public final class RaftException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Tells whether a failed request may have taken effect, and therefore whether it is safe to retry. */
    public enum Certainty {
        /** The request did not take effect, and retrying it unchanged will not help. */
        NOT_DONE,
        /** The request did not take effect, and is safe to retry. */
        RETRY,
        /** The outcome is unknown: the request may have taken effect, may take effect later, or may never do so. */
        UNKNOWN,
        /**
         * The request was executed, but its result is unavailable. Do not retry it: a retry fails in the same way, or
         * executes the request again.
         */
        DONE;

        /** Returns true for {@link #UNKNOWN} and {@link #DONE}, and false if the request certainly had no effect. */
        public boolean mayHaveTakenEffect() {
            return this == UNKNOWN || this == DONE;
        }
    }

    /**
     * The reason why a request failed. To find out whether a command may have been applied, check the {@link Certainty}
     * instead.
     */
    public enum Kind {
        /** No leader was known or reachable before the timeout. */
        NO_LEADER,
        /** The number or total size of pending requests has reached its limit. */
        OVERLOADED,
        /** The leader's disk is full. */
        NO_SPACE,
        /** The encoded command is larger than {@link RaftBuilder#maxEntryBytes}. */
        TOO_LARGE,
        /**
         * The request was rejected, for the reason given in the exception's message. If the application rejected the
         * command or query, the cause is a {@link CommandRefusedException}.
         */
        REFUSED,
        /** A leadership transfer was still in progress when the request timed out. */
        TRANSFERRING,
        /** The request's log entry was overwritten by an entry of a new leader. */
        LOST,
        /** The leader lost its leadership, or the connection to it broke, before the request's outcome was known. */
        UNKNOWN,
        /** The timeout expired while the request was in flight. */
        TIMED_OUT,
        /** The member has stopped, so it cannot complete the request. */
        STOPPED,
        /**
         * The {@link ClientSession} has expired, or no longer remembers this command's sequence number. This attempt
         * was not applied. Check {@link RaftException#certainty} to find out whether an earlier attempt may have been
         * applied.
         */
        SESSION_EXPIRED,
        /**
         * The request was executed, but its result is unavailable. For example, an earlier attempt in a
         * {@link ClientSession} or with an idempotency key applied the command and the cluster did not retain the
         * result, or the result could not be encoded or decoded. The certainty is {@link Certainty#DONE}.
         */
        RESULT_GONE,
        /**
         * The application's code, such as a query, threw an exception other than a refusal. The message describes that
         * exception. After a local read, it is also the cause.
         */
        APPLICATION
    }

    private final Kind kind;
    private final Certainty certainty;
    private final transient @Nullable Member leader;

    /** The reason that Coracle's own modules recognize. */
    private final Reason reason;

    /**
     * Creates an exception for a failed request, for example in a test double of {@link Proposer}.
     *
     * @param leader the leader at the time of the failure, or null if it is unknown
     */
    public RaftException(
            Kind kind, Certainty certainty, @Nullable Member leader, String text, @Nullable Throwable cause) {
        this(kind, certainty, leader, text, cause, Reason.NONE);
    }

    /**
     * Creates a failure that Coracle's own modules recognize.
     *
     * @hidden
     */
    public RaftException(
            Kind kind,
            Certainty certainty,
            @Nullable Member leader,
            String text,
            @Nullable Throwable cause,
            Reason reason) {
        super(text, cause);
        this.reason = reason;
        this.kind = kind;
        this.certainty = certainty;
        this.leader = leader;
    }

    /**
     * Unwraps the {@code RaftException} from an exception that a future's {@code join()} or {@code get()} threw, or
     * that was passed to a callback. Any other exception is wrapped in a new {@code RaftException} with the certainty
     * {@link Certainty#UNKNOWN}.
     */
    public static RaftException of(Throwable thrown) {
        Throwable cause = thrown;
        while ((cause instanceof CompletionException || cause instanceof ExecutionException)
                && cause.getCause() != null) {
            cause = cause.getCause();
        }
        return cause instanceof RaftException known
                ? known
                : new RaftException(
                        cause instanceof TimeoutException ? Kind.TIMED_OUT : Kind.UNKNOWN,
                        Certainty.UNKNOWN,
                        null,
                        ApplicationCodeInvoker.describe(cause),
                        cause);
    }

    /** Returns the reason why the request failed. */
    public Kind kind() {
        return kind;
    }

    /** Returns whether the request may have taken effect, and therefore whether it is safe to retry. */
    public Certainty certainty() {
        return certainty;
    }

    /** Returns the member that was the leader when the request failed, or an empty optional if it is unknown. */
    public Optional<Member> leader() {
        return Optional.ofNullable(leader);
    }

    /**
     * Returns the reason that Coracle's own modules recognize.
     *
     * @hidden
     */
    public Reason reason() {
        return reason;
    }
}
