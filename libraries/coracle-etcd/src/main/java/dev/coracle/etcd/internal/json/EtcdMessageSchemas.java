package dev.coracle.etcd.internal.json;

import static dev.coracle.etcd.internal.json.ProtobufMessageSchema.Type.BOOL;
import static dev.coracle.etcd.internal.json.ProtobufMessageSchema.Type.BYTES;
import static dev.coracle.etcd.internal.json.ProtobufMessageSchema.Type.ENUM;
import static dev.coracle.etcd.internal.json.ProtobufMessageSchema.Type.INT64;
import static dev.coracle.etcd.internal.json.ProtobufMessageSchema.Type.STRING;
import static dev.coracle.etcd.internal.json.ProtobufMessageSchema.Type.UINT64;

/**
 * Describes the protobuf message types of the etcd API that this server implements. The types come from etcd's
 * {@code rpc.proto}, {@code kv.proto}, {@code v3lock.proto} and {@code v3election.proto}.
 */
public final class EtcdMessageSchemas {
    public static final ProtobufMessageSchema EMPTY = new ProtobufMessageSchema();
    private static final ProtobufMessageSchema HEADER = new ProtobufMessageSchema()
            .with(1, "cluster_id", UINT64)
            .with(2, "member_id", UINT64)
            .with(3, "revision", INT64)
            .with(4, "raft_term", UINT64);
    private static final ProtobufMessageSchema KEY_VALUE = new ProtobufMessageSchema()
            .with(1, "key", BYTES)
            .with(2, "create_revision", INT64)
            .with(3, "mod_revision", INT64)
            .with(4, "version", INT64)
            .with(5, "value", BYTES)
            .with(6, "lease", INT64);
    public static final ProtobufMessageSchema HEADER_ONLY = response();

    public static final ProtobufMessageSchema RANGE = new ProtobufMessageSchema()
            .with(1, "key", BYTES)
            .with(2, "range_end", BYTES)
            .with(3, "limit", INT64)
            .with(4, "revision", INT64)
            .withEnum(5, "sort_order", "NONE", "ASCEND", "DESCEND")
            .withEnum(6, "sort_target", "KEY", "VERSION", "CREATE", "MOD", "VALUE")
            .with(7, "serializable", BOOL)
            .with(8, "keys_only", BOOL)
            .with(9, "count_only", BOOL)
            .with(10, "min_mod_revision", INT64)
            .with(11, "max_mod_revision", INT64)
            .with(12, "min_create_revision", INT64)
            .with(13, "max_create_revision", INT64);
    public static final ProtobufMessageSchema RANGE_RESPONSE =
            response().withList(2, "kvs", KEY_VALUE).with(3, "more", BOOL).with(4, "count", INT64);
    public static final ProtobufMessageSchema PUT = new ProtobufMessageSchema()
            .with(1, "key", BYTES)
            .with(2, "value", BYTES)
            .with(3, "lease", INT64)
            .with(4, "prev_kv", BOOL)
            .with(5, "ignore_value", BOOL)
            .with(6, "ignore_lease", BOOL);
    public static final ProtobufMessageSchema PUT_RESPONSE = response().with(2, "prev_kv", KEY_VALUE);
    public static final ProtobufMessageSchema DELETE = new ProtobufMessageSchema()
            .with(1, "key", BYTES)
            .with(2, "range_end", BYTES)
            .with(3, "prev_kv", BOOL);
    public static final ProtobufMessageSchema DELETE_RESPONSE =
            response().with(2, "deleted", INT64).withList(3, "prev_kvs", KEY_VALUE);
    public static final ProtobufMessageSchema COMPACT =
            new ProtobufMessageSchema().with(1, "revision", INT64).with(2, "physical", BOOL);
    private static final ProtobufMessageSchema COMPARE = new ProtobufMessageSchema()
            .withEnum(1, "result", "EQUAL", "GREATER", "LESS", "NOT_EQUAL")
            .withEnum(2, "target", "VERSION", "CREATE", "MOD", "VALUE", "LEASE")
            .with(3, "key", BYTES)
            .with(4, "version", INT64)
            .with(5, "create_revision", INT64)
            .with(6, "mod_revision", INT64)
            .with(7, "value", BYTES)
            .with(8, "lease", INT64)
            .with(64, "range_end", BYTES);
    private static final ProtobufMessageSchema OPERATION = new ProtobufMessageSchema()
            .with(1, "request_range", RANGE)
            .with(2, "request_put", PUT)
            .with(3, "request_delete_range", DELETE);
    private static final ProtobufMessageSchema RESULT = new ProtobufMessageSchema()
            .with(1, "response_range", RANGE_RESPONSE)
            .with(2, "response_put", PUT_RESPONSE)
            .with(3, "response_delete_range", DELETE_RESPONSE);
    public static final ProtobufMessageSchema TXN = new ProtobufMessageSchema()
            .withList(1, "compare", COMPARE)
            .withList(2, "success", OPERATION)
            .withList(3, "failure", OPERATION);
    public static final ProtobufMessageSchema TXN_RESPONSE =
            response().with(2, "succeeded", BOOL).withList(3, "responses", RESULT);

    private static final ProtobufMessageSchema WATCH_CREATE = new ProtobufMessageSchema()
            .with(1, "key", BYTES)
            .with(2, "range_end", BYTES)
            .with(3, "start_revision", INT64)
            .with(4, "progress_notify", BOOL)
            .withList(5, "filters", ENUM, "NOPUT", "NODELETE")
            .with(6, "prev_kv", BOOL)
            .with(7, "watch_id", INT64)
            .with(8, "fragment", BOOL);
    private static final ProtobufMessageSchema WATCH_CANCEL = new ProtobufMessageSchema().with(1, "watch_id", INT64);
    public static final ProtobufMessageSchema WATCH = new ProtobufMessageSchema()
            .with(1, "create_request", WATCH_CREATE)
            .with(2, "cancel_request", WATCH_CANCEL)
            .with(3, "progress_request", EMPTY);
    private static final ProtobufMessageSchema EVENT = new ProtobufMessageSchema()
            .withEnum(1, "type", "PUT", "DELETE")
            .with(2, "kv", KEY_VALUE)
            .with(3, "prev_kv", KEY_VALUE);
    public static final ProtobufMessageSchema WATCH_RESPONSE = response()
            .with(2, "watch_id", INT64)
            .with(3, "created", BOOL)
            .with(4, "canceled", BOOL)
            .with(5, "compact_revision", INT64)
            .with(6, "cancel_reason", STRING)
            .with(7, "fragment", BOOL)
            .withList(11, "events", EVENT);

    public static final ProtobufMessageSchema GRANT =
            new ProtobufMessageSchema().with(1, "TTL", INT64).with(2, "ID", INT64);
    public static final ProtobufMessageSchema LEASE = new ProtobufMessageSchema().with(1, "ID", INT64);
    public static final ProtobufMessageSchema TIME_TO_LIVE =
            new ProtobufMessageSchema().with(1, "ID", INT64).with(2, "keys", BOOL);
    public static final ProtobufMessageSchema LEASE_RESPONSE = response()
            .with(2, "ID", INT64)
            .with(3, "TTL", INT64)
            .with(4, "grantedTTL", INT64)
            .withList(5, "keys", BYTES);
    public static final ProtobufMessageSchema LEASES_RESPONSE = response().withList(2, "leases", LEASE);

    public static final ProtobufMessageSchema LOCK =
            new ProtobufMessageSchema().with(1, "name", BYTES).with(2, "lease", INT64);
    public static final ProtobufMessageSchema LOCK_RESPONSE = response().with(2, "key", BYTES);
    public static final ProtobufMessageSchema UNLOCK = new ProtobufMessageSchema().with(1, "key", BYTES);
    private static final ProtobufMessageSchema LEADER_KEY = new ProtobufMessageSchema()
            .with(1, "name", BYTES)
            .with(2, "key", BYTES)
            .with(3, "rev", INT64)
            .with(4, "lease", INT64);
    public static final ProtobufMessageSchema CAMPAIGN = new ProtobufMessageSchema()
            .with(1, "name", BYTES)
            .with(2, "lease", INT64)
            .with(3, "value", BYTES);
    public static final ProtobufMessageSchema CAMPAIGN_RESPONSE = response().with(2, "leader", LEADER_KEY);
    public static final ProtobufMessageSchema PROCLAIM =
            new ProtobufMessageSchema().with(1, "leader", LEADER_KEY).with(2, "value", BYTES);
    public static final ProtobufMessageSchema RESIGN = new ProtobufMessageSchema().with(1, "leader", LEADER_KEY);
    public static final ProtobufMessageSchema LEADER = new ProtobufMessageSchema().with(1, "name", BYTES);
    public static final ProtobufMessageSchema LEADER_RESPONSE = response().with(2, "kv", KEY_VALUE);

    private static final ProtobufMessageSchema MEMBER = new ProtobufMessageSchema()
            .with(1, "ID", UINT64)
            .with(2, "name", STRING)
            .withList(3, "peerURLs", STRING)
            .withList(4, "clientURLs", STRING)
            .with(5, "isLearner", BOOL);
    public static final ProtobufMessageSchema MEMBERS = new ProtobufMessageSchema().with(1, "linearizable", BOOL);
    public static final ProtobufMessageSchema MEMBERS_RESPONSE = response().withList(2, "members", MEMBER);
    public static final ProtobufMessageSchema STATUS_RESPONSE = response()
            .with(2, "version", STRING)
            .with(3, "dbSize", INT64)
            .with(4, "leader", UINT64)
            .with(5, "raftIndex", UINT64)
            .with(6, "raftTerm", UINT64)
            .with(7, "raftAppliedIndex", UINT64)
            .withList(8, "errors", STRING)
            .with(9, "dbSizeInUse", INT64)
            .with(10, "isLearner", BOOL)
            .with(11, "storageVersion", STRING)
            .with(12, "dbSizeQuota", INT64);
    public static final ProtobufMessageSchema ALARM = new ProtobufMessageSchema()
            .withEnum(1, "action", "GET", "ACTIVATE", "DEACTIVATE")
            .with(2, "memberID", UINT64)
            .withEnum(3, "alarm", "NONE", "NOSPACE", "CORRUPT");
    private static final ProtobufMessageSchema ALARM_MEMBER =
            new ProtobufMessageSchema().with(1, "memberID", UINT64).withEnum(2, "alarm", "NONE", "NOSPACE", "CORRUPT");
    public static final ProtobufMessageSchema ALARM_RESPONSE = response().withList(2, "alarms", ALARM_MEMBER);
    public static final ProtobufMessageSchema MOVE_LEADER = new ProtobufMessageSchema().with(1, "targetID", UINT64);
    public static final ProtobufMessageSchema AUTH_STATUS_RESPONSE =
            response().with(2, "enabled", BOOL).with(3, "authRevision", UINT64);

    static {
        // Add these fields last, because the schemas are recursive: a transaction contains operations, and an operation
        // may be a transaction.
        OPERATION.with(4, "request_txn", TXN);
        RESULT.with(4, "response_txn", TXN_RESPONSE);
    }

    private EtcdMessageSchemas() {}

    private static ProtobufMessageSchema response() {
        return new ProtobufMessageSchema().with(1, "header", HEADER);
    }
}
