package dev.coracle.store;

import dev.coracle.RaftException;

/** The store has refused a request, which has changed nothing. Failures of the cluster are {@link RaftException}s instead. */
public final class StoreException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Why a request was refused. Later versions may add constants, at the end. */
    public enum Kind {
        /** The request breaks a rule that has no kind of its own. */
        INVALID,
        /** A key is empty. */
        EMPTY_KEY,
        /** A list of a transaction is too long. */
        TOO_MANY_OPERATIONS,
        /** A transaction puts a key that it also puts or deletes elsewhere. */
        DUPLICATE_KEY,
        /** A put both keeps the value and gives one. */
        VALUE_GIVEN,
        /** A put has more than one of a lease, a TTL and the order to keep the lease. */
        LEASE_GIVEN,
        /** The request has more than 1.5 MiB, or puts a key of more than 1 MiB. */
        REQUEST_TOO_LARGE,
        /** The request reads too much: use a limit, or read in the order of the keys. */
        RESULT_TOO_LARGE,
        /** A put keeps the value or the lease of a key that does not exist. */
        KEY_NOT_FOUND,
        /** The lease does not exist, or has ended. */
        LEASE_NOT_FOUND,
        /** A lease with this id exists. */
        LEASE_EXISTS,
        /** The TTL is longer than 9,000,000,000 seconds. */
        TTL_TOO_LARGE,
        /** The revision is no longer in the history. */
        COMPACTED,
        /** The store has not reached the revision. */
        FUTURE_REVISION,
        /** The store would grow beyond {@link StoreLimits#liveBytes}, or beyond what a member's heap holds. */
        FULL,
        /** The value is no decimal {@code long}, or the sum would be none. */
        NOT_A_NUMBER,
        /** Too many questions wait on the member. The request may be repeated. */
        OVERLOADED
    }

    private final Kind kind;

    /** A refusal, for example in a test double. */
    public StoreException(Kind kind, String message) {
        super(message);
        this.kind = kind;
    }

    /** Why the request was refused. */
    public Kind kind() {
        return kind;
    }

    @Override
    public String getMessage() {
        return String.valueOf(super.getMessage());
    }
}
