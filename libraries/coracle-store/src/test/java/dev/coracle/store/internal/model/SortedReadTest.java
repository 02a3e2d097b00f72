package dev.coracle.store.internal.model;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.store.KeyValue;
import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.Span;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SortedReadTest {
    /** The visits decide whether a transaction is refused, so members of all versions must count the same. */
    @Test
    void aLimitGivesTheEntriesAndVisitsOfAWalkThroughTheSortedSpan() {
        Random random = new Random(1);
        Applying store = new Applying();
        for (int i = 0; i < 60; i++) {
            String value = "" + random.nextInt(5);
            store.write(Op.put("a" + random.nextInt(20), value), Op.put("b" + random.nextInt(20), value));
        }
        for (int round = 0; round < 2000; round++) {
            Op.Get whole = Op.get(Span.all()).sortedBy(Op.Get.Sort.values()[1 + round % 4], random.nextBoolean());
            List<KeyValue> sorted = store.get(whole).entries();
            Op.Get.Bounds created = new Op.Get.Bounds(random.nextInt(20), random.nextInt(40));
            int limit = 1 + random.nextInt(random.nextBoolean() ? 3 : 50);
            List<Integer> passing = IntStream.range(0, sorted.size())
                    .filter(i -> created.contains(sorted.get(i).createRevision()))
                    .boxed()
                    .toList();
            Op.Get get = new Op.Get(
                    Span.all(), 0, limit, whole.sort(), whole.descending(), whole.content(), created, whole.modified());
            ReadAndConditionExecutor reader = ReadAndConditionExecutor.bounded();

            Result.Get result = reader.get(store.state.keys(), get, 0);

            boolean more = passing.size() > limit;
            List<KeyValue> entries =
                    passing.stream().limit(limit).map(sorted::get).toList();
            assertThat(result).as("round %d", round).isEqualTo(new Result.Get(0, entries, sorted.size(), more));
            assertThat(reader.visits()).isEqualTo(sorted.size() + (more ? passing.get(limit) + 1 : sorted.size()));
        }
    }
}
