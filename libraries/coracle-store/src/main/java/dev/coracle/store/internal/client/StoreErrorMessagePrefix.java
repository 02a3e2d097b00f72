package dev.coracle.store.internal.client;

import dev.coracle.CommandRefusedException;
import dev.coracle.RaftException;
import dev.coracle.node.text.Reason;

/** The store's refusals that are thrown as exceptions, rather than returned in a normal response. */
public enum StoreErrorMessagePrefix {
    /**
     * The store's state machine has no cluster ID yet. Clients of all versions retry after this error, so the leader also
     * uses it whenever a client should retry a write later.
     */
    STARTING(Reason.STORE_STARTING),

    /** The write would not fit in the heap of some member. */
    FULL(Reason.STORE_FULL);

    private final Reason reason;

    StoreErrorMessagePrefix(Reason reason) {
        this.reason = reason;
    }

    public String words() {
        return reason.words();
    }

    public CommandRefusedException exception() {
        return exception("");
    }

    public CommandRefusedException exception(String detail) {
        return new CommandRefusedException(words() + detail, reason);
    }

    /** Returns whether {@code failure} is a local or remote refusal of this kind. */
    boolean matches(Throwable failure) {
        Throwable cause = StoreExceptionFactory.cause(failure);
        return (cause instanceof RaftException ? cause.getCause() : cause) instanceof CommandRefusedException refusal
                && refusal.reason() == reason;
    }
}
