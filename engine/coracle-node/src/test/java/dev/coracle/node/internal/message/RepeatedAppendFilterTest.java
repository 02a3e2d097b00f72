package dev.coracle.node.internal.message;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import dev.coracle.raft.Message;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class RepeatedAppendFilterTest {
    private static final int LARGE = 100_000;

    private final RepeatedAppendFilter filter = new RepeatedAppendFilter(100);

    private static Message.Append append(long to, long term, long index, int bytes) {
        Entry entry = new Entry(term, index + 1, EntryType.NORMAL, new byte[bytes]);
        return new Message.Append(1, to, term, term, index, List.of(entry), 0);
    }

    @Test
    void aLargeAppendIsRepeatedOncePerInterval() {
        Message probe = append(2, 3, 10, LARGE);
        assertThat(LongStream.range(0, 250).filter(nanos -> filter.allows(probe, nanos)))
                .containsExactly(0L, 100L, 200L);
    }

    @Test
    void otherAppendsAreNeverFiltered() {
        assertThat(List.of(
                        append(2, 3, 10, LARGE),
                        append(2, 3, 10, 100),
                        append(2, 3, 10, 100),
                        append(3, 3, 10, LARGE),
                        append(2, 3, 11, LARGE),
                        append(2, 4, 11, LARGE)))
                .allMatch(append -> filter.allows(append, 0));
    }
}
