package dev.coracle.store.internal.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.coracle.store.KeyValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class KeyTreeVersionTest {
    /** Enough for a tree of three levels. */
    private static final int KEYS = 1200;

    private static final int HELD = 16;

    private record Version(KeyTreeVersion actual, KeyValue[] expected) {
        Version overwrite(int number, long revision) {
            KeyValue[] entries = expected.clone();
            entries[number] = entry(number, revision);
            return new Version(actual.overwrite(expected[number], entries[number]), entries);
        }

        void checkKey(int number) {
            assertThat(actual.get(expected[number].key().toByteArray())).isSameAs(expected[number]);
        }

        void checkAll() {
            assertThat(List.copyOf(actual.tree().between(0, KEYS, false))).isEqualTo(List.of(expected));
        }
    }

    private static KeyValue entry(int number, long revision) {
        return new KeyValue(ByteString.copyFromUtf8("k" + (10_000 + number)), ByteString.EMPTY, 1, revision, 1, 0);
    }

    /** Each thread extends, reads and branches from the versions that all of them hold. Its number is its seed. */
    @ParameterizedTest
    @ValueSource(ints = {1, 4})
    void noUseOfAVersionChangesAnother(int threads) throws Exception {
        KeyValue[] entries = IntStream.range(0, KEYS).mapToObj(i -> entry(i, 0)).toArray(KeyValue[]::new);
        KeyTree tree = KeyTree.EMPTY;
        for (KeyValue entry : entries) {
            tree = tree.with(entry.key().toByteArray(), entry);
        }
        AtomicReferenceArray<Version> held = new AtomicReferenceArray<>(HELD);
        for (int i = 0; i < HELD; i++) {
            held.set(i, new Version(new KeyTreeVersion(tree), entries));
        }
        List<Callable<Version>> tasks = new ArrayList<>();
        IntStream.range(0, threads).forEach(seed -> tasks.add(() -> use(held, new Random(seed))));
        ExecutorService pool = Executors.newFixedThreadPool(threads);
        try {
            for (Future<Version> last : pool.invokeAll(tasks)) {
                last.get().checkAll();
            }
        } finally {
            pool.shutdown();
        }
        IntStream.range(0, HELD).forEach(i -> held.get(i).checkAll());
    }

    private static Version use(AtomicReferenceArray<Version> held, Random random) {
        Version own = held.get(0);
        for (int step = 1; step <= 20_000; step++) {
            int number = random.nextInt(random.nextBoolean() ? KEYS : 3);
            int place = random.nextInt(HELD);
            switch (random.nextInt(100)) {
                case 0 -> own = held.get(place);
                case 1 -> held.get(place).checkAll();
                case 2 -> held.get(place).checkKey(number);
                case 3 -> own.overwrite(number, -step).checkKey(number);
                case 4, 5, 6, 7, 8, 9 -> held.set(place, own);
                default -> {
                    own.checkKey(random.nextBoolean() ? number : random.nextInt(KEYS));
                    own = own.overwrite(number, step);
                }
            }
        }
        return own;
    }
}
