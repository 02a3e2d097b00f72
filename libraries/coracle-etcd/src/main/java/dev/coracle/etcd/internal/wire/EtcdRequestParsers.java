package dev.coracle.etcd.internal.wire;

import com.google.protobuf.ByteString;
import dev.coracle.codec.CodecException;
import dev.coracle.store.Span;
import dev.coracle.store.internal.model.Request;
import org.jspecify.annotations.Nullable;

/** Parsers for the protobuf requests of etcd's API. The key-value requests are parsed by {@link KvRequest} instead. */
public final class EtcdRequestParsers {
    /** The fields of etcd's {@code LeaseGrantRequest}, which creates a lease. */
    public record Grant(long id, long ttlSeconds) {}

    /** A request to wait for a lock or for an election: etcd's {@code LockRequest} or {@code CampaignRequest}. */
    public record QueueRequest(ByteString name, long lease, ByteString value) {}

    /** A {@code LeaderKey}, which identifies a candidate's position in an election. */
    public record LeaderKey(ByteString name, ByteString key, long createRevision, long lease) {}

    /**
     * A request of an election's leader to update its value or to resign: etcd's {@code ProclaimRequest} or
     * {@code ResignRequest}.
     */
    public record Proclamation(@Nullable LeaderKey leader, ByteString value) {}

    private static final ByteString LOWEST_KEY = ByteString.copyFrom(new byte[1]);

    private static final ProtobufRequestSchema GRANT =
            new ProtobufRequestSchema("LeaseGrantRequest").number(1, "TTL").number(2, "ID");
    private static final ProtobufRequestSchema INSPECT =
            new ProtobufRequestSchema("LeaseTimeToLiveRequest").number(1, "ID").number(2, "keys");
    private static final ProtobufRequestSchema CANDIDACY = new ProtobufRequestSchema("request")
            .bytes(1, "name")
            .number(2, "lease")
            .bytes(3, "value");
    private static final ProtobufRequestSchema PROCLAMATION =
            new ProtobufRequestSchema("request").bytes(1, "leader").bytes(2, "value");
    private static final ProtobufRequestSchema LEADER_KEY = new ProtobufRequestSchema("LeaderKey")
            .bytes(1, "name")
            .bytes(2, "key")
            .number(3, "rev")
            .number(4, "lease");
    private static final ProtobufRequestSchema WATCH = new ProtobufRequestSchema("WatchRequest")
            .bytes(1, "create_request")
            .bytes(2, "cancel_request")
            .bytes(3, "progress_request");
    private static final ProtobufRequestSchema WATCH_CANCEL =
            new ProtobufRequestSchema("WatchCancelRequest").number(1, "watch_id");
    private static final ProtobufRequestSchema WATCH_CREATE = new ProtobufRequestSchema("WatchCreateRequest")
            .bytes(1, "key")
            .bytes(2, "range_end")
            .number(3, "start_revision")
            .number(4, "progress_notify")
            .constants(5, "filters")
            .number(6, "prev_kv")
            .number(7, "watch_id")
            .number(8, "fragment");

    private EtcdRequestParsers() {}

    /** Returns a parser for a message whose only relevant field is a number in field 1. */
    public static RequestParser<Long> number(String message, String field) {
        ProtobufRequestSchema schema = new ProtobufRequestSchema(message).number(1, field);
        return bytes -> schema.decode(bytes).number(1);
    }

    /** Returns a parser for a message whose only relevant field is a byte string in field 1. */
    public static RequestParser<ByteString> bytes(String message, String field) {
        ProtobufRequestSchema schema = new ProtobufRequestSchema(message).bytes(1, field);
        return bytes -> schema.decode(bytes).bytes(1);
    }

    public static Grant grant(byte[] bytes) throws CodecException {
        ProtobufRequestSchema.Values values = GRANT.decode(bytes);
        return new Grant(values.number(2), values.number(1));
    }

    public static Request.Inspect inspect(byte[] bytes) throws CodecException {
        ProtobufRequestSchema.Values values = INSPECT.decode(bytes);
        return new Request.Inspect(values.number(1), values.flag(2));
    }

    public static QueueRequest queueRequest(byte[] bytes) throws CodecException {
        ProtobufRequestSchema.Values values = CANDIDACY.decode(bytes);
        return new QueueRequest(values.bytes(1), values.number(2), values.bytes(3));
    }

    public static Proclamation proclamation(byte[] bytes) throws CodecException {
        ProtobufRequestSchema.Values values = PROCLAMATION.decode(bytes);
        ProtobufRequestSchema.Values key = values.message(1, LEADER_KEY);
        return new Proclamation(
                values.hasBytes(1) ? new LeaderKey(key.bytes(1), key.bytes(2), key.number(3), key.number(4)) : null,
                values.bytes(2));
    }

    public static WatchRequest watch(byte[] bytes) throws CodecException {
        ProtobufRequestSchema.Values values = WATCH.decode(bytes);
        if (values.hasBytes(1)) {
            ProtobufRequestSchema.Values create = values.message(1, WATCH_CREATE);
            return new WatchRequest.Create(
                    new Span(create.bytes(1).isEmpty() ? LOWEST_KEY : create.bytes(1), create.bytes(2)),
                    create.number(3),
                    create.number(7),
                    !create.includes(5, 0),
                    !create.includes(5, 1),
                    create.flag(6),
                    create.flag(4),
                    create.flag(8));
        } else if (values.hasBytes(2)) {
            return new WatchRequest.Cancel(values.message(2, WATCH_CANCEL).number(1));
        }
        return values.hasBytes(3) ? new WatchRequest.Progress() : new WatchRequest.Unknown();
    }
}
