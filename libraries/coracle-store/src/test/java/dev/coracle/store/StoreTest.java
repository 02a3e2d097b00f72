package dev.coracle.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.coracle.Codec;
import dev.coracle.StoreRevisions;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.testsupport.Await;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Three real members and a connected process, as an application uses them. */
@Timeout(120)
@Tag("slow")
class StoreTest {
    private static final Duration PATIENT = Duration.ofSeconds(60);
    private static final List<Store> MEMBERS = new ArrayList<>();
    private static final ExecutorService THREADS = Executors.newCachedThreadPool();
    private static Store member;
    private static Store client;

    private static Store.Builder patient() {
        return Store.builder().requestTimeout(PATIENT).leaseTtl(PATIENT);
    }

    private static String addressOf(Store store) {
        return store.member().orElseThrow().raftAddress();
    }

    private static Store connect() {
        return patient().connect(builder -> builder.addresses(addressOf(MEMBERS.get(0))));
    }

    @BeforeAll
    static void start() throws Exception {
        MEMBERS.add(patient().start(first -> first.raftAddress("127.0.0.1:0").inMemory()));
        for (int i = 0; i < 2; i++) {
            MEMBERS.add(patient()
                    .start(next -> next.raftAddress("127.0.0.1:0").inMemory().join(addressOf(MEMBERS.get(0)))));
        }
        member = MEMBERS.get(2);
        client = connect();
    }

    @AfterAll
    static void close() {
        THREADS.shutdownNow();
        client.close();
        MEMBERS.forEach(Store::close);
    }

    /** Waits for the next event below a prefix. */
    private static CompletableFuture<Event> nextEvent(String prefix) {
        CompletableFuture<Event> event = new CompletableFuture<>();
        Watch watch = client.keys()
                .watch(Span.prefix(prefix), client.status().revision() + 1, events -> event.complete(events.get(0)));
        return event.whenComplete((first, failure) -> watch.close());
    }

    /** Another thread may count the end of a wait or a hold, just after the caller has learnt of it. */
    private static void awaitActivity(Store store, StoreActivity expected) {
        Await.untilAsserted(() -> assertThat(store.activity()).isEqualTo(expected));
    }

    private static KeyValue firstEntry(String prefix) {
        return client.keys().get(Op.get(Span.prefix(prefix))).join().first().orElseThrow();
    }

    @Test
    void contendersHoldOneAfterTheOtherWithRisingTokens() throws Exception {
        List<Long> tokens = new ArrayList<>();
        AtomicInteger inside = new AtomicInteger();
        List<Future<?>> contenders = new ArrayList<>();
        for (Store store : List.of(client, client, member, MEMBERS.get(0), MEMBERS.get(1))) {
            contenders.add(THREADS.submit(() -> {
                for (int i = 0; i < 40; i++) {
                    try (Hold hold = store.lock("turns").acquire()) {
                        assertThat(inside.incrementAndGet()).isEqualTo(1);
                        tokens.add(hold.token());
                        inside.decrementAndGet();
                    }
                }
                return null;
            }));
        }
        for (Future<?> contender : contenders) {
            contender.get();
        }

        assertThat(tokens).hasSize(200).isSorted().doesNotHaveDuplicates();
    }

    @Test
    void attemptsThatGiveUpLeaveNoKey() throws Exception {
        try (Hold hold = member.lock("busy").acquire()) {
            assertThat(client.lock("busy").tryLock()).isFalse();
            assertThat(client.lock("busy").tryAcquire(Duration.ofMillis(20))).isEmpty();
            CompletableFuture<Event> queued = nextEvent("busy/");
            FutureTask<Hold> waiter = new FutureTask<>(client.lock("busy")::acquire);
            Thread thread = new Thread(waiter);
            thread.start();
            queued.get();
            thread.interrupt();
            assertThatThrownBy(waiter::get).hasCauseInstanceOf(InterruptedException.class);
            assertThat(hold.isValid()).isTrue();
        }
        // The client still renews its lease, so a key that it had left would block this.
        member.lock("busy").acquire().close();
    }

    @Test
    void aLockIsReentrantForItsThreadAlone() throws Exception {
        FencedLock lock = client.lock("reentrant");
        lock.lock();
        long token = lock.currentHold().orElseThrow().token();
        assertThat(client.lock("reentrant").tryLock()).isTrue();
        lock.unlock();

        assertThat(lock.currentHold().map(Hold::token)).contains(token);
        assertThat(THREADS.submit(() -> lock.tryLock()).get()).isFalse();
        assertThatThrownBy(THREADS.submit(lock::unlock)::get).hasCauseInstanceOf(IllegalMonitorStateException.class);
        lock.unlock();
        assertThat(lock.currentHold()).isEmpty();
        member.lock("reentrant").acquire().close();
    }

    @Test
    void namesDoNotReachIntoEachOther() throws Exception {
        client.map("a", Codec.utf8()).put("k", "v");
        List<Hold> holds = new ArrayList<>();
        for (String name : List.of("a/b", "a%2Fb", "a", "map:a")) {
            holds.add(client.lock(name).tryAcquire(PATIENT).orElseThrow());
        }
        holds.forEach(Hold::close);

        assertThatThrownBy(() -> client.lock("")).hasMessageContaining("must be from 1 to 1024");
        assertThatThrownBy(() -> client.counter("\ud800")).hasMessageContaining("unpaired surrogate");
    }

    @Test
    void onlyLockAtAndElectionAtTakeANameAsItIs() throws Exception {
        List<Hold> holds = List.of(
                client.lock("/order:1%").acquire(),
                client.election("/order:2%").campaign(""),
                client.lockAt("/order:1%").acquire(),
                client.electionAt("/order:2%").campaign(""));

        assertThat(holds)
                .map(hold -> hold.guard().span().key().toStringUtf8().replaceAll("[^/]*$", ""))
                .containsExactly("%2Forder%3A1%25/", "%2Forder%3A2%25/", "/order:1%/", "/order:2%/");
        assertThat(member.lockAt("/order:2%").tryLock()).isFalse();
        assertThat(member.lockAt("%2Forder%3A1%25").tryLock()).isFalse();
        assertThatThrownBy(() -> client.lockAt("")).hasMessageContaining("must be from 1 to 1024");
        holds.forEach(Hold::close);
    }

    @Test
    void aHoldWhoseLeaseHasEndedIsLostAndItsGuardFails() throws Exception {
        try (Store holder = connect()) {
            Hold hold = holder.lock("revoked").acquire();
            Op.Txn fenced = Op.when(hold.guard()).then(Op.put("fenced", ""));
            assertThat(holder.keys().txn(fenced).get().succeeded()).isTrue();

            client.keys().revoke(firstEntry("revoked/").lease()).get();
            assertThat(holder.keys().txn(fenced).get().succeeded()).isFalse();
            // The next use of the lease finds out, and goes on with a new one.
            holder.lock("another").acquire().close();

            assertThat(hold.lost().get()).isSameAs(hold);
            assertThat(hold.isValid()).isFalse();
            assertThatThrownBy(hold::close)
                    .isInstanceOf(HoldLostException.class)
                    .hasMessageContaining("its lease has ended");
            awaitActivity(holder, new StoreActivity(0, 0, 1, null));
        }
    }

    @Test
    void closingAStoreFreesItsLocksAndEndsItsWaitersAndWatches() throws Exception {
        Store closing = connect();
        Hold hold = closing.lock("closing").acquire();
        Watch watch = closing.election("closing").watch(leader -> {});
        CompletableFuture<Event> queued = nextEvent("closing/");
        Future<Hold> waiter = THREADS.submit(closing.lock("closing")::acquire);
        queued.get();

        closing.close();

        assertThat(hold.isValid()).isFalse();
        assertThat(watch.ended()).isCompleted();
        assertThatThrownBy(waiter::get).hasMessageContaining("the store is closed");
        assertThatThrownBy(() -> closing.counter("n").add(1)).hasMessageContaining("the store is closed");
        member.lock("closing").acquire().close();
    }

    @Test
    void aLeaderThatLosesIsInterruptedAndCampaignsAgain() throws Exception {
        BlockingQueue<Optional<String>> leaders = new LinkedBlockingQueue<>();
        BlockingQueue<Long> tokens = new LinkedBlockingQueue<>();
        AtomicInteger runs = new AtomicInteger();
        try (Store candidate = connect();
                Watch watch = member.election("report").watch(leaders::add)) {
            assertThat(leaders.take()).isEmpty();
            Future<Boolean> interruptedAfterwards = THREADS.submit(() -> {
                candidate.election("report").runWhileLeader("me", hold -> {
                    hold.lost().cancel(false);
                    tokens.add(hold.token());
                    new CountDownLatch(runs.incrementAndGet() == 1 ? 1 : 0).await();
                });
                return Thread.interrupted();
            });
            long first = tokens.take();
            assertThat(client.election("report").leader()).contains("me");

            client.keys().revoke(firstEntry("report/").lease()).get();
            candidate.lock("another").acquire().close();

            assertThat(tokens.take()).isGreaterThan(first);
            assertThat(interruptedAfterwards.get()).isFalse();
            assertThat(List.of(leaders.take(), leaders.take(), leaders.take(), leaders.take()))
                    .map(leader -> leader.orElse("-"))
                    .containsExactly("me", "-", "me", "-");
            assertThat(watch.ended()).isNotDone();
        }
    }

    @Test
    void anInterruptWhileATaskCleansUpAfterALossEndsTheCall() throws Exception {
        try (Store candidate = connect()) {
            AtomicInteger runs = new AtomicInteger();
            assertThatThrownBy(() -> candidate.election("shutdown").runWhileLeader(hold -> {
                        assertThat(runs.incrementAndGet()).isEqualTo(1);
                        var unused = THREADS.submit(() -> {
                            client.keys()
                                    .revoke(firstEntry("shutdown/").lease())
                                    .get();
                            return candidate.lock("after the loss").acquire();
                        });
                        try {
                            new CountDownLatch(1).await();
                        } finally {
                            Thread.currentThread().interrupt();
                        }
                    }))
                    .isInstanceOf(InterruptedException.class);
            assertThat(Thread.interrupted()).isFalse();
        }
    }

    @Test
    void aMapsListenerThatClosesItsWatchHearsNoMoreOfTheRevision() throws Exception {
        CompletableFuture<Watch> watch = new CompletableFuture<>();
        CountDownLatch loaded = new CountDownLatch(1);
        AtomicInteger changes = new AtomicInteger();
        watch.complete(client.map("closed", Codec.utf8()).watch(new StoreMap.Listener<>() {
            @Override
            public void onContent(Map<String, String> content) {
                loaded.countDown();
            }

            @Override
            public void onChange(String key, Optional<String> value) {
                changes.incrementAndGet();
                watch.join().close();
            }
        }));
        loaded.await();

        client.keys()
                .txn(Op.all(Op.put("map:closed/a", ""), Op.put("map:closed/b", "")))
                .get();
        watch.get().ended().get();

        // A round trip gives the listener's thread time for a wrong call.
        assertThat(client.map("closed", Codec.utf8()).size()).isEqualTo(2);
        assertThat(changes).hasValue(1);
    }

    @Test
    void aMapIsSharedAndItsListenerSeesTheContentAndThenEveryChange() throws Exception {
        StoreMap<Long> map = client.map("orders", Codec.int64());
        BlockingQueue<String> seen = new LinkedBlockingQueue<>();
        map.put("", 1L);
        Watch watch = member.map("orders", Codec.int64()).watch(new StoreMap.Listener<>() {
            @Override
            public void onContent(Map<String, Long> content) {
                seen.add(content.toString());
            }

            @Override
            public void onChange(String key, Optional<Long> value) {
                seen.add(key + "=" + value.orElse(0L));
            }
        });
        assertThat(seen.take()).isEqualTo("{=1}");

        assertThat(map.putIfAbsent("a", 2L)).isTrue();
        assertThat(map.putIfAbsent("a", 3L)).isFalse();
        assertThat(map.replace("a", 3L, 4L)).isFalse();
        assertThat(map.replace("a", 2L, 5L)).isTrue();
        assertThat(map.compute("a", old -> old.map(value -> value + 1))).contains(6L);
        assertThat(map.remove("")).isTrue();
        assertThat(map.remove("")).isFalse();
        map.put("brief", 7L, Duration.ofMillis(1));

        for (String change : List.of("a=2", "a=5", "a=6", "=0", "brief=7", "brief=0")) {
            assertThat(seen.take()).isEqualTo(change);
        }
        assertThat(map.toMap()).isEqualTo(Map.of("a", 6L));
        assertThat(map.size()).isEqualTo(1);
        watch.close();
    }

    @Test
    void moreWritesThanOneSessionTakesAreEachAppliedOnce() {
        Op.Txn add = Op.all(new Op.Add(ByteString.copyFromUtf8("counter:many"), 1));

        CompletableFuture.allOf(Stream.generate(() -> client.keys().txn(add))
                        .limit(1000)
                        .toArray(CompletableFuture<?>[]::new))
                .join();

        assertThat(member.counter("many").add(-1)).isEqualTo(999);
        assertThat(client.counter("many").get()).isEqualTo(999);
    }

    @Test
    void readsAndRevisionsLargerThanAFrameArriveInPages() throws Exception {
        ByteString large = ByteString.copyFrom(new byte[1 << 20]);
        ByteString padding = large.substring(100);
        long lease = client.keys().grant(Duration.ofHours(1)).get().id();
        for (int i = 10; i < 30; i++) {
            client.keys()
                    .put(Op.put(ByteString.copyFromUtf8("large/" + i).concat(padding), ByteString.EMPTY)
                            .withLease(lease))
                    .get();
        }
        Op.Get all = Op.get(Span.prefix("large/"));

        assertThat(client.keys().get(all).get().entries()).hasSize(20);
        Result.Get some = client.keys().get(all.withLimit(3)).get();
        assertThat(List.of(some.entries().size(), some.count(), some.more())).containsExactly(3, 20L, true);
        assertThatThrownBy(client.keys().get(all.sortedBy(Op.Get.Sort.KEY, true))::get)
                .hasMessageContaining("set a limit");
        assertThatThrownBy(client.keys().put(Op.put(large, large))::get)
                .hasMessageContaining("must not exceed 1572864");

        BlockingQueue<Integer> sizes = new LinkedBlockingQueue<>();
        Watch watch =
                client.keys().watch(all.span(), client.keys().revoke(lease).get(), events -> sizes.add(events.size()));
        assertThat(sizes.take()).isEqualTo(20);
        watch.close();
    }

    @Test
    void listenersThatBlockLeaveThreadsForRequests() throws Exception {
        Object monitor = new Object();
        CountDownLatch blocked = new CountDownLatch(64);
        CountDownLatch served = new CountDownLatch(300);
        try (Store watching = connect()) {
            synchronized (monitor) {
                for (int i = 0; i < 300; i++) {
                    watching.election("blocked").watch(leader -> {
                        blocked.countDown();
                        synchronized (monitor) {
                            served.countDown();
                        }
                    });
                }
                blocked.await();
                assertThat(watching.counter("beside listeners").add(1)).isEqualTo(1);
            }
            served.await();
        }
    }

    @Test
    void callbacksThatBlockAllTheirThreadsDelayNoCallOfTheStore() throws Exception {
        Object monitor = new Object();
        CountDownLatch served = new CountDownLatch(400);
        CountDownLatch blocked = new CountDownLatch(256);
        Runnable callback = () -> {
            blocked.countDown();
            synchronized (monitor) {
                served.countDown();
            }
        };
        try (Store loser = connect()) {
            Hold lost = loser.lock("lost beside callbacks").acquire();
            synchronized (monitor) {
                // Asynchronous, since this thread would run the callback of a future that is done.
                for (int i = 0; i < 400; i++) {
                    var unused = client.keys()
                            .put(Op.put("callbacks", ""))
                            .thenRunAsync(callback, World.real().threads().dependents());
                }
                blocked.await();

                for (Store store : List.of(client, member)) {
                    Hold first = store.lock("beside callbacks").acquire();
                    Future<Hold> second = THREADS.submit(store.lock("beside callbacks")::acquire);
                    Op.Get queue = Op.get(Span.prefix("beside callbacks/"));
                    Await.until(() -> store.keys().get(queue).join().count() >= 2);
                    first.close();
                    second.get().close();
                    assertThat(store.map("beside callbacks", Codec.utf8()).get("k"))
                            .isEmpty();
                }
                CompletableFuture<Hold> loss = lost.lost();
                var unused = loss.thenRun(callback);
                client.keys()
                        .revoke(firstEntry("lost beside callbacks/").lease())
                        .get();
                loser.lock("after the loss").acquire().close();
                assertThat(loss.get()).isSameAs(lost);
            }
            served.await();
        }
    }

    @Test
    void callbacksRunOnThreadsThatMayBlock() throws Exception {
        String own = Thread.currentThread().getName();
        String ranOn = own;
        while (ranOn.equals(own)) {
            BlockingQueue<String> names = new LinkedBlockingQueue<>();
            var unused = member.keys()
                    .put(Op.put("thread", ""))
                    .thenRun(() -> names.add(Thread.currentThread().getName()));
            ranOn = names.take();
        }
        assertThat(ranOn).startsWith("coracle-callback");
    }

    @Test
    void aListenerThatThrowsEndsItsWatch() {
        Watch watch = client.election("throws").watch(leader -> {
            throw new IllegalStateException("of the listener");
        });

        assertThatThrownBy(watch.ended()::get).hasRootCauseMessage("of the listener");
    }

    @Test
    void aRestoredStoreHasItsKeysAndGivesHigherTokens(@TempDir Path folder) throws Exception {
        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        long lastToken;
        try (Store lost =
                patient().start(only -> only.raftAddress("127.0.0.1:0").dataDirectory(folder.resolve("lost")))) {
            lost.counter("n").add(5);
            lost.member().orElseThrow().backup(backup);
            try (Hold hold = lost.lock("l").acquire()) {
                lastToken = hold.token();
            }
        }
        Path directory = folder.resolve("restored");
        FrameworkAccess.get()
                .restoreMember(
                        new ByteArrayInputStream(backup.toByteArray()),
                        directory,
                        StoreRevisions.LARGE,
                        null,
                        World.real());

        try (Store restored =
                        patient().start(only -> only.raftAddress("127.0.0.1:0").dataDirectory(directory));
                Hold hold = restored.lock("l").acquire()) {
            assertThat(hold.token()).isGreaterThan(lastToken);
            assertThat(restored.counter("n").get()).isEqualTo(5);
            assertThatThrownBy(
                            restored.keys().watch(Span.all(), 2, events -> {}).ended()::get)
                    .hasMessageContaining("compacted");
        }
    }
}
