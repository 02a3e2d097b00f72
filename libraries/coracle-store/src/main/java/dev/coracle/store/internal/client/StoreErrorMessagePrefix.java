package dev.coracle.store.internal.client;

import dev.coracle.CommandRefusedException;
import dev.coracle.RaftException;

/**
 * The error message prefixes that identify why a member refused a request. They are used for refusals that are thrown
 * as exceptions, rather than returned in a normal response. Released versions match on these prefixes, so they must
 * never change.
 */
public enum StoreErrorMessagePrefix {
    /**
     * The prefix of the error that says that the store is still starting, because its state machine has no cluster ID
     * yet. Clients of all versions retry after this error, so the leader also uses it whenever a client should retry a
     * write later.
     */
    STARTING("the store is starting"),

    /** The write would not fit in the heap of some member. */
    FULL("the store is full: "),

    /**
     * The prefix for a query that failed because the member threw an exception, hung or stopped. Earlier versions also
     * use it for a query that timed out.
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

    /** Returns whether {@code failure} is a local or remote refusal whose message starts with this prefix. */
    boolean matches(Throwable failure) {
        Throwable cause = StoreExceptionFactory.cause(failure);
        return (cause instanceof RaftException ? cause.getCause() : cause) instanceof CommandRefusedException refusal
                && refusal.getMessage().startsWith(words);
    }
}
