package dev.coracle.etcd.internal.service;

import com.google.protobuf.ByteString;
import dev.coracle.etcd.internal.wire.EtcdRequestParsers;
import dev.coracle.store.Compare;
import dev.coracle.store.Op;
import dev.coracle.store.Span;

/**
 * Helpers for the keys that form the queues of locks and elections. The oldest key with the prefix {@code name/} holds
 * the lock, or is the leader.
 */
final class LockQueueKeys {
    private static final ByteString SLASH = ByteString.copyFromUtf8("/");

    private LockQueueKeys() {}

    static Span of(ByteString name) {
        return Span.prefix(name.concat(SLASH));
    }

    /** Builds a transaction that applies only if the given queue key still exists and has not been recreated. */
    static Op.Txn ifPresent(EtcdRequestParsers.LeaderKey place) {
        return Op.when(Compare.createRevision(Span.of(place.key()), place.createRevision()));
    }

    static Op.Txn removal(EtcdRequestParsers.LeaderKey place) {
        return ifPresent(place).then(Op.delete(Span.of(place.key())));
    }
}
