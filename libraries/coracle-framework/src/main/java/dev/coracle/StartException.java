package dev.coracle;

import dev.coracle.node.text.Reason;
import org.jspecify.annotations.Nullable;

/**
 * Thrown if a member or host cannot start, or is not allowed to. The message gives the reason and the remedy. Disk
 * failures and damaged files cause a {@link dev.coracle.node.StorageException} instead.
 */
public final class StartException extends Exception {
    private static final long serialVersionUID = 1L;

    /** The reason why a member or host did not start. */
    public enum Kind {
        /**
         * The configuration does not match the data directory. Either the directory belongs to a different member ID or
         * cluster, or the state machine cannot restore the directory's snapshot. If the restore failed, the state
         * machine's exception is the cause.
         */
        CONTRADICTION,
        /** The listen address cannot be used, for example because the port is taken. */
        ADDRESS,
        /** Another member is using the data directory. */
        IN_USE,
        /**
         * The data directory is empty although data was expected, for example because {@link RaftBuilder#requireData}
         * is set.
         */
        NO_DATA,
        /**
         * This member's identity conflicts with what other members know, typically because its data directory was
         * wiped. There are two cases. In the first, other members have seen this member's ID with a different data
         * directory. In the second, this member has bootstrapped a new cluster, but an existing cluster has a member at
         * the same address.
         */
        IDENTITY,
        /** The member has left its cluster or was removed from it. */
        LEFT,
        /** The cluster rejected the member for a reason that no other constant covers. */
        REFUSED,
        /** The cluster to join was unreachable or had no leader. */
        UNREACHABLE
    }

    private final Kind kind;

    /** The reason that Coracle's own modules recognize. */
    private final Reason reason;

    /** Creates an exception with the given kind, detail message and cause. The cause may be null. */
    public StartException(Kind kind, String text, @Nullable Throwable cause) {
        this(kind, text, cause, Reason.NONE);
    }

    /**
     * Creates a failure that Coracle's own modules recognize.
     *
     * @hidden
     */
    public StartException(Kind kind, String text, @Nullable Throwable cause, Reason reason) {
        super(text, cause);
        this.kind = kind;
        this.reason = reason;
    }

    /** Creates an exception with the given kind and detail message. */
    public StartException(Kind kind, String text) {
        this(kind, text, null);
    }

    /** Returns the reason why the start failed. */
    public Kind kind() {
        return kind;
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
