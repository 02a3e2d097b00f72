package dev.coracle.etcd.internal.wire;

import com.google.protobuf.ByteString;
import dev.coracle.Member;
import dev.coracle.RaftStatus;
import dev.coracle.store.Event;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Lease;
import dev.coracle.store.Result;
import dev.coracle.store.StoreStatus;
import dev.coracle.store.internal.wire.ByteStringField;
import dev.coracle.store.internal.wire.EtcdResultCodec;
import java.util.List;
import java.util.function.Function;

/**
 * Factory methods for etcd's responses. Most return only the body of a response, which consists of the fields after the
 * header.
 */
public final class EtcdResponseFactory {
    /** The watch ID in a response that does not concern a particular watch. */
    public static final long NO_WATCH = -1;

    /** The version of etcd whose API is served. Clients use it to decide which features are available. */
    public static final String VERSION = "3.6.0";

    /** The minimum database size reported. etcd never reports 0, and etcdctl divides by the size. */
    private static final long MIN_SIZE_BYTES = 1;

    private static final int NOSPACE = 1;

    private EtcdResponseFactory() {}

    /** The response to a range, a put, a deletion or a transaction. */
    public static ResponseBodyWriter result(Result result) {
        return out -> EtcdResultCodec.writeBody(result, out);
    }

    /** Returns a non-final {@code RangeStream} response, which contains only entries. */
    public static EtcdResponse chunk(List<KeyValue> entries) {
        return EtcdResponse.of(
                out -> out.message(1, ResponseBodyWriter.CODEC, result(new Result.Get(0, entries, 0, false))));
    }

    /**
     * Returns the final response of a {@code RangeStream} call, which contains the header and the remaining results.
     */
    public static EtcdResponse lastChunk(EtcdResponseHeader header, Result.Get rest) {
        return EtcdResponse.of(out -> out.message(1, ResponseBodyWriter.CODEC, range -> {
            range.message(1, ResponseBodyWriter.CODEC, header);
            EtcdResultCodec.writeBody(rest, range);
        }));
    }

    /** Returns the body of the response to a request that grants or renews a lease. */
    public static ResponseBodyWriter lease(long id, long ttlSeconds) {
        return out -> {
            out.int64(2, id);
            out.int64(3, ttlSeconds);
        };
    }

    public static ResponseBodyWriter timeToLive(Lease lease) {
        return out -> {
            lease(lease.id(), lease.remaining().toSeconds()).writeTo(out);
            out.int64(4, lease.ttl().toSeconds());
            for (ByteString key : lease.keys()) {
                ByteStringField.write(out, 5, key);
            }
        };
    }

    public static ResponseBodyWriter leases(Iterable<Long> ids) {
        return out -> {
            for (long id : ids) {
                out.message(2, ResponseBodyWriter.CODEC, status -> status.int64(1, id));
            }
        };
    }

    public static ResponseBodyWriter locked(ByteString key) {
        return out -> ByteStringField.write(out, 2, key);
    }

    public static ResponseBodyWriter elected(EtcdRequestParsers.LeaderKey leader) {
        return out -> out.message(2, ResponseBodyWriter.CODEC, key -> {
            ByteStringField.write(key, 1, leader.name());
            ByteStringField.write(key, 2, leader.key());
            key.int64(3, leader.createRevision());
            key.int64(4, leader.lease());
        });
    }

    public static ResponseBodyWriter leader(KeyValue entry) {
        return out -> out.message(2, EtcdResultCodec.ENTRY, entry);
    }

    public static ResponseBodyWriter members(List<Member> members, Function<Member, List<String>> clientUrls) {
        return out -> {
            for (Member member : members) {
                out.message(2, ResponseBodyWriter.CODEC, fields -> {
                    fields.uint64(1, member.id());
                    fields.string(2, "coracle-" + Long.toUnsignedString(member.id()));
                    fields.string(3, "coracle://" + member.address());
                    fields.strings(4, clientUrls.apply(member));
                    fields.bool(5, member.role() == Member.Role.LEARNER);
                });
            }
        };
    }

    public static ResponseBodyWriter status(RaftStatus raft, StoreStatus store, List<String> errors) {
        boolean learner = raft.members().stream()
                .anyMatch(member -> member.id() == raft.id() && member.role() == Member.Role.LEARNER);
        return out -> {
            out.string(2, VERSION);
            out.int64(3, Math.max(MIN_SIZE_BYTES, store.liveBytes() + store.historyBytes()));
            out.uint64(4, raft.leader());
            out.uint64(5, raft.commit());
            out.uint64(6, raft.term());
            out.uint64(7, raft.applied());
            out.strings(8, errors);
            out.int64(9, Math.max(MIN_SIZE_BYTES, store.liveBytes()));
            out.bool(10, learner);
            out.string(11, VERSION);
            out.int64(12, store.limits().liveBytes());
        };
    }

    public static ResponseBodyWriter noSpaceAlarm(long memberId) {
        return out -> out.message(2, ResponseBodyWriter.CODEC, alarm -> {
            alarm.uint64(1, memberId);
            alarm.int64(2, NOSPACE);
        });
    }

    /**
     * Returns the response that says that authentication is disabled. Its auth revision is 1, as on an etcd server that
     * has never had a user.
     */
    public static ResponseBodyWriter authDisabled() {
        return out -> out.uint64(3, 1);
    }

    public static ResponseBodyWriter watchCreated(long id) {
        return out -> {
            out.int64(2, id);
            out.bool(3, true);
        };
    }

    public static ResponseBodyWriter watchRefused(String reason) {
        return out -> {
            watchCreated(NO_WATCH).writeTo(out);
            out.bool(4, true);
            out.string(6, reason);
        };
    }

    /**
     * Returns the response that tells a client that its watch has been canceled. {@code compactedRevision} is 0 if the
     * client asked for the cancellation. Otherwise the watch was canceled because the history before that revision has
     * been compacted.
     */
    public static ResponseBodyWriter watchCanceled(long id, long compactedRevision) {
        return out -> {
            out.int64(2, id);
            out.bool(4, true);
            out.int64(5, compactedRevision);
        };
    }

    /**
     * Returns the response that cancels a watch because one revision's events are too large for a response. The
     * response claims that the revision was compacted, because etcd's Go client reports no error otherwise. That also
     * leads the client to the right remedy: read the keys again, and start a new watch from there.
     */
    public static ResponseBodyWriter watchOverflowed(long id, long revision, long maxBytes) {
        return out -> {
            watchCanceled(id, revision + 1).writeTo(out);
            out.string(
                    6,
                    "revision: the events of " + revision + " take more than the " + maxBytes
                            + " bytes that a response may have; watch with the option fragment");
        };
    }

    /**
     * Returns a response with a watch's events. Without events, it reports progress up to the header's revision.
     *
     * @param continued whether the next response is another fragment of this one
     */
    public static ResponseBodyWriter events(long id, List<Event> events, boolean continued) {
        return out -> {
            out.int64(2, id);
            out.bool(7, continued);
            for (Event event : events) {
                out.message(11, EtcdResultCodec.EVENT, event);
            }
        };
    }
}
