package dev.coracle.server.internal.memstore;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class RocksDbMapStateMachineTest {
    @Test
    void behavesLikeTheMapOnTheHeap(@TempDir Path directory) throws Exception {
        InMemoryMapStateMachine heap = new InMemoryMapStateMachine();
        heap.apply(new InsertCommand(Long.MIN_VALUE, "from the heap"));
        ByteArrayOutputStream snapshot = new ByteArrayOutputStream();
        heap.snapshot().writeTo(snapshot);
        RocksDbMapStateMachine disk = new RocksDbMapStateMachine();
        disk.open(directory);
        try {
            disk.restore(new ByteArrayInputStream(snapshot.toByteArray()));
            SplittableRandom random = new SplittableRandom(1);
            String[] values = {null, "", "ä€", "text"};
            String[] conditions = {
                null, PutOrDeleteCommand.ABSENT, PutOrDeleteCommand.PRESENT, PutOrDeleteCommand.tag("text")
            };
            for (int i = 0; i < 300; i++) {
                long key = random.nextLong(-5, 5);
                PutOrDeleteCommand change =
                        new PutOrDeleteCommand(key, values[random.nextInt(4)], conditions[random.nextInt(4)]);
                assertThat(disk.apply(change)).isEqualTo(heap.apply(change));
                assertThat(disk.get(key)).isEqualTo(heap.get(key));
                for (Long after : Arrays.asList(null, key)) {
                    assertThat(disk.after(after, 3, 5)).isEqualTo(heap.after(after, 3, 5));
                }
            }
            assertThat(MapSnapshotChecksum.of(disk.snapshot()))
                    .isEqualTo(new MapSnapshotChecksum(
                            heap.pin().size(),
                            MapSnapshotChecksum.of(heap.snapshot()).sha256()));
        } finally {
            disk.close();
        }
    }
}
