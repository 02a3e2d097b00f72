package dev.coracle.etcd.internal.call;

import dev.coracle.RaftException;
import dev.coracle.codec.CodecException;
import dev.coracle.store.StoreException;
import dev.coracle.store.internal.client.StoreExceptionFactory;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The gRPC errors that etcd reports. etcd's clients recognize an error by its code and message, so the messages must
 * not change.
 */
public final class EtcdErrors {
    public static final Status NO_LEADER = etcd(Status.UNAVAILABLE, "no leader");
    public static final Status STOPPED = etcd(Status.UNAVAILABLE, "server stopped");
    public static final Status TOO_MANY_REQUESTS = etcd(Status.RESOURCE_EXHAUSTED, "too many requests");
    public static final Status COMPACTED = etcd(Status.OUT_OF_RANGE, "mvcc: required revision has been compacted");
    public static final Status TTL_TOO_LARGE = etcd(Status.OUT_OF_RANGE, "too large lease TTL");
    public static final Status SESSION_EXPIRED = Status.UNKNOWN.withDescription("mutex: session is expired");
    public static final Status NOT_ELECTED = Status.UNKNOWN.withDescription("election: not leader");
    public static final Status NOBODY_ELECTED = Status.UNKNOWN.withDescription("election: no leader");
    public static final Status NO_LEADER_KEY = Status.UNKNOWN.withDescription("\"leader\" field must be provided");
    public static final Status TOO_LARGE = etcd(Status.INVALID_ARGUMENT, "request is too large");
    public static final Status AUTH_NOT_ENABLED = etcd(Status.FAILED_PRECONDITION, "authentication is not enabled");
    public static final Status NOT_LEADER = etcd(Status.FAILED_PRECONDITION, "not leader");
    public static final Status BAD_TRANSFEREE = etcd(Status.FAILED_PRECONDITION, "bad leader transferee");

    public static final Status NO_REQUEST =
            Status.INVALID_ARGUMENT.withDescription("request: it is missing; send one message");
    static final Status BEHIND =
            Status.UNAVAILABLE.withDescription("this member is lagging behind its leader; use another member");

    private static final Status TIMED_OUT = etcd(Status.UNAVAILABLE, "request timed out");
    private static final Status NO_SPACE = etcd(Status.RESOURCE_EXHAUSTED, "mvcc: database space exceeded");

    private static final Logger LOG = LoggerFactory.getLogger(EtcdErrors.class);

    private EtcdErrors() {}

    /** Returns the gRPC status for a request's failure. */
    public static Status of(Throwable failure) {
        Throwable cause = StoreExceptionFactory.cause(failure);
        if (cause instanceof StatusRuntimeException known) {
            return known.getStatus();
        } else if (cause instanceof StoreException refusal) {
            return ofRefusal(refusal);
        } else if (cause instanceof RaftException raft) {
            return ofCluster(raft);
        } else if (cause instanceof CodecException malformed) {
            String text = String.valueOf(malformed.getMessage());
            return text.startsWith("RangeRequest.sort_")
                    ? etcd(Status.INVALID_ARGUMENT, "invalid sort option")
                    : Status.INVALID_ARGUMENT.withDescription("the request is malformed: " + text);
        } else if (cause instanceof RejectedExecutionException) {
            return STOPPED;
        }
        LOG.error("a call of etcd's API failed unexpectedly", cause);
        return cause instanceof OutOfMemoryError
                ? Status.UNAVAILABLE.withDescription("the member ran out of memory; a write may have taken effect")
                : Status.INTERNAL.withDescription("the call failed unexpectedly; see the member's log");
    }

    /**
     * Returns the status for a transient failure that persisted until the request timed out. The status code is always
     * UNAVAILABLE, because etcd's clients retry no other code.
     */
    static Status ofPassing(Throwable failure) {
        Status status = of(failure);
        return status.getCode() == Status.Code.UNAVAILABLE ? status : TIMED_OUT;
    }

    private static Status ofRefusal(StoreException refusal) {
        return switch (refusal.kind()) {
            case INVALID, NOT_A_NUMBER -> Status.INVALID_ARGUMENT.withDescription(refusal.getMessage());
            case EMPTY_KEY -> etcd(Status.INVALID_ARGUMENT, "key is not provided");
            case TOO_MANY_OPERATIONS -> etcd(Status.INVALID_ARGUMENT, "too many operations in txn request");
            case DUPLICATE_KEY -> etcd(Status.INVALID_ARGUMENT, "duplicate key given in txn request");
            case VALUE_GIVEN -> etcd(Status.INVALID_ARGUMENT, "value is provided");
            case LEASE_GIVEN -> etcd(Status.INVALID_ARGUMENT, "lease is provided");
            case KEY_NOT_FOUND -> etcd(Status.INVALID_ARGUMENT, "key not found");
            case REQUEST_TOO_LARGE -> TOO_LARGE;
            case RESULT_TOO_LARGE -> Status.RESOURCE_EXHAUSTED.withDescription(refusal.getMessage());
            case LEASE_NOT_FOUND -> etcd(Status.NOT_FOUND, "requested lease not found");
            case LEASE_EXISTS -> etcd(Status.FAILED_PRECONDITION, "lease already exists");
            case TTL_TOO_LARGE -> TTL_TOO_LARGE;
            case COMPACTED -> COMPACTED;
            case FUTURE_REVISION -> etcd(Status.OUT_OF_RANGE, "mvcc: required revision is a future revision");
            case FULL -> NO_SPACE;
            case OVERLOADED -> TOO_MANY_REQUESTS;
        };
    }

    private static Status ofCluster(RaftException failure) {
        if (failure.certainty().mayHaveTakenEffect()) {
            return TIMED_OUT;
        }
        boolean passing = failure.certainty() == RaftException.Certainty.RETRY;
        return switch (failure.kind()) {
            case NO_LEADER -> NO_LEADER;
            case TRANSFERRING, LOST -> etcd(Status.UNAVAILABLE, "leader changed");
            case OVERLOADED -> TOO_MANY_REQUESTS;
            case NO_SPACE -> NO_SPACE;
            case TOO_LARGE -> TOO_LARGE;
            case STOPPED -> STOPPED;
            case UNKNOWN, TIMED_OUT, SESSION_EXPIRED, RESULT_GONE -> TIMED_OUT;
            case REFUSED ->
                (passing ? Status.UNAVAILABLE : Status.FAILED_PRECONDITION).withDescription(failure.getMessage());
            case APPLICATION -> (passing ? Status.UNAVAILABLE : Status.INTERNAL).withDescription(failure.getMessage());
        };
    }

    private static Status etcd(Status code, String text) {
        return code.withDescription("etcdserver: " + text);
    }
}
