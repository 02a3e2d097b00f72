package dev.coracle.entities.internal.shard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.StateMachine.PinnedState;
import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.ShardMetadata;
import dev.coracle.entities.internal.rows.InMemoryRowStore;
import dev.coracle.entities.internal.rows.RowSource;
import dev.coracle.entities.internal.rows.RowStore;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The messages that a shard on disk keeps in memory must behave like stored rows. */
@Tag("slow")
class BufferedInboxTest {
    @TempDir
    Path directory;

    private final RocksDbShard shard = BareShards.onDisk();
    private final RowStore rows = (RowStore) ShardAccess.rowsOf(shard);
    private final InMemoryRowStore model = new InMemoryRowStore();

    @BeforeEach
    void open() throws Exception {
        shard.open(Files.createDirectory(directory.resolve("first")));
    }

    @AfterEach
    void close() {
        shard.close();
    }

    private void onBoth(Consumer<RowStore> change) {
        change.accept(rows);
        change.accept(model);
    }

    private static Batch.Write metadata(long index) {
        return new Batch.Write(
                RowKeys.head(),
                ShardMetadata.CODEC.encode(new ShardMetadata(0, index, 0, ShardMetadata.NONE.progress(), index)));
    }

    private static void receive(RowStore store, long index, int bytes) {
        store.addMessage(metadata(index), new Batch.Write(RowKeys.inbox(index), new byte[bytes]));
    }

    private static List<String> contents(RowSource source) {
        List<String> found = new ArrayList<>();
        source.scan(
                new byte[] {0},
                new byte[] {-1},
                false,
                (key, value) -> found.add(HexFormat.of().formatHex(key) + " " + value.length));
        return found;
    }

    private static byte[] digestOf(RocksDbShard source) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (PinnedState pinned = source.digest().orElseThrow()) {
            pinned.writeTo(bytes);
        }
        return bytes.toByteArray();
    }

    @Test
    void readsAndCheckpointsSeeEveryChange() throws Exception {
        long seed = Long.getLong("coracle.seed", System.nanoTime());
        System.out.println("seed " + seed);
        SplittableRandom random = new SplittableRandom(seed);
        for (long next = 1; next <= 500; next++) {
            long index = next;
            int bytes = random.nextInt(8_000);
            onBoth(store -> receive(store, index, bytes));
            byte[] recent = RowKeys.inbox(Math.max(1, index - random.nextInt(20)));
            if (random.nextBoolean()) {
                Batch.Write change = new Batch.Write(recent, random.nextInt(4) == 0 ? new byte[1] : null);
                onBoth(store -> store.write(List.of(metadata(index), change)));
            }
            if (random.nextInt(100) == 0) {
                shard.checkpoint(directory.resolve("at" + index));
                shard.close();
                shard.open(directory.resolve("at" + index));
                assertThat(shard.state().head().receivedIndex()).isEqualTo(index);
            }
            assertThat(rows.get(recent)).isEqualTo(model.get(recent));
            assertThat(rows.get(RowKeys.head())).isEqualTo(model.get(RowKeys.head()));
            assertThat(contents(rows)).isEqualTo(contents(model));
        }
    }

    @Test
    void theDigestIncludesBufferedMessages() throws Exception {
        onBoth(store -> receive(store, 1, 10));
        RocksDbShard unbuffered = BareShards.onDisk();
        unbuffered.open(Files.createDirectory(directory.resolve("other")));
        try {
            ((RowStore) ShardAccess.rowsOf(unbuffered)).write(model.all());
            assertThat(digestOf(shard)).isEqualTo(digestOf(unbuffered));
        } finally {
            unbuffered.close();
        }
    }

    @Test
    void openingACheckpointDropsLaterMessages() throws Exception {
        onBoth(store -> receive(store, 1, 10));
        shard.checkpoint(directory.resolve("checkpoint"));
        receive(rows, 2, 10);

        shard.close();
        shard.open(directory.resolve("checkpoint"));

        assertThat(shard.state().head().receivedIndex()).isEqualTo(1);
        assertThat(contents(rows)).isEqualTo(contents(model));
    }
}
