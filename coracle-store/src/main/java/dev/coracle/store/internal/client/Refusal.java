package dev.coracle.store.internal.client;

import dev.coracle.CommandRefusedException;
import dev.coracle.RaftException;

/**
 * The refusals of a member on which a process acts, and which come as failures instead of replies. Released versions tell them
 * apart by the words with which they begin, so those never change.
 */
public enum Refusal {
    /**
     * The state is not bound to its cluster yet. Clients of all versions repeat the request, so a leader also holds back writes
     * with it. Nothing follows the words.
     */
    STARTING("the store is starting"),

    /** A member's heap would not hold the growth. */
    FULL("the store is full: "),

    /** The framework's word that the member threw, hung or failed. Earlier versions also report a timeout like this. */
    MEMBER_FAULT("the query ");

    private final String words;

    Refusal(String words) {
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

    /** Whether a request has failed with this refusal, here or at another member. */
    boolean matches(Throwable failure) {
        Throwable cause = Failures.cause(failure);
        return (cause instanceof RaftException ? cause.getCause() : cause) instanceof CommandRefusedException refusal
                && refusal.getMessage().startsWith(words);
    }
}
