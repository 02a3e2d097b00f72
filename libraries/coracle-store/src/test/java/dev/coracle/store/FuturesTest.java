package dev.coracle.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.RaftException;
import dev.coracle.testsupport.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The asynchronous calls of the structures. */
@Timeout(120)
class FuturesTest {
    @RegisterExtension
    static final OneMember STORE = new OneMember();

    @Test
    void aWaiterGetsTheLockOnAThreadForCallbacks() throws Exception {
        Hold first = STORE.member().lock("next").acquire();
        CompletableFuture<String> thread = STORE.client()
                .lock("next")
                .acquireAsync()
                .thenApply(hold -> {
                    hold.close();
                    return Thread.currentThread().getName();
                });
        STORE.awaitKeys("next/", 2);
        assertThat(STORE.client()
                        .lock("next")
                        .tryAcquireAsync(Duration.ofMillis(1))
                        .join())
                .isEmpty();

        first.closeAsync().join();
        assertThat(first.isValid()).isFalse();
        assertThat(thread.join()).startsWith("coracle-callback");
    }

    @Test
    void aCampaignPublishesItsValue() {
        Election election = STORE.client().election("chair");
        try (Hold hold = election.campaignAsync("me").join()) {
            assertThat(hold.isValid()).isTrue();
            assertThat(election.tryCampaignAsync("you", Duration.ZERO).join()).isEmpty();
            assertThat(election.leader()).contains("me");
        }
    }

    @Test
    void everyWayToEndTheFutureLeavesTheQueue() throws Exception {
        try (Hold held = STORE.member().lock("left").acquire()) {
            List<CompletableFuture<Hold>> requests = Stream.generate(
                            STORE.client().lock("left")::acquireAsync)
                    .limit(4)
                    .toList();
            STORE.awaitKeys("left/", 5);

            assertThat(requests.get(0).cancel(true)).isTrue();
            assertThat(requests.get(1).complete(held)).isTrue();
            assertThatThrownBy(requests.get(2).orTimeout(1, TimeUnit.MILLISECONDS)::join)
                    .hasCauseInstanceOf(TimeoutException.class);
            var unused = requests.get(3).completeOnTimeout(held, 1, TimeUnit.MILLISECONDS);

            STORE.awaitKeys("left/", 1);
            assertThat(held.isValid()).isTrue();
        }
    }

    @Test
    @Tag("slow")
    void aCancellationThatRacesWithTheGrantLeaksNothing() {
        long seed = System.nanoTime();
        System.out.println("FuturesTest: seed " + seed);
        SplittableRandom random = new SplittableRandom(seed);
        Store store = STORE.member();
        // The delay follows the moment of the grant: it grows after a cancellation, and shrinks after a hold.
        long delayNanos = 200_000;
        for (int i = 0; i < 400; i++) {
            CompletableFuture<Hold> request = i < 200
                    ? store.lock("race").acquireAsync()
                    : store.semaphore("race", 1).acquireAsync();
            LockSupport.parkNanos(random.nextLong(2 * delayNanos));
            if (request.cancel(false)) {
                delayNanos = Math.min(delayNanos * 9 / 8, 5_000_000);
            } else {
                request.join().close();
                delayNanos = delayNanos * 7 / 8 + 1;
            }
        }
        STORE.awaitKeys("race/", 0);
        STORE.awaitKeys("semaphore:race/", 0);
        Await.until(() -> store.activity().holders() == 0);
        assertThat(store.activity().lostHolds()).isZero();
    }

    @Test
    @Tag("long")
    void tenThousandWaitersNeedNoThreadsAndLeaveRoomForOtherRequests() throws Exception {
        Store client = STORE.client();
        Hold first = STORE.member().semaphore("crowd", 1).acquire();
        int threads = Thread.activeCount();
        List<CompletableFuture<Hold>> requests = Stream.generate(client.semaphore("crowd", 1)::acquireAsync)
                .limit(10_000)
                .toList();
        assertThat(client.counter("beside the crowd").add(1)).isEqualTo(1);
        STORE.awaitKeys("semaphore:crowd/", 10_001);
        assertThat(Thread.activeCount()).isLessThan(threads + 100);

        List<CompletableFuture<Void>> served = new ArrayList<>();
        for (int i = 0; i < requests.size(); i++) {
            if (i % 10 == 0) {
                served.add(requests.get(i).thenCompose(Hold::closeAsync));
            } else {
                requests.get(i).cancel(false);
            }
        }
        assertThat(client.counter("beside the crowd").add(1)).isEqualTo(2);
        first.close();
        served.forEach(CompletableFuture::join);
        STORE.awaitKeys("semaphore:crowd/", 0);
    }

    @Test
    @Tag("slow")
    void closingTheStoreEndsEveryFuture() throws Exception {
        Store closing = STORE.connect();
        List<Hold> holds = List.of(
                STORE.member().lock("end").acquire(),
                STORE.member().readWriteLock("end").writeLock().acquire(),
                STORE.member().semaphore("end", 1).acquire());
        List<CompletableFuture<?>> futures = new ArrayList<>(List.of(
                closing.readWriteLock("end").readLock().acquireAsync(),
                closing.semaphore("end", 1).tryAcquireAsync(Duration.ofDays(1))));
        STORE.awaitKeys("semaphore:end/", 2);
        // More than are sent at once.
        Stream.generate(closing.lock("end")::acquireAsync).limit(1500).forEach(futures::add);

        closing.close();
        futures.add(closing.lock("end").acquireAsync());
        futures.add(closing.map("end", Codec.utf8()).getAsync("key"));
        futures.add(closing.counter("end").addAsync(1));

        for (CompletableFuture<?> future : futures) {
            assertThatThrownBy(future::join)
                    .cause()
                    .isInstanceOfSatisfying(
                            RaftException.class, e -> assertThat(e.kind()).isEqualTo(RaftException.Kind.STOPPED));
        }
        holds.forEach(Hold::close);
    }

    @Test
    void aMapAndACounterAnswerWithFutures() {
        StoreMap<String> map = STORE.client().map("futures", Codec.utf8());
        map.putAsync("a", "1").join();
        map.putAsync("b", "2", Duration.ofHours(1)).join();
        assertThat(map.putIfAbsentAsync("a", "3").join()).isFalse();
        assertThat(map.putIfAbsentAsync("c", "3", Duration.ofHours(1)).join()).isTrue();
        assertThat(map.replaceAsync("a", "other", "4").join()).isFalse();
        assertThat(map.replaceAsync("a", "1", "4").join()).isTrue();
        assertThat(map.removeAsync("b").join()).isTrue();
        assertThat(map.getAsync("b").join()).isEmpty();
        assertThat(map.sizeAsync().join()).isEqualTo(2);
        assertThat(map.toMapAsync().join()).isEqualTo(Map.of("a", "4", "c", "3"));

        Counter counter = STORE.client().counter("futures");
        assertThat(counter.addAsync(5).join()).isEqualTo(5);
        assertThat(counter.getAsync().join()).isEqualTo(5);
        assertThatThrownBy(counter.addAsync(Long.MAX_VALUE)::join).hasCauseInstanceOf(StoreException.class);
    }

    @Test
    void functionsRunOnThreadsForCallbacksAndLoseNoUpdate() {
        StoreMap<String> map = STORE.client().map("computed", Codec.utf8());
        List<CompletableFuture<Optional<String>>> updates = IntStream.range(0, 10)
                .mapToObj(i -> map.computeAsync("key", old -> {
                    assertThat(Thread.currentThread().getName()).startsWith("coracle-callback");
                    return Optional.of(old.orElse("") + "x");
                }))
                .toList();
        updates.forEach(CompletableFuture::join);
        assertThat(map.get("key")).contains("x".repeat(10));

        RuntimeException own = new IllegalStateException("the application's own");
        CompletableFuture<?> failed = map.computeAsync("key", old -> {
            throw own;
        });
        assertThatThrownBy(failed::join).cause().isSameAs(own);
    }
}
