package dev.coracle.store.internal.model;

import com.google.protobuf.ByteString;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import dev.coracle.store.StoreLimits;
import java.util.List;

/** A command or a query for the store's state machine. */
public sealed interface Request {
    /** A request that may change the state, and therefore goes through the log. */
    sealed interface Command extends Request {}

    /** A read-only request, or query. */
    sealed interface Question extends Request {}

    /**
     * A decoded request that has fields unknown to this version. Only the decoder creates it, and it is never sent.
     *
     * @param known the request without the unknown fields, which is how older releases read it
     * @param unknown a description of the first unknown field
     */
    record Partial(Request known, String unknown) implements Request {}

    /** Runs a transaction. The reply is a {@link StoreResponse.Ran}. */
    record Write(Op.Txn txn) implements Command {}

    /** Creates a lease. If the ID is 0, the store chooses one. The reply is a {@link StoreResponse.OfLease}. */
    record Grant(long id, long ttlMillis) implements Command {}

    /** Resets a lease's remaining time to its TTL. The reply is a {@link StoreResponse.OfLease}. */
    record Renew(long id) implements Command {}

    /** Ends a lease and deletes its keys. The reply is a {@link StoreResponse.Done}. */
    record Revoke(long id) implements Command {}

    /** Subtracts elapsed time from leases, and expires those that have none left. */
    record Age(List<Aging> leases) implements Command {}

    /**
     * The time to subtract from one lease. A member measures it from the moment at which it applied the lease's most
     * recent command.
     *
     * @param stamp the log index of that command. If a newer command has been applied to the lease since, the elapsed
     *     time is ignored
     */
    record Aging(long id, long stamp, long passedMillis) {}

    /** Drops the history before the given revision. */
    record Compact(long revision) implements Command {}

    /**
     * Records the cluster's ID in the state. If the state was restored from another cluster, the store's revision jumps
     * ahead, so that no revision number is reused.
     */
    record Begin(long clusterId) implements Command {
        /** Assigns an empty store to a fictitious cluster, so that every release raises the revision at the next one. */
        public static final Begin PLACEHOLDER = new Begin(-1);
    }

    /** Changes the store's size limits. */
    record SetLimits(StoreLimits limits) implements Command {}

    /**
     * Publishes a string about a member, such as the address at which it serves clients.
     *
     * @param members the IDs of all current members; the strings of other members are removed
     */
    record Advertise(long member, String text, List<Long> members) implements Command {}

    /** Runs a read-only transaction. The reply is a {@link StoreResponse.Ran}. */
    record Read(Op.Txn txn) implements Question {}

    /** Reads the first page of a key range, in ascending key order. The reply is a {@link StoreResponse.Ran}. */
    record Page(Op.Get get) implements Question {}

    /** Reads a lease's TTL and remaining time, and optionally its keys. The reply is a {@link StoreResponse.OfLease}. */
    record Inspect(long id, boolean withKeys) implements Question {}

    /** Reads the store's size and limits. The reply is a {@link StoreResponse.Status}. */
    record Status() implements Question {}

    /**
     * A query that waits until {@code key} is the oldest key in a lock's queue, or until {@code key} has been deleted.
     * The reply is a {@link StoreResponse.Turn}.
     */
    record AwaitTurn(Span queue, ByteString key, long createRevision) implements Question {}

    /** Waits for events in a key range. The reply is a {@link StoreResponse.Changes}. */
    record AwaitChanges(Span span, Cursor from) implements Question {}

    /**
     * A watch's position in the store's event history.
     *
     * @param clusterId the ID of the cluster that the history belongs to, or 0 for any cluster
     * @param skip how many events of {@code revision} have already been read, counting those outside the watched key
     *     range too
     */
    record Cursor(long clusterId, long revision, long skip) {}
}
