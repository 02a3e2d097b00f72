package dev.coracle.store.internal.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.coracle.EntryInfo;
import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.StoreException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;

/** A state to which a test applies one command after the other. */
public final class Applying {
    public StoreState state;
    public long index;
    public Instant time = Instant.EPOCH;
    public StoreCommandApplier last;

    public Applying() {
        this(StoreState.empty(), 0);
        apply(new Request.Begin(7));
    }

    public Applying(StoreState state, long index) {
        this.state = state;
        this.index = index;
    }

    public static ByteString bytes(String text) {
        return ByteString.copyFrom(text, StandardCharsets.ISO_8859_1);
    }

    public StoreResponse apply(Request request) {
        last = new StoreCommandApplier(state, request, EntryInfo.of(++index, time));
        state = last.state();
        return last.reply();
    }

    public Result.Txn run(Op.Txn txn) {
        return ((StoreResponse.Ran) apply(new Request.Write(txn))).result();
    }

    public Result.Txn write(Op... operations) {
        return run(Op.all(operations));
    }

    public Result.Get get(Op.Get get) {
        return (Result.Get) ReadAndConditionExecutor.bounded()
                .read(state, Op.all(get))
                .results()
                .get(0);
    }

    public List<String> keys(Op.Get get) {
        return get(get).entries().stream()
                .map(entry -> entry.key().toString(StandardCharsets.ISO_8859_1))
                .toList();
    }

    public long grant(long ttlMillis) {
        return ((StoreResponse.OfLease) apply(new Request.Grant(0, ttlMillis)))
                .lease()
                .id();
    }

    /** The kind of a refusal, which must have changed nothing. */
    public StoreException.Kind refusal(Request request) {
        StoreState before = state;
        StoreResponse reply = apply(request);
        assertThat(reply).isInstanceOf(StoreResponse.Refused.class);
        assertThat(state).isSameAs(before);
        return ((StoreResponse.Refused) reply).kind();
    }

    public StoreException.Kind refusal(Op... operations) {
        return refusal(new Request.Write(Op.all(operations)));
    }
}
