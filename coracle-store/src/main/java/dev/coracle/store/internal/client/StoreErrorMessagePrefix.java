package dev.coracle.store.internal.client;

import dev.coracle.CommandRefusedException;
import dev.coracle.RaftException;

/**
 * The message prefixes of the refusals that a member reports by throwing an exception, rather than in a normal
 * response. The sender of a request recognizes each refusal by its prefix. Released versions do so too, so the prefixes
 * must never change.
 */
public enum StoreErrorMessagePrefix {
    /**
     * The refusal for a request that arrives before the state machine has its cluster ID. Clients of all versions retry
     * after this refusal. The leader therefore also uses it in other situations in which a client should retry a write
     * later.
     */
    STARTING("the store is starting"),

    /** The write would not fit in the heap of some member. */
    FULL("the store is full: "),

    /**
     * The refusal for a query that failed because the member threw an exception, hung or stopped. Members of earlier
     * versions also use it for a query that timed out.
     */
    MEMBER_FAULT("the query ");

    private final String words;

    StoreErrorMessagePrefix(String words) {
        this.words = words;
    }

    public String words() {
        return words;
    }

    public CommandRefusedException exception() {
        return exception("");
    }

    public CommandRefusedException exception(String detail) {
        return new CommandRefusedException(words + detail);
    }

    /** Returns whether the failure is this refusal, raised either locally or by another member. */
    boolean matches(Throwable failure) {
        Throwable cause = StoreExceptionFactory.cause(failure);
        return (cause instanceof RaftException ? cause.getCause() : cause) instanceof CommandRefusedException refusal
                && refusal.getMessage().startsWith(words);
    }
}
