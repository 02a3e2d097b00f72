package dev.coracle.etcd;

import static dev.coracle.etcd.RawClient.RANGE;
import static dev.coracle.etcd.RawClient.TOO_MANY;
import static dev.coracle.etcd.RawClient.WATCH;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.etcd.internal.call.ServerResourceLimits;
import dev.coracle.store.Hold;
import dev.coracle.testsupport.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class LimitsTest extends Served {
    private static final int MANY = 100;
    private static final long ROOMY = 1L << 30;
    private static final long TIGHT = 8 << 20;
    private static final String MEGABYTE = "v".repeat(1_000_000);

    @Test
    void aConnectionBeyondTheLimitIsClosedUntilAnotherEnds() throws Exception {
        serve(settings -> settings.limits(new ServerResourceLimits(1, MANY, MANY, MANY, ROOMY)));
        put("k", "v");
        assertThat(readOnNewConnection()).startsWith("UNAVAILABLE");
        client.close();
        Await.until(() -> readOnNewConnection().startsWith("OK"));
    }

    private String readOnNewConnection() {
        try (RawClient other = new RawClient(server)) {
            return other.failure(RANGE, 1, "k");
        }
    }

    @Test
    void aCallBeyondTheLimitIsRefusedUntilAnotherEnds() throws Exception {
        serve(settings -> settings.limits(new ServerResourceLimits(MANY, 1, MANY, MANY, ROOMY)));
        // Calls that are begun before the connection is up may overtake each other.
        put("k", "v");
        Hold hold = store.lock("held").acquire();
        RawClient.Exchange waiter = client.begin(RawClient.LOCK, 1, "held");
        assertThat(client.failure(RANGE, 1, "k")).isEqualTo(TOO_MANY);
        waiter.cancel();
        Await.until(() -> client.failure(RANGE, 1, "k").startsWith("OK"));
        hold.close();
    }

    @Test
    void streamsAndWatchesBeyondTheLimitsAreRefusedUntilOthersEnd() throws Exception {
        serve(settings -> settings.limits(new ServerResourceLimits(MANY, MANY, 1, 1, ROOMY)));
        Fields create = Fields.of(1, "k");
        RawClient.Exchange stream = client.open(WATCH).send(1, create);
        assertThat(stream.next().flag(4)).isFalse();
        assertThat(stream.send(1, create).next().text(6)).isEqualTo("etcdserver: too many requests");
        assertThat(client.failure(WATCH, 1, create)).isEqualTo(TOO_MANY);
        stream.cancel();
        assertThat(client.open(WATCH).send(1, create).next().flag(4)).isFalse();
    }

    @Test
    void theUnreadRequestsOfAConnectionAreLimited() throws Exception {
        serve(settings -> settings.limits(new ServerResourceLimits(MANY, MANY, MANY, MANY, TIGHT)));
        assertThat(firstEnd(hoard(client, 5)).get()).isEqualTo(TOO_MANY);
        assertThat(put("k", MEGABYTE)).isPositive();
    }

    @Test
    void theUnreadRequestsOfAllConnectionsAreLimitedAndOthersAreServed() throws Exception {
        serve(settings -> settings.limits(new ServerResourceLimits(MANY, MANY, MANY, MANY, TIGHT)));
        try (RawClient first = new RawClient(server);
                RawClient second = new RawClient(server);
                RawClient third = new RawClient(server)) {
            CompletableFuture<Object> refusal = CompletableFuture.anyOf(
                    firstEnd(hoard(first, 3)), firstEnd(hoard(second, 3)), firstEnd(hoard(third, 3)));
            assertThat(refusal.get()).isEqualTo(TOO_MANY);
            Fields largeWatch = Fields.of(1, "k".repeat(100_000));
            assertThat(client.open(WATCH).send(1, largeWatch).next().flag(4)).isFalse();
        }
    }

    /** Opens streams with a megabyte each that the server never reads. */
    private static List<RawClient.Exchange> hoard(RawClient hoarder, int count) {
        List<RawClient.Exchange> streams = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            streams.add(hoarder.open(RawClient.OBSERVE).send(1, "nobody").send(1, MEGABYTE));
        }
        return streams;
    }

    private static CompletableFuture<Object> firstEnd(List<RawClient.Exchange> calls) {
        return CompletableFuture.anyOf(calls.stream().map(call -> call.ended).toArray(CompletableFuture<?>[]::new));
    }

    @Test
    void aStreamThatCannotTakeItsRefusalIsReset() throws Exception {
        int count = 8;
        serve(settings -> settings.limits(new ServerResourceLimits(MANY, MANY, count, MANY, TIGHT)));
        long start = put("stalled", "");
        for (int i = 0; i < 100; i++) {
            put("stalled", "v".repeat(100_000));
        }
        List<RawClient.Exchange> stalled = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            stalled.add(client.open(WATCH).send(1, Fields.of(1, "stalled", 3, start)));
        }
        // A malformed request is read only if a stream has given its place back.
        Await.until(() -> {
            stalled.forEach(stream -> stream.send(9, "v".repeat(100_000)));
            return client.failure(WATCH, 1, 7).startsWith("INVALID_ARGUMENT");
        });
    }

    @Test
    void servedRequestsNoLongerCount() throws Exception {
        serve(settings -> settings.limits(new ServerResourceLimits(MANY, MANY, MANY, MANY, TIGHT)));
        RawClient.Exchange stream = client.open(WATCH);
        for (int i = 0; i < 10; i++) {
            client.call(RANGE, 1, "k", 99, MEGABYTE);
            assertThat(stream.send(1, Fields.of(1, "k"), 9, MEGABYTE).next().flag(4))
                    .isFalse();
        }
    }

    @Test
    void aClientThatDoesNotReadKeepsNobodyFromReading() throws Exception {
        // Without ticks nothing is ever reset.
        serve(settings -> settings.limits(new ServerResourceLimits(MANY, MANY, MANY, MANY, TIGHT))
                .tick(Duration.ofDays(1)));
        try (RawClient stalled = new RawClient(server)) {
            watches(stalled, "model", 40);
            for (int i = 0; i < 4; i++) {
                put("model", MEGABYTE);
                assertThat(client.call(RANGE, 1, "model").message(2).text(5)).isEqualTo(MEGABYTE);
            }
        }
    }

    private static List<RawClient.Exchange> watches(RawClient watcher, String key, int count) {
        List<RawClient.Exchange> streams = Stream.generate(
                        () -> watcher.open(WATCH).send(1, Fields.of(1, key)))
                .limit(count)
                .toList();
        streams.forEach(RawClient.Exchange::next);
        return streams;
    }

    @Test
    void watchesObserversAndReadsWaitForRoom() throws Exception {
        serve(settings -> settings.limits(new ServerResourceLimits(MANY, MANY, MANY, MANY, 2 << 20))
                .tick(Duration.ofDays(1)));
        List<RawClient.Exchange> calls = new ArrayList<>(watches(client, "wide/1", 10));
        put("wide/1", MEGABYTE);
        for (int i = 0; i < 10; i++) {
            calls.add(client.begin(RANGE, 1, "wide/1"));
            calls.add(client.begin(RawClient.OBSERVE, 1, "wide"));
        }
        calls.forEach(RawClient.Exchange::request);
        assertThat(calls).allMatch(call -> call.next().bytes().length > MEGABYTE.length());
    }

    @Test
    void aResponseThatIsNotTakenIsResetWhenAnotherNeedsItsRoom() throws Exception {
        serve(settings -> settings.limits(new ServerResourceLimits(MANY, MANY, MANY, MANY, TIGHT))
                .tick(Duration.ofMillis(50)));
        for (int i = 0; i < 8; i++) {
            put("big/" + i, MEGABYTE);
        }
        try (RawClient stalled = new RawClient(server)) {
            stalled.call(RANGE, 1, "connects");
            RawClient.Exchange unread = stalled.begin(RANGE, 1, "big/", 2, "big0");
            stalled.call(RANGE, 1, "follows it");
            Await.until(() -> client.failure(RANGE, 1, "big/", 2, "big0").equals(RawClient.OK) && server.calls() == 0);
            assertThat(unread.end()).startsWith("INTERNAL");
        }
    }

    @Test
    void theResponseToAWriteIsDroppedIfItFindsNoRoom() throws Exception {
        serve(settings -> settings.limits(new ServerResourceLimits(MANY, MANY, MANY, MANY, 1 << 20))
                .tick(Duration.ofDays(1)));
        for (int i = 0; i < 4; i++) {
            put("old/" + i, MEGABYTE);
        }
        put("small", "v".repeat(10_000));
        client.begin(RawClient.DELETE, 1, "old/", 2, "old0", 3, true);
        Await.until(() -> count("old") == 0);
        Await.until(() ->
                client.failure(RawClient.PUT, 1, "small", 4, true, 5, true).contains("has taken effect"));
    }
}
