package dev.coracle.etcd;

import static dev.coracle.etcd.RawClient.COMPACT;
import static dev.coracle.etcd.RawClient.DELETE;
import static dev.coracle.etcd.RawClient.WATCH;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.etcd.internal.call.ServerResourceLimits;
import dev.coracle.store.StoreLimits;
import dev.coracle.testsupport.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class WatchTest extends Served {
    private static final int ID = 2;
    private static final int CANCELED = 4;
    private static final int EVENTS = 11;

    /** Opens a stream with one watch, which has been created. */
    private RawClient.Exchange watch(Object... options) {
        RawClient.Exchange stream = client.open(WATCH).send(1, Fields.of(options));
        assertThat(stream.next().flag(CANCELED)).isFalse();
        return stream;
    }

    private static List<Fields> events(RawClient.Exchange stream, int count) {
        List<Fields> events = new ArrayList<>();
        while (events.size() < count) {
            Fields response = stream.next();
            assertThat(response.flag(CANCELED)).isFalse();
            events.addAll(response.messages(EVENTS));
        }
        return events;
    }

    private static long revisionOf(Fields event) {
        return event.message(2).number(3);
    }

    @Test
    void aWatchGetsThePastAndThenTheChangesAlsoAfterTheHalfClose() {
        long first = put("a", "one");
        RawClient.Exchange stream = watch(1, "a", 3, first, 6, true).halfClose();
        put("other", "");
        client.call(DELETE, 1, "a");
        Fields entry = Fields.of(1, "a", 2, first, 3, first, 4, 1, 5, "one");
        assertThat(events(stream, 2))
                .containsExactly(Fields.of(2, entry), Fields.of(1, 1, 2, Fields.of(1, "a", 3, first + 2), 3, entry));
    }

    @Test
    void manyWatchesOfABusyKeyGetEachEventOnceAndBeforeTheProgress() {
        RawClient.Exchange stream = watch(1, "busy");
        for (int id = 1; id < 100; id++) {
            assertThat(stream.send(1, Fields.of(1, "busy")).next().number(ID)).isEqualTo(id);
        }
        List<Long> revisions = new ArrayList<>();
        for (int i = 0; i < 60; i++) {
            revisions.add(put("busy", ""));
        }
        stream.send(2, Fields.of(1, 7)).send(3, Fields.of());

        Map<Long, List<Long>> seen = new HashMap<>();
        for (Fields response = stream.next(); response.number(ID) >= 0; response = stream.next()) {
            seen.computeIfAbsent(response.number(ID), id -> new ArrayList<>())
                    .addAll(response.messages(EVENTS).stream()
                            .map(WatchTest::revisionOf)
                            .toList());
        }
        List<Long> untilCanceled = seen.remove(7L);
        assertThat(untilCanceled).isEqualTo(revisions.subList(0, untilCanceled.size()));
        assertThat(seen.values()).hasSize(99).allMatch(revisions::equals);

        // No later event or request is needed to end a pause.
        put("busy", "");
        put("busy", "");
        assertThat(events(stream, 2 * 99)).hasSize(2 * 99);
    }

    @Test
    void filtersLeaveEventsOut() {
        RawClient.Exchange stream = watch(1, "f", 5, 0);
        long revision = put("f", "");
        client.call(DELETE, 1, "f");
        assertThat(events(stream, 1)).map(WatchTest::revisionOf).containsExactly(revision + 1);
    }

    @Test
    void watchesAreNumberedRefusedAndCanceled() {
        RawClient.Exchange stream = watch(1, "n", 7, 1);
        assertThat(stream.send(1, Fields.of(1, "n")).next().number(ID)).isZero();
        assertThat(stream.send(1, Fields.of(1, "n")).next().number(ID)).isEqualTo(2);
        assertThat(stream.send(1, Fields.of(1, "n", 7, 2)).next().text(6)).contains("duplicate watch ID");
        assertThat(stream.send(1, Fields.of(1, "n", 2, "a")).next().text(6)).isEqualTo("mvcc: watcher range is empty");
        assertThat(stream.send(1, Fields.of(1, "n", 3, -1)).next().text(6)).contains("compacted");
        Fields canceled = stream.send(2, Fields.of(1, 2)).next();
        assertThat(canceled.flag(CANCELED)).isTrue();
        assertThat(canceled.number(ID)).isEqualTo(2);
    }

    @Test
    void aCompactedStartIsCanceled() {
        put("c", "");
        long revision = put("c", "");
        client.call(COMPACT, 1, revision);
        Fields canceled = watch(1, "c", 3, revision - 1).next();
        assertThat(canceled.flag(CANCELED)).isTrue();
        assertThat(canceled.number(5)).isEqualTo(revision);
    }

    @Test
    void aWatchThatIsUpToDateSurvivesACompactionRightAfterItsEvent() {
        RawClient.Exchange stream = watch(1, "u");
        for (int round = 0; round < 100; round++) {
            long revision = store.status().revision();
            // Sent together, so that all are applied before the watch has read the first.
            List.of(
                            client.begin(RawClient.PUT, 1, "u"),
                            client.begin(RawClient.PUT, 1, "other"),
                            client.begin(COMPACT, 1, revision + 2))
                    .forEach(RawClient.Exchange::end);
            assertThat(events(stream, 1)).hasSize(1);
        }
    }

    @Test
    void progressIsReportedAfterTheEventsUpToIt() {
        long first = put("p", "");
        long last = put("other", "");
        RawClient.Exchange stream =
                client.open(WATCH).send(1, Fields.of(1, "p", 3, first)).send(3, Fields.of());
        assertThat(stream.next().flag(3)).isTrue();
        assertThat(stream.next().messages(EVENTS)).hasSize(1);
        Fields progress = stream.next();
        assertThat(List.of(progress.number(ID), progress.revision())).containsExactly(-1L, last);
    }

    @Test
    void progressIsNotReportedWhileAWatchStartsInTheFuture() {
        RawClient.Exchange stream = watch(1, "p", 3, put("other", "") + 10).send(3, Fields.of());
        assertThat(stream.send(2, Fields.of()).next().flag(CANCELED)).isTrue();
    }

    @Test
    void anIdleWatchIsNotifiedOfProgressIfItAsks() throws Exception {
        serve(settings -> settings.tick(Duration.ofHours(1)).watchProgressNotifyInterval(Duration.ofMillis(100)));
        RawClient.Exchange stream = watch(1, "idle", 4, true, 7, 3);
        long revision = put("other", "");
        Await.until(() -> {
            Fields progress = stream.next();
            assertThat(progress.number(ID)).isEqualTo(3);
            return progress.revision() == revision;
        });
    }

    @Test
    void aLargeRevisionComesWholeOrInFragments() {
        for (int i = 0; i < 3; i++) {
            put("big/" + i, "v".repeat(1_000_000));
        }
        RawClient.Exchange whole = watch(1, "big/", 2, "big0", 6, true);
        RawClient.Exchange split = watch(1, "big/", 2, "big0", 6, true, 8, true);
        client.call(DELETE, 1, "big/", 2, "big0");
        assertThat(whole.next().messages(EVENTS)).hasSize(3);
        assertThat(List.of(split.next(), split.next(), split.next()))
                .allMatch(fragment -> fragment.messages(EVENTS).size() == 1)
                .map(fragment -> fragment.flag(7))
                .containsExactly(true, true, false);
    }

    @Test
    void aRevisionTooLargeForAResponseEndsOnlyTheWatchesWithoutFragments() throws Exception {
        serve(settings -> settings.limits(new ServerResourceLimits(10, 10, 10, 10, 2 << 20)));
        for (int i = 0; i < 3; i++) {
            put("huge/" + i, "v".repeat(1_000_000));
        }
        long before = put("huge/small", "");
        long revision = client.call(DELETE, 1, "huge/", 2, "huge0").revision();
        RawClient.Exchange whole = watch(1, "huge/", 2, "huge0", 3, before, 6, true);
        assertThat(events(whole, 1)).map(WatchTest::revisionOf).containsExactly(before);
        Fields end = whole.next();
        assertThat(end.flag(CANCELED)).isTrue();
        assertThat(end.number(5)).isEqualTo(revision + 1);
        assertThat(end.text(6)).contains("fragment");
        assertThat(events(watch(1, "huge/", 2, "huge0", 3, revision), 4)).hasSize(4);

        RawClient.Exchange split = watch(1, "huge/", 2, "huge0", 3, revision, 6, true, 8, true);
        assertThat(split.next().flag(7)).isTrue();
        split.send(3, Fields.of());
        client.call(COMPACT, 1, put("other", ""));
        assertThat(List.of(split.next(), split.next(), split.next()))
                .as("the rest, in spite of the compaction, and only then the progress")
                .map(response -> response.messages(EVENTS).size())
                .containsExactly(1, 2, 0);
    }

    @Test
    void aSlowWatchDelaysNobodyAndMissesNothing() {
        RawClient.Exchange slow = watch(1, "s");
        RawClient.Exchange quick = watch(1, "s");
        List<Long> revisions = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            revisions.add(put("s", "v".repeat(60_000)));
            assertThat(events(quick, 1)).hasSize(1);
        }
        assertThat(events(slow, 200)).map(WatchTest::revisionOf).isEqualTo(revisions);
    }

    @Test
    void aWatchResumesFromTheRevisionThatItIsToldWhileAFullHistoryMovesOn() {
        long first = put("busy", "");
        store.setLimits(new StoreLimits(StoreLimits.DEFAULTS.liveBytes(), 40_000));
        try {
            IntStream.range(0, 80).forEach(i -> put("busy", ""));
            long told = watch(1, "busy", 3, first).next().number(5);
            IntStream.range(0, 5).forEach(i -> put("busy", ""));

            assertThat(revisionOf(events(watch(1, "busy", 3, told), 1).get(0))).isEqualTo(told);
        } finally {
            store.setLimits(StoreLimits.DEFAULTS);
        }
    }
}
