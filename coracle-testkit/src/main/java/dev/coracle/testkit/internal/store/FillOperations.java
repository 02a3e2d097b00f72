package dev.coracle.testkit.internal.store;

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

/** The users' operations that fill small heaps with large values and empty them again. */
public final class FillOperations {
    /** The range of the keys with large values. */
    public static final Span SPAN = Span.prefix("fill/");

    /** The size of the largest value that any user writes. */
    public static final int MAX_VALUE_BYTES = 8 << 10;

    private static final int MAX_CONCURRENT_PUTS = 8;

    private final UserContext context;

    /** The keys that were stored, and those whose put has certainly failed. Each key is put once, so none is in both. */
    private final Set<ByteString> stored = new HashSet<>();

    private final Set<ByteString> refused = new HashSet<>();
    private int names;

    FillOperations(UserContext context) {
        this.context = context;
    }

    /** Returns a put of a key in {@link #SPAN} with a value of the given size. */
    public static Op.Put put(String name, int valueBytes) {
        return Op.put(SPAN.key().concat(ByteString.copyFromUtf8(name)), ByteString.copyFrom(new byte[valueBytes]));
    }

    List<User.Operation> all() {
        return List.of(this::fill, this::fill, this::fill, this::empty);
    }

    private void fill(User user, SplittableRandom random) throws InterruptedException {
        List<CompletableFuture<?>> puts = new ArrayList<>();
        for (int left = 1 + random.nextInt(MAX_CONCURRENT_PUTS); left > 0; left--) {
            Op.Put put = put(Integer.toString(++names), random.nextInt(MAX_VALUE_BYTES + 1));
            puts.add(user.keys().put(put).whenComplete((result, failure) -> {
                Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
                if (cause instanceof StoreException
                        || (cause instanceof RaftException e && e.certainty() != RaftException.Certainty.UNKNOWN)) {
                    refused.add(put.key());
                    requireNotBoth(put.key());
                }
            }));
        }
        user.join("Keys.put/1", CompletableFuture.allOf(puts.toArray(CompletableFuture<?>[]::new)));
    }

    private void empty(User user, SplittableRandom random) throws InterruptedException {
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
