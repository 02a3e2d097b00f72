package dev.coracle.store.internal.model;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.store.KeyValue;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import dev.coracle.store.StoreLimits;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RevisionHistoryTest {
    private final Applying store = new Applying();

    private static Op[] anyWrites(SplittableRandom random) {
        int first = random.nextInt(200);
        return switch (random.nextInt(100)) {
            case 0 -> new Op[] {Op.delete(Span.prefix("k" + random.nextInt(20)))};
            case 1 ->
                IntStream.range(first, first + 100)
                        .mapToObj(i -> Op.put("k" + i, "many"))
                        .toArray(Op[]::new);
            case 2, 3, 4, 5 -> new Op[] {Op.delete(Span.of("k" + first))};
            default -> new Op[] {Op.put("k" + first, "v" + random.nextInt())};
        };
    }

    /** Seldom reads find no derived trees, and frequent ones find many. */
    @ParameterizedTest
    @ValueSource(ints = {5, 1500})
    @Tag("slow")
    void everyRevisionHasTheKeysThatItHadWhenItWasTheNewest(int writesPerRead) {
        SplittableRandom random = new SplittableRandom(writesPerRead);
        store.apply(new Request.SetLimits(new StoreLimits(1 << 20, 6 << 20)));
        Map<Long, Keyspace> expected = new HashMap<>(Map.of(1L, Keyspace.EMPTY));
        List<RevisionHistory> versions = new ArrayList<>();
        for (int write = 1; write <= 15_000; write++) {
            store.write(anyWrites(random));
            expected.put(store.state.revision(), store.state.keys());
            if (write == 9000) {
                store.apply(new Request.Compact(store.state.revision() - 2500));
            }
            if (write % writesPerRead != 0) {
                continue;
            }
            versions.add(store.state.history());
            RevisionHistory history =
                    versions.get(random.nextInt(4) == 0 ? random.nextInt(versions.size()) : versions.size() - 1);
            long recent = Math.max(history.oldest(), history.newest() - random.nextInt(40));
            for (long revision :
                    List.of(recent, random.nextLong(history.oldest(), history.newest() + 1), history.oldest())) {
                for (Span span : List.of(
                        Span.of("k" + random.nextInt(200)), Span.prefix("k" + random.nextInt(20)), Span.all())) {
                    List<KeyValue> found =
                            List.copyOf(history.keysAt(revision, span).ascending(span));
                    assertThat(found)
                            .as("%s at %d", span, revision)
                            .isEqualTo(List.copyOf(expected.get(revision).ascending(span)));
                }
            }
        }
    }

    @Test
    void aLastingRevisionOutlastsAnEighthOfTheLimit() {
        long limit = 80_000;
        store.apply(new Request.SetLimits(new StoreLimits(1 << 20, limit)));
        IntStream.range(0, 500).forEach(i -> store.write(Op.put("k", "")));
        long lasting = store.state.history().firstLasting(limit);

        IntStream.range(0, 16).forEach(i -> store.write(Op.put("k", "")));
        assertThat(store.state.history().oldest()).isBetween(lasting - 1, lasting);

        store.apply(new Request.Compact(store.state.revision() - 50));
        assertThat(store.state.history().firstLasting(limit))
                .isEqualTo(store.state.history().compacted());
    }
}
