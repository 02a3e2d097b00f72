package dev.coracle.etcd.internal.service;

import com.google.protobuf.ByteString;
import dev.coracle.etcd.internal.wire.Parsers;
import dev.coracle.store.Compare;
import dev.coracle.store.Op;
import dev.coracle.store.Span;

/** The keys of locks and elections. The oldest key below {@code name/} holds the lock, or leads. */
final class Queues {
    private static final ByteString SLASH = ByteString.copyFromUtf8("/");

    private Queues() {}

    static Span of(ByteString name) {
        return Span.prefix(name.concat(SLASH));
    }

    /** Begins a transaction that succeeds if the place still exists. */
    static Op.Txn ifPresent(Parsers.LeaderKey place) {
        return Op.when(Compare.createRevision(Span.of(place.key()), place.createRevision()));
    }

    static Op.Txn removal(Parsers.LeaderKey place) {
        return ifPresent(place).then(Op.delete(Span.of(place.key())));
    }
}
