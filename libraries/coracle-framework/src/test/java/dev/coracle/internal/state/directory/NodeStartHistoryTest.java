package dev.coracle.internal.state.directory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.node.FileDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class NodeStartHistoryTest {
    private static final long SEED = 20261223;

    @TempDir
    private Path directory;

    private final FileDisk disk = new FileDisk();

    private NodeStartHistory read() throws IOException {
        return NodeStartHistory.read(disk, directory);
    }

    @Test
    void readsTheLatestHistory() throws IOException {
        assertThat(read().ids()).isEmpty();
        for (long start = 1; start <= 5; start++) {
            read().with(start).write(disk, directory);
            assertThat(read().ids()).last().isEqualTo(start);
            read().withAdmitted().write(disk, directory);
        }
        assertThat(read().ids()).containsExactly(1L, 2L, 3L, 4L, 5L);
        assertThat(read().admitted()).isEqualTo(5);
    }

    /** What a released version wrote must be read by every later one, or its members would be taken for copies. */
    @Test
    void theFirstFormatIsRead() throws IOException {
        assertThat(NodeStartHistory.read(disk, Path.of("src/test/resources/starts-1")))
                .isEqualTo(new NodeStartHistory(
                        5, 2, List.of(0x0102030405060708L, 2 * 0x0102030405060708L, 3 * 0x0102030405060708L)));
    }

    @Test
    void theStartThatOthersKnowIsKeptHoweverManyFollowThatNobodyLetIn() {
        NodeStartHistory history = new NodeStartHistory(0, 0, List.of());
        for (long start = 1; start <= 40; start++) {
            history = history.with(start).withAdmitted();
        }
        assertThat(history.ids())
                .hasSize(NodeStartHistory.MAX_STARTS)
                .startsWith(9L)
                .endsWith(40L);
        for (long start = 100; start < 1_000; start++) {
            history = history.with(start);
        }
        assertThat(history.ids())
                .hasSize(NodeStartHistory.MAX_STARTS)
                .contains(40L)
                .endsWith(998L, 999L);
    }

    @Test
    void aDamagedPlaceLeavesTheOtherOne() throws IOException {
        read().with(1).write(disk, directory);
        read().with(2).write(disk, directory);
        Path file = directory.resolve(NodeStartHistory.NAME);
        // The part that older versions read and write.
        byte[] sound = Arrays.copyOf(Files.readAllBytes(file), 1_024);
        Random random = new Random(SEED);
        for (int i = 0; i < 1_000; i++) {
            byte[] damaged = sound.clone();
            int position = random.nextInt(damaged.length);
            damaged[position] ^= (byte) (1 << random.nextInt(8));
            Files.write(file, damaged);
            // The first start is in the second place, the second one in the first.
            boolean newestDamaged = position < damaged.length / 2;
            assertThat(read().ids()).as("seed %d, try %d", SEED, i).endsWith(newestDamaged ? 1L : 2L);
        }
        Files.write(file, new byte[3]);
        assertThat(read().ids()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 4_096})
    void aDamagedBlockLosesNoStart(int block) throws IOException {
        NodeStartHistory history = NodeStartHistory.read(disk, Path.of("src/test/resources/starts-1"));
        history.write(disk, directory);
        Path file = directory.resolve(NodeStartHistory.NAME);
        assertThat(file).hasSameBinaryContentAs(Path.of("src/test/resources/starts-2/starts"));
        byte[] bytes = Files.readAllBytes(file);
        Arrays.fill(bytes, block, Math.min(bytes.length, block + 4_096), (byte) -1);
        Files.write(file, bytes);
        assertThat(read()).isEqualTo(history);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, -1, Long.MAX_VALUE})
    void aForgottenStartProvesNothingButAMissedOneDoes(long first) {
        Random random = new Random(SEED);
        NodeStartHistory history = new NodeStartHistory(1, 1, List.of(first));
        for (int i = 0; i < 100; i++) {
            NodeStartHistory copy = history;
            long next = history.nextId(random.nextLong());
            history = history.with(next).withAdmitted();
            assertThat(NodeStartHistory.mayInclude(history.ids(), first)).isTrue();
            for (int j = 0; j < 2 * NodeStartHistory.MAX_STARTS; j++) {
                copy = copy.with(copy.nextId(random.nextLong()));
                assertThat(NodeStartHistory.mayInclude(copy.ids(), next)).isFalse();
            }
        }
    }
}
