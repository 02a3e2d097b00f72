package dev.coracle.codec;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.codec.internal.EtcdCodec;
import dev.coracle.codec.internal.ProtobufCodec;
import dev.coracle.codec.internal.RaftRsCodec;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import java.util.List;
import org.junit.jupiter.api.Test;

class EntrySizeTest {
    @Test
    void aSizeThatIsKnownWithoutCountingIsTheCountedOneInBothDialects() {
        long[] numbers = {0, 1, 127, 128, Long.MAX_VALUE};
        byte[][] arrays = {null, {}, new byte[1], new byte[127], new byte[128]};
        for (ProtobufCodec<Entry> codec : List.of(EtcdCodec.INSTANCE.entries(), RaftRsCodec.INSTANCE.entries())) {
            for (EntryType type : EntryType.values()) {
                for (int i = 0; i < 5 * 5 * 5 * 5; i++) {
                    Entry entry =
                            new Entry(numbers[i % 5], numbers[i / 5 % 5], type, arrays[i / 25 % 5], arrays[i / 125]);
                    assertThat(codec.knownSize(entry)).as(entry.toString()).isIn(-1, codec.encode(entry).length);
                }
            }
            assertThat(codec.knownSize(new Entry(1, 1, EntryType.NORMAL, new byte[1])))
                    .isPositive();
        }
    }
}
