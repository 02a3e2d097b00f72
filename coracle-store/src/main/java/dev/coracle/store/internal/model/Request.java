package dev.coracle.store.internal.model;

import com.google.protobuf.ByteString;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import dev.coracle.store.StoreLimits;
import java.util.List;

/** What members and clients ask of the store's state machine. */
public sealed interface Request {
    /** A request that may change the state, and so goes through the log. */
    sealed interface Command extends Request {}

    /** A request that only reads. */
    sealed interface Question extends Request {}

    /**
     * A request whose bytes hold more than this version knows. It is only decoded, and never sent.
     *
     * @param known the request without what is unknown, as release 86047c16 reads it
     * @param unknown names the first thing that is unknown
     */
    record Partial(Request known, String unknown) implements Request {}

    /** Runs a transaction. Replies {@link Reply.Ran}. */
    record Write(Op.Txn txn) implements Command {}

    /** Creates a lease; with the id 0, the store chooses one. Replies {@link Reply.OfLease}. */
    record Grant(long id, long ttlMillis) implements Command {}

    /** Gives a lease its whole TTL again. Replies {@link Reply.OfLease}. */
    record Renew(long id) implements Command {}

    /** Ends a lease. Replies {@link Reply.Done}, like the commands below. */
    record Revoke(long id) implements Command {}

    /** Takes time off leases, and ends those that have none left. */
    record Age(List<Aging> leases) implements Command {}

    /**
     * Time that a member has seen pass since it applied a lease's last command.
     *
     * @param stamp the index of that command. If the lease has had another one since, the time does not count.
     */
    record Aging(long id, long stamp, long passedMillis) {}

    /** Drops the history before a revision. */
    record Compact(long revision) implements Command {}

    /** Binds the state to a cluster. If it belonged to another one, revisions jump, so that none is used twice. */
    record Begin(long clusterId) implements Command {}

    /** Changes the limits. */
    record SetLimits(StoreLimits limits) implements Command {}

    /**
     * Publishes a text about a member, such as where it serves clients.
     *
     * @param members the ids of all members; the texts of others are dropped
     */
    record Advertise(long member, String text, List<Long> members) implements Command {}

    /** Runs a transaction that cannot write. Replies {@link Reply.Ran}. */
    record Read(Op.Txn txn) implements Question {}

    /** Reads the first entries of a read in ascending key order, as many as fit a reply. Replies {@link Reply.Ran}. */
    record Page(Op.Get get) implements Question {}

    /** Replies {@link Reply.OfLease}. */
    record Inspect(long id, boolean withKeys) implements Question {}

    /** Replies {@link Reply.Status}. */
    record Status() implements Question {}

    /** Waits until a key is the oldest in the span of a lock, or is gone. Replies {@link Reply.Turn}. */
    record AwaitTurn(Span queue, ByteString key, long createRevision) implements Question {}

    /** Waits for events. Replies {@link Reply.Changes}. */
    record AwaitChanges(Span span, Cursor from) implements Question {}

    /**
     * A place in the history.
     *
     * @param clusterId the cluster whose history it is, or 0 for any
     * @param skip how many of the revision's events, in any span, are already passed
     */
    record Cursor(long clusterId, long revision, long skip) {}
}
