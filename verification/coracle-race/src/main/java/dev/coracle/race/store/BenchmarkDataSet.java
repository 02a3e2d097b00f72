package dev.coracle.race.store;

import com.google.protobuf.ByteString;
import dev.coracle.race.BenchmarkFailedException;
import dev.coracle.race.ConcurrentJobRunner;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import dev.coracle.store.Store;
import dev.coracle.store.Watch;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;

/**
 * The test data for the store benchmark. It consists of keys, one held lock for every 10 keys, and one watch for every
 * 100 keys. This class also sends the measured requests, each for a random key.
 */
final class BenchmarkDataSet {
    static final int MOST_KEYS = 100_000;
    static final int VALUE_BYTES = 128;
    static final int KEYS_PER_LOCK = 10;
    static final int KEYS_PER_WATCH = 100;

    private static final int THREADS = 256;
    private static final int BATCH = 1_000;
    private static final ByteString VALUE = ByteString.copyFrom(new byte[VALUE_BYTES]);

    private final Store store;
    private final int keys;
    private final List<Watch> watches = new ArrayList<>();

    /**
     * Creates an instance for the given number of keys, without writing any data yet. The requests that the benchmark
     * measures are sent through {@code store}.
     */
    BenchmarkDataSet(Store store, int keys) {
        this.store = store;
        this.keys = keys;
    }

    /**
     * Loads the test data into the store through the client {@code resident}. Writes the keys, acquires the locks, and
     * opens the watches so that exactly one watch covers each key.
     */
    void settle(Store resident) throws InterruptedException, ExecutionException {
        // Always make MOST_KEYS puts, overwriting keys if there are fewer. Small and large data sets then get the same
        // revision history size and the same JIT warm-up.
        for (int first = 0; first < MOST_KEYS; first += BATCH) {
            IntStream.range(first, first + BATCH)
                    .mapToObj(number -> put(resident, number % keys))
                    .toList()
                    .forEach(CompletableFuture::join);
        }
        ConcurrentJobRunner.run(THREADS, keys / KEYS_PER_LOCK, number -> {
            var unused = resident.lock("held-" + number).acquire();
        });
        long next = resident.status().revision() + 1;
        for (int number = 0; number < keys; number += KEYS_PER_WATCH) {
            watches.add(resident.keys().watch(Span.prefix(prefix(number)), next, events -> {}));
        }
    }

    /** Throws unless the connection that loaded the test data still has all its locks and watches. */
    void requireIntact(Store resident) throws BenchmarkFailedException {
        int holds = resident.activity().holders();
        if (holds != keys / KEYS_PER_LOCK) {
            throw new BenchmarkFailedException(holds + " of " + keys / KEYS_PER_LOCK + " holds are left");
        }
        for (Watch watch : watches) {
            String end = watch.ended()
                    .handle((closed, failure) -> String.valueOf(failure))
                    .getNow("");
            if (!end.isEmpty()) {
                throw new BenchmarkFailedException("a watch has ended: " + end);
            }
        }
    }

    CompletableFuture<?> put() {
        return put(store, random());
    }

    private static CompletableFuture<?> put(Store through, int number) {
        return through.keys().put(Op.put(key(number), VALUE));
    }

    CompletableFuture<?> get() {
        return store.keys().get(Op.get(Span.of(key(random()))));
    }

    /** Synchronously acquires and releases an uncontended lock. */
    CompletableFuture<?> acquireAndRelease() {
        try {
            store.lock("held-" + random() / KEYS_PER_LOCK + "-free").acquire().close();
            return CompletableFuture.completedFuture(true);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return CompletableFuture.failedFuture(e);
        }
    }

    private int random() {
        return ThreadLocalRandom.current().nextInt(keys);
    }

    private static ByteString key(int number) {
        return ByteString.copyFromUtf8(prefix(number) + number % KEYS_PER_WATCH);
    }

    private static String prefix(int number) {
        return "key/" + number / KEYS_PER_WATCH + "/";
    }
}
