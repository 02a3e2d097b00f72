package dev.coracle.store.internal.model;

import static dev.coracle.store.internal.model.Applying.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.store.Event;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Watches that are far behind, and skip the revisions of other spans. */
@Tag("slow")
class WatchHistoryScanTest {
    private final Applying store = new Applying();

    private List<Event> read(Span span, long revision) {
        List<Event> events = new ArrayList<>();
        Request.Cursor cursor = new Request.Cursor(0, revision, 0);
        while (cursor.revision() <= store.state.revision()) {
            StoreResponse.Changes changes = WatchEventPageReader.read(store.state, span, cursor, false);
            events.addAll(changes.events());
            cursor = changes.next();
        }
        return events;
    }

    private List<Event> filter(Span span, long revision) {
        return LongStream.rangeClosed(revision, store.state.revision())
                .mapToObj(store.state.history()::eventsAt)
                .flatMap(List::stream)
                .filter(event -> span.contains(event.entry().key()))
                .map(Event::withoutPrevious)
                .toList();
    }

    @Test
    void noEventOfTheSpanIsSkipped() {
        long seed = 20261226;
        Random random = new Random(seed);
        for (int round = 0; round < 4000; round++) {
            String key = String.valueOf(random.nextInt(1000));
            String other = String.valueOf(random.nextInt(1000));
            store.write(
                    random.nextInt(4) == 0
                            ? Op.delete(Span.prefix(key))
                            : Op.all(Op.put(key, ""), Op.put(other + "x", "")));
            long oldest = store.state.history().oldest();
            long from = random.nextLong(oldest, store.state.revision() + 1);
            if (round % 1000 == 999) {
                store.apply(new Request.Compact(from));
            } else if (round % 5 == 0) {
                Span span = List.of(
                                Span.of(key),
                                Span.prefix(key),
                                new Span(bytes(key), bytes(other)),
                                new Span(bytes(key), bytes("\0")))
                        .get(random.nextInt(4));
                assertThat(read(span, from))
                        .as("seed %d, round %d", seed, round)
                        .isEqualTo(filter(span, from));
            }
        }
    }

    @Test
    void aNarrowWatchLooksAtFewOfTheEventsThatItIsBehind() {
        for (int i = 0; i < 10_000; i++) {
            store.write(Op.put("key" + i % 1000, ""));
        }
        WatchHistoryScan scan = new WatchHistoryScan(store.state.history(), Span.of("key7"));

        long lookedAt = LongStream.rangeClosed(1, store.state.revision())
                .map(revision -> scan.eventsAt(revision).size())
                .sum();

        assertThat(lookedAt).isLessThan(2 * WatchEventIndex.REVISIONS + 10);
    }

    @Test
    void aBlockThatIsTooLargeToSortIsSearchedOneRevisionAtATime() {
        for (int i = 0; i < 600; i++) {
            List<Op> puts = new ArrayList<>();
            for (int k = 0; k < 40; k++) {
                puts.add(Op.put("key" + (i * 40 + k) % 1000, ""));
            }
            store.write(puts.toArray(Op[]::new));
        }

        WatchHistoryScan scan = new WatchHistoryScan(store.state.history(), Span.of("key7"));

        assertThat(read(Span.of("key7"), 1)).hasSize(24);
        assertThat(LongStream.rangeClosed(1, store.state.revision())
                        .filter(revision -> !scan.eventsAt(revision).isEmpty()))
                .as("the revisions with the key, and the first of each block")
                .hasSizeBetween(24, 26);
    }
}
