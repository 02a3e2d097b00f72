package dev.coracle.scenarios.store;

import com.google.protobuf.ByteString;
import dev.coracle.RaftException;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import dev.coracle.store.StoreException;
import dev.coracle.testkit.Invariant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * Operations with which simulated users test a store whose members have little memory. One operation writes large
 * values to fill the store, and the other deletes those values again.
 */
public final class MemoryPressureOperations {
    /** The key range in which this class writes its large values. */
    public static final Span SPAN = Span.prefix("fill/");

    /** The size of the largest value that a simulated user writes to the store. */
    public static final int MAX_VALUE_BYTES = 8 << 10;

    private static final int MAX_CONCURRENT_PUTS = 8;

    private final SimulatedClientContext context;

    /**
     * The keys whose put the store has applied. Each key is put only once. It is therefore a bug if a key is in this
     * set although its client was told that the put certainly failed.
     */
    private final Set<ByteString> stored = new HashSet<>();

    private final Set<ByteString> refused = new HashSet<>();
    private int names;

    MemoryPressureOperations(SimulatedClientContext context) {
        this.context = context;
    }

    /** Returns an operation that writes {@code valueBytes} zero bytes to the key {@code name} within {@link #SPAN}. */
    public static Op.Put put(String name, int valueBytes) {
        return Op.put(SPAN.key().concat(ByteString.copyFromUtf8(name)), ByteString.copyFrom(new byte[valueBytes]));
    }

    List<SimulatedClientThread.Operation> all() {
        return List.of(this::fill, this::fill, this::fill, this::empty);
    }

    private void fill(SimulatedClientThread user, SplittableRandom random) throws InterruptedException {
        List<CompletableFuture<?>> puts = new ArrayList<>();
        for (int left = 1 + random.nextInt(MAX_CONCURRENT_PUTS); left > 0; left--) {
            Op.Put put = put(Integer.toString(++names), random.nextInt(MAX_VALUE_BYTES + 1));
            puts.add(user.keys().put(put).whenComplete((result, failure) -> {
                Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
                if (cause instanceof StoreException
                        || (cause instanceof RaftException e && !e.certainty().mayHaveTakenEffect())) {
                    refused.add(put.key());
                    requireNotBoth(put.key());
                }
            }));
        }
        user.join("Keys.put/1", CompletableFuture.allOf(puts.toArray(CompletableFuture<?>[]::new)));
    }

    private void empty(SimulatedClientThread user, SplittableRandom random) throws InterruptedException {
        user.join("Keys.delete/1", user.keys().delete(Op.delete(SPAN)));
    }

    void onPut(ByteString key) {
        if (SPAN.contains(key)) {
            stored.add(key);
            requireNotBoth(key);
        }
    }

    private void requireNotBoth(ByteString key) {
        if (stored.contains(key) && refused.contains(key)) {
            context.violated(
                    Invariant.LINEARIZABILITY,
                    key.toStringUtf8() + " is stored, although its put was reported as a certain failure");
        }
    }
}
