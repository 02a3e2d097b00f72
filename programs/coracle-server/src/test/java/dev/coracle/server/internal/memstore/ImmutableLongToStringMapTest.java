package dev.coracle.server.internal.memstore;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class ImmutableLongToStringMapTest {
    @Test
    void behavesAsATreeMapOfUnsignedKeys() throws IOException {
        long seed = System.nanoTime();
        System.out.println("seed " + seed);
        Random random = new Random(seed);
        Map<Long, String> model = new TreeMap<>(Long::compareUnsigned);
        ImmutableLongToStringMap map = ImmutableLongToStringMap.EMPTY;
        for (int i = 0; i < 5_000; i++) {
            long key = random.nextBoolean() ? random.nextInt(500) : random.nextLong();
            if (random.nextInt(3) == 0) {
                map = map.remove(key);
                model.remove(key);
            } else {
                map = map.put(key, "value " + i);
                model.put(key, "value " + i);
            }
        }
        assertThat(entries(map)).isEqualTo(entries(model));
        assertThat(map.size()).isEqualTo(model.size());
        for (long key = 0; key < 500; key++) {
            assertThat(map.get(key)).isEqualTo(model.get(key));
        }
    }

    @Test
    void removingAllKeysLeavesNoHeapBytes() {
        long seed = System.nanoTime();
        System.out.println("seed " + seed);
        Random random = new Random(seed);
        ImmutableLongToStringMap map = ImmutableLongToStringMap.EMPTY;
        List<Long> keys = new ArrayList<>();
        for (long key = 0; key < 20_000; key++) {
            map = map.put(key, "é日".repeat((int) (key % 3)));
            keys.add(key);
        }
        Collections.shuffle(keys, random);
        for (long key : keys) {
            map = map.remove(key);
        }
        assertThat(map.size()).isZero();
        assertThat(map.heapBytes()).isZero();
    }

    @Test
    void aPageBeginsBehindAKeyAndEndsAtEitherLimit() {
        ImmutableLongToStringMap map = ImmutableLongToStringMap.EMPTY
                .put(-1, "last")
                .put(1, "one")
                .put(3, "three")
                .put(5, "five");
        assertThat(map.after(null, 2, 100)).containsExactly(Map.entry(1L, "one"), Map.entry(3L, "three"));
        assertThat(map.after(1L, 9, 1)).containsExactly(Map.entry(3L, "three"));
        assertThat(map.after(4L, 9, 100)).containsExactly(Map.entry(5L, "five"), Map.entry(-1L, "last"));
        assertThat(map.after(-1L, 9, 100)).isEmpty();
    }

    @Test
    void aMapDoesNotChangeWhenAnotherIsMadeFromIt() throws IOException {
        ImmutableLongToStringMap before =
                ImmutableLongToStringMap.EMPTY.put(1, "one").put(2, "two");
        before.put(1, "changed").put(3, "three");
        assertThat(entries(before)).containsExactly("1=one", "2=two");
    }

    @Test
    void theHighestBitOfAKeyMakesItLarge() throws IOException {
        assertThat(entries(ImmutableLongToStringMap.EMPTY
                        .put(-1, "most")
                        .put(0, "least")
                        .put(Long.MIN_VALUE, "middle")))
                .containsExactly("0=least", Long.MIN_VALUE + "=middle", "-1=most");
    }

    @Test
    void keysInAnyOrderDoNotOverflowTheStack() {
        ImmutableLongToStringMap ascending = ImmutableLongToStringMap.EMPTY;
        ImmutableLongToStringMap descending = ImmutableLongToStringMap.EMPTY;
        ImmutableLongToStringMap zigzag = ImmutableLongToStringMap.EMPTY;
        for (int i = 0; i < 100_000; i++) {
            ascending = ascending.put(i, "");
            descending = descending.put(-i, "");
            zigzag = zigzag.put(i % 2 == 0 ? i : 200_000 - i, "");
        }
        assertThat(ascending.size()).isEqualTo(100_000);
        assertThat(descending.size()).isEqualTo(100_000);
        assertThat(zigzag.size()).isEqualTo(100_000);
    }

    private static List<String> entries(ImmutableLongToStringMap map) throws IOException {
        List<String> entries = new ArrayList<>();
        map.forEach((key, value) -> entries.add(key + "=" + value));
        return entries;
    }

    private static List<String> entries(Map<Long, String> map) {
        List<String> entries = new ArrayList<>();
        map.forEach((key, value) -> entries.add(key + "=" + value));
        return entries;
    }
}
