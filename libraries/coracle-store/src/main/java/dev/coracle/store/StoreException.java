package dev.coracle.store;

import dev.coracle.RaftException;

/**
 * Thrown if the store rejects a request. The request has changed nothing. Failures of the cluster itself are reported
 * as {@link RaftException} instead.
 */
public final class StoreException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** The reason why the store rejected a request. Later versions may add constants at the end. */
    public enum Kind {
        /** The request is invalid for a reason that no other constant covers. */
        INVALID,
        /** The request contains an empty key. */
        EMPTY_KEY,
        /** A transaction has too many conditions or operations. */
        TOO_MANY_OPERATIONS,
        /** A transaction puts a key that another of its operations also puts or deletes. */
        DUPLICATE_KEY,
        /** A put specifies a new value, but also asks to keep the current value. */
        VALUE_GIVEN,
        /** A put combines options that exclude each other: a lease ID, a TTL, or keeping the current lease. */
        LEASE_GIVEN,
        /** The request is larger than 1.5 MiB, or puts a key that is larger than 1 MiB. */
        REQUEST_TOO_LARGE,
        /** The result would be too large. Set a limit, or read in ascending key order. */
        RESULT_TOO_LARGE,
        /** A put asks to keep the value or lease of a key that does not exist. */
        KEY_NOT_FOUND,
        /** The lease does not exist, has expired, or was revoked. */
        LEASE_NOT_FOUND,
        /** A lease with the requested ID already exists. */
        LEASE_EXISTS,
        /** The requested TTL is longer than 9,000,000,000 seconds. */
        TTL_TOO_LARGE,
        /** The requested revision has been compacted, and is no longer in the history. */
        COMPACTED,
        /** The requested revision is greater than the store's current revision. */
        FUTURE_REVISION,
        /** The write would make the store exceed {@link StoreLimits#liveBytes}, or the capacity of a member's heap. */
        FULL,
        /** The key's value is not a decimal {@code long}, or the sum would overflow a {@code long}. */
        NOT_A_NUMBER,
        /** Too many queries are pending on the member. The request is safe to retry. */
        OVERLOADED
    }

    private final Kind kind;

    /** Creates an exception with the given kind and detail message, for example in a test double. */
    public StoreException(Kind kind, String message) {
        super(message);
        this.kind = kind;
    }

    /** Returns the reason why the store rejected the request. */
    public Kind kind() {
        return kind;
    }

    @Override
    public String getMessage() {
        return String.valueOf(super.getMessage());
    }
}
