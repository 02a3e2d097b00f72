package dev.coracle.store.internal.member;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import dev.coracle.store.internal.model.Applying;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.RevisionHistory;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The member's indexes agree with a plain search. */
@Tag("slow")
class IndexesTest {
    private final Random random = new Random(1);

    private ByteString anyKey() {
        byte[] key = new byte[1 + random.nextInt(3)];
        for (int i = 0; i < key.length; i++) {
            key[i] = (byte) (random.nextInt(4) - 2);
        }
        return ByteString.copyFrom(key);
    }

    @Test
    void theTreeFindsExactlyTheSpansThatContainAKey() {
        KeyRangeIntervalTree<Integer> tree = new KeyRangeIntervalTree<>();
        Map<Integer, Span> spans = new HashMap<>();
        for (int round = 0; round < 3000; round++) {
            int id = random.nextInt(300);
            Span old = spans.remove(id);
            if (old == null) {
                Span span = List.of(Span.of(anyKey()), Span.prefix(anyKey()), new Span(anyKey(), anyKey()))
                        .get(round % 3);
                spans.put(id, span);
                tree = tree.plus(span, id, id);
            } else {
                tree = tree.minus(old, id);
            }
            ByteString key = anyKey();
            List<Integer> found = new ArrayList<>();

            tree.find(key, found::add);

            assertThat(found.stream().sorted().toList())
                    .as("round %d", round)
                    .isEqualTo(spans.keySet().stream()
                            .filter(other -> spans.get(other).contains(key))
                            .sorted()
                            .toList());
        }
    }

    @Test
    void aKeyIsComparedWithFewOfTheRangesThatItDoesNotConcern() {
        KeyRangeIntervalTree<Integer> tree = new KeyRangeIntervalTree<>();
        ByteString key = Span.of("jobs/17").key();
        for (int i = 0; i < 10_000; i++) {
            tree = tree.plus(new Span(Span.of("log/" + i).key(), Span.all().end()), i, i)
                    .plus(new Span(Span.of("a" + i).key(), key), 10_000 + i, i);
        }
        List<Integer> found = new ArrayList<>();

        assertThat(tree.find(key, found::add)).isLessThan(50);
        assertThat(found).isEmpty();
    }

    @Test
    void queuesAreInOrderAtEveryRevisionThatIsAskedFor() {
        Applying store = new Applying();
        LockQueueIndex index = new LockQueueIndex(() -> store.state.history(), 0);
        RevisionHistory history = store.state.history();
        for (int round = 0; round < 5000; round++) {
            String key = "l/" + random.nextInt(2) + "/" + random.nextInt(70);
            switch (random.nextInt(5)) {
                case 0, 1 -> store.write(Op.delete(Span.of(key)), Op.delete(Span.of(key + "+")));
                case 2 -> store.write(Op.put(key + "+", ""), Op.put(key, ""));
                default -> store.write(Op.put(key, "" + round));
            }
            if (round % 500 == 499) {
                store.apply(new Request.Compact(store.state.revision()));
            }
            history = random.nextBoolean() ? history : store.state.history();
            long revision = Math.max(history.oldest(), history.newest() - random.nextInt(4));
            Span queue = Span.prefix(random.nextBoolean() ? "l/" : "l/0/");
            long created = revision - random.nextInt(200);
            List<KeyValue> sorted = history.keysAt(revision).ascending(queue).stream()
                    .sorted(Comparator.comparingLong(KeyValue::createRevision))
                    .toList();

            assertThat(index.first(history, revision, queue))
                    .as("round %d", round)
                    .isEqualTo(sorted.stream().findFirst().orElse(null));
            assertThat(index.before(history, revision, queue, created))
                    .as("round %d", round)
                    .isEqualTo(sorted.stream()
                            .filter(entry -> entry.createRevision() < created)
                            .reduce((older, newer) -> newer)
                            .orElse(null));
        }
    }
}
