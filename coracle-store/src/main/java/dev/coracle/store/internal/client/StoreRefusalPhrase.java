package dev.coracle.store.internal.client;

import dev.coracle.CommandRefusedException;
import dev.coracle.RaftException;

/**
 * The refusals that a member reports as exceptions instead of replies, and that the sender must recognize. Released
 * versions identify them by the beginning of the message, so that wording must never change.
 */
public enum StoreRefusalPhrase {
    /**
     * The state machine does not have its cluster ID yet. Clients of all versions retry such a request, so the leader
     * also uses this refusal to delay writes. The message has no further detail.
     */
    STARTING("the store is starting"),

    /** The write would not fit in the heap of some member. */
    FULL("the store is full: "),

    /**
     * The framework's message for a query that failed because the member threw an exception, hung or stopped. Earlier
     * versions also report a timeout this way.
     */
    MEMBER_FAULT("the query ");

    private final String words;

    StoreRefusalPhrase(String words) {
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
        Throwable cause = StoreFailures.cause(failure);
        return (cause instanceof RaftException ? cause.getCause() : cause) instanceof CommandRefusedException refusal
                && refusal.getMessage().startsWith(words);
    }
}
