package dev.coracle.lab.torture;

import dev.coracle.Codec;
import dev.coracle.RaftException;
import dev.coracle.lab.torture.ClusterTortureRun.Check;
import dev.coracle.store.Store;
import dev.coracle.store.StoreMap;
import dev.coracle.testkit.history.Counter;
import dev.coracle.testkit.history.KeyValueMap;
import dev.coracle.testkit.history.LinearizabilityChecker;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Client threads in this process that continuously use a map and a counter in the store, each over its own connection.
 */
final class MapAndCounterWorkload implements AutoCloseable {
    private static final String MAP = "map";
    private static final String COUNTER = "sum";
    private static final int CLIENTS = 3;
    private static final int KEYS = 3;
    private static final int REST_MILLIS = 20;
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private final HistoryRecordingCaller<KeyValueMap.Input<Integer, Long>, @Nullable Object> mapCalls =
            new HistoryRecordingCaller<>(System::nanoTime);
    private final HistoryRecordingCaller<Counter.Input, Long> counterCalls =
            new HistoryRecordingCaller<>(System::nanoTime);
    private final AtomicLong values = new AtomicLong();
    private final List<Store> stores = new ArrayList<>();
    private final List<RepeatingTaskThread> threads = new ArrayList<>();

    static long revision(Store store) {
        return patiently(store::status).revision();
    }

    /** Makes an idempotent call, and retries it after cluster failures for up to a minute. */
    static <T> T patiently(Supplier<T> call) {
        long beginNanos = System.nanoTime();
        while (true) {
            try {
                return call.get();
            } catch (RaftException | CompletionException e) {
                boolean clusterFailed = e instanceof RaftException || e.getCause() instanceof RaftException;
                if (!clusterFailed || System.nanoTime() - beginNanos > PATIENCE.toNanos()) {
                    throw e;
                }
            }
        }
    }

    void start(List<String> addresses, long seed) {
        for (int i = 1; i <= CLIENTS; i++) {
            String client = "client " + i;
            Store store = Store.connect(addresses);
            SplittableRandom random = new SplittableRandom(seed + i);
            stores.add(store);
            threads.add(RepeatingTaskThread.start(client, () -> {
                useMap(client, store.map(MAP, Codec.int64()), random);
                useCounter(client, store, random);
                Thread.sleep(REST_MILLIS);
            }));
        }
    }

    // Suppresses a false warning: the null checker does not track nullness through type arguments.
    @SuppressWarnings("NullAway")
    private void useMap(String client, StoreMap<Long> map, SplittableRandom random) {
        int key = random.nextInt(KEYS);
        String text = String.valueOf(key);
        if (random.nextBoolean()) {
            mapCalls.make(client, KeyValueMap.get(key), () -> map.get(text).orElse(null));
        } else {
            long value = values.incrementAndGet();
            mapCalls.make(client, KeyValueMap.put(key, value), () -> {
                map.put(text, value);
                return null;
            });
        }
    }

    private void useCounter(String client, Store store, SplittableRandom random) {
        if (random.nextBoolean()) {
            counterCalls.make(
                    client, Counter.read(), () -> store.counter(COUNTER).get());
        } else {
            // Add a large random number, so that each sum identifies the additions that it contains. With small
            // numbers, an addition that was applied twice could be mistaken for another addition whose outcome is
            // unknown.
            long delta = random.nextLong(1, Integer.MAX_VALUE);
            counterCalls.make(
                    client, Counter.add(delta), () -> store.counter(COUNTER).add(delta));
        }
    }

    /** Waits for the calls in progress, reads all data one last time, and returns the store's final revision. */
    long stop() {
        threads.forEach(RepeatingTaskThread::stop);
        threads.forEach(thread -> thread.ended().join());
        readBack(stores.get(0));
        return revision(stores.get(0));
    }

    /** Reads every key and the counter, so that the history includes the state after the last fault. */
    // Suppresses a false warning: the null checker does not track nullness through type arguments.
    @SuppressWarnings("NullAway")
    private void readBack(Store store) {
        String client = "last reader";
        StoreMap<Long> map = store.map(MAP, Codec.int64());
        for (int key = 0; key < KEYS; key++) {
            String text = String.valueOf(key);
            mapCalls.make(
                    client,
                    KeyValueMap.get(key),
                    () -> patiently(() -> map.get(text)).orElse(null));
        }
        counterCalls.make(client, Counter.read(), () -> patiently(store.counter(COUNTER)::get));
    }

    List<Check> judge(Path folder, Consumer<String> out) throws IOException {
        return List.of(
                LinearizabilityResultFormatter.judge(
                        "the map's history is linearizable",
                        LinearizabilityChecker.check(new KeyValueMap<>(), mapCalls.history()),
                        folder.resolve("map.html"),
                        out),
                LinearizabilityResultFormatter.judge(
                        "the counter's history is linearizable",
                        LinearizabilityChecker.check(new Counter(), counterCalls.history()),
                        folder.resolve("counter.html"),
                        out));
    }

    @Override
    public void close() {
        threads.forEach(RepeatingTaskThread::stop);
        stores.forEach(Store::close);
    }
}
