package dev.coracle.store.internal.member;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.store.Op;
import dev.coracle.store.Span;
import dev.coracle.store.internal.model.Applying;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class KeyChangeWaitersTest {
    private record Waiting(List<Span> spans, KeyChangeWaiters.Wait handle) {}

    private final Applying store = new Applying();
    private final KeyChangeWaiters waiters = new KeyChangeWaiters(store.state);
    private final Map<Integer, Waiting> pending = new HashMap<>();
    private final List<Integer> ended = new ArrayList<>();

    private KeyChangeWaiters.Wait await(int id, List<Span> spans) {
        KeyChangeWaiters.Wait wait =
                Objects.requireNonNull(waiters.maybeAdd(spans, store.state, (state, quiet) -> ended.add(id)));
        pending.put(id, new Waiting(spans, wait));
        return wait;
    }

    private void put(String key) {
        store.write(Op.put(key, ""));
        waiters.advance(store.state, store.state.history().eventsAt(store.state.revision()));
    }

    @Test
    void aWaitEndsExactlyOnceWhateverOthersShareItsRanges() {
        long seed = System.nanoTime();
        System.out.println("KeyChangeWaitersTest: seed " + seed);
        Random random = new Random(seed);
        List<Span> spans = List.of(Span.of("a"), Span.of("ab"), Span.prefix("a"), Span.of("b"), Span.all());
        List<KeyChangeWaiters.Wait> handles = new ArrayList<>(List.of(await(0, spans)));
        for (int step = 0; step < 3000; step++) {
            List<Integer> expected = new ArrayList<>();
            int recent = Math.max(0, handles.size() - 1 - random.nextInt(6));
            switch (random.nextInt(9)) {
                case 0, 1 -> {
                    String key = List.of("a", "ab", "b", "c").get(random.nextInt(4));
                    pending.forEach((id, waiting) -> {
                        if (waiting.spans.stream().anyMatch(span -> span.contains(Applying.bytes(key)))) {
                            expected.add(id);
                        }
                    });
                    put(key);
                }
                case 2 -> {
                    pending.remove(recent);
                    waiters.remove(handles.get(recent));
                }
                case 3 -> {
                    Stream.of(recent).filter(pending::containsKey).forEach(expected::add);
                    waiters.expire(handles.get(recent));
                }
                case 4 -> waiters.sweep();
                default ->
                    handles.add(await(
                            handles.size(),
                            random.ints(1 + random.nextInt(2), 0, spans.size())
                                    .mapToObj(spans::get)
                                    .toList()));
            }
            assertThat(ended).as("step %d", step).containsExactlyInAnyOrderElementsOf(expected);
            expected.forEach(pending::remove);
            ended.clear();
        }

        waiters.replace(store.state);
        assertThat(ended).containsExactlyInAnyOrderElementsOf(pending.keySet());
        waiters.sweep();
        assertThat(waiters.indexedRanges()).isZero();
    }

    @Test
    void watchesOfOneRangeShareAnEntryThatOutlastsAnEventUntilTheSweep() {
        for (int id = 0; id < 200; id++) {
            await(id, List.of(Span.of("shared")));
        }
        put("shared");
        assertThat(ended).hasSize(200);
        assertThat(waiters.indexedRanges()).isOne();

        waiters.sweep();
        assertThat(waiters.indexedRanges()).isZero();
        waiters.remove(await(200, List.of(Span.of("canceled"))));
        assertThat(waiters.indexedRanges()).isZero();
    }
}
