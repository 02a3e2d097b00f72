package dev.coracle.store.internal.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.coracle.store.KeyValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("slow")
class KeyTreeTest {
    private record Version(KeyTree tree, List<KeyValue> entries) {}

    private final NavigableMap<byte[], KeyValue> expected = new TreeMap<>(Arrays::compareUnsigned);
    private KeyTree tree = KeyTree.EMPTY;

    /** Has negative bytes, and runs of zeros that are longer than a hint or a prefix. Some keys begin with others. */
    private static byte[] key(int number) {
        int zeros = new int[] {0, 3, 12, 70}[number >> 8 & 3];
        byte[] key = new byte[1 + zeros + ((number & 15) == 0 ? 0 : 1) + 1];
        key[0] = (byte) (number >> 8);
        key[1 + zeros] = (byte) (number & 0xf0);
        key[key.length - 1] |= (byte) (number & 15);
        return key;
    }

    /** A stride of 0 chooses the keys at random. The tree grows to four levels, and shrinks to nothing again. */
    @ParameterizedTest
    @CsvSource({"0, 50", "0, 2000", "0, 60000", "1, 20000", "-1, 20000"})
    void agreesWithASortedMapAndKeepsItsEarlierVersions(int stride, int keys) {
        SplittableRandom random = new SplittableRandom(keys + stride);
        List<Version> versions = new ArrayList<>();
        int steps = Math.max(4000, 2 * keys);
        for (int step = 0; step < steps; step++) {
            byte[] key = key(stride == 0 ? random.nextInt(keys) : step % keys * stride);
            boolean puts = random.nextInt(10) < (step < steps / 2 ? 9 : 1);
            set(key, puts ? new KeyValue(ByteString.copyFrom(key), ByteString.EMPTY, 1, step + 1, 1, 0) : null);
            if (step % (steps / 20) == 0) {
                checkRange(key, key(random.nextInt()));
                versions.add(new Version(tree, List.copyOf(expected.values())));
            }
        }
        new ArrayList<>(expected.keySet()).forEach(key -> set(key, null));
        assertThat(tree.between(0, tree.size(), false)).isEmpty();
        versions.forEach(version -> assertThat(List.copyOf(version.tree.between(0, version.tree.size(), false)))
                .isEqualTo(version.entries));
    }

    private void set(byte[] key, KeyValue entry) {
        assertThat(tree.get(key)).isSameAs(entry == null ? expected.remove(key) : expected.put(key, entry));
        tree = tree.with(key, entry);
        assertThat(tree.size()).isEqualTo(expected.size());
    }

    private void checkRange(byte[] one, byte[] other) {
        boolean ordered = Arrays.compareUnsigned(one, other) <= 0;
        byte[] from = ordered ? one : other;
        byte[] to = ordered ? other : one;
        NavigableMap<byte[], KeyValue> range = expected.subMap(from, true, to, false);
        assertThat(List.copyOf(tree.between(tree.rank(from), tree.rank(to), false)))
                .isEqualTo(List.copyOf(range.values()));
        assertThat(List.copyOf(tree.between(tree.rank(from), tree.rank(to), true)))
                .isEqualTo(List.copyOf(range.descendingMap().values()));
    }
}
