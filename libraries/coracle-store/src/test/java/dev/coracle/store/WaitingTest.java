package dev.coracle.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.RaftException;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.store.internal.access.StoreAccess;
import dev.coracle.store.internal.client.LongPollKind;
import dev.coracle.store.internal.facade.DefaultStore;
import dev.coracle.store.internal.member.RunningStoreMember;
import dev.coracle.store.internal.model.Keyspace;
import dev.coracle.testsupport.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Waiters and watches of a connected process at a real member: in crowds, and with errors. */
@Timeout(120)
class WaitingTest {
    private static final Duration PATIENT = Duration.ofSeconds(60);

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final AtomicInteger turnQuestions = new AtomicInteger();

    /** The clock throws at the reading that takes this below zero. Only those by {@link #faultyClass} count. */
    private final AtomicInteger readingsUntilError = new AtomicInteger(-1);

    private volatile String faultyClass = "";
    private volatile boolean counting;
    private Store member;
    private Store client;

    private long nanoTime() {
        if (counting && isCalledBy("member.StoreQueryHandler.answer")) {
            turnQuestions.incrementAndGet();
        }
        // An error in a claim's own requests leaves its key to the end of the lease, which is long here.
        if (readingsUntilError.get() >= 0
                && isCalledBy(faultyClass)
                && !isCalledBy("lock.LockQueueEntry")
                && readingsUntilError.getAndDecrement() == 0) {
            throw new OutOfMemoryError("injected");
        }
        return System.nanoTime();
    }

    private static boolean isCalledBy(String name) {
        return StackWalker.getInstance()
                .walk(frames ->
                        frames.anyMatch(frame -> (frame.getClassName() + "." + frame.getMethodName()).contains(name)));
    }

    @BeforeEach
    void start() throws Exception {
        World real = World.real();
        Store.Builder builder = StoreAccess.inWorld(
                Store.builder().requestTimeout(PATIENT).leaseTtl(PATIENT),
                new World(this::nanoTime, real.disk(), real.random(), real.threads(), real.networks()));
        member = builder.start(first -> first.raftAddress("127.0.0.1:0").inMemory());
        client = builder.connect(
                connection -> connection.addresses(member.member().orElseThrow().raftAddress()));
    }

    @AfterEach
    void close() {
        threads.shutdownNow();
        client.close();
        member.close();
    }

    /** Without those in which processes describe themselves. It asks no question, since these are counted. */
    private long keys() {
        Keyspace keys = ((RunningStoreMember) ((DefaultStore) member).cluster())
                .machine()
                .state()
                .keys();
        return keys.size() - keys.ascending(Span.prefix("coracle:process:")).size();
    }

    @Test
    @Tag("slow")
    void onlyTheOldestWaiterOfAProcessAsksForItsTurn() throws Exception {
        Hold first = member.lock("stock").acquire();
        counting = true;
        List<Future<Long>> waiters = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            waiters.add(threads.submit(() -> {
                try (Hold hold = client.lock("stock").acquire()) {
                    return hold.token();
                }
            }));
            Await.until(() -> keys() == 1 + waiters.size());
        }
        assertThat(turnQuestions).hasValueLessThan(waiters.size() / 2);

        waiters.remove(0).cancel(true);
        waiters.remove(50).cancel(true);
        first.close();
        for (Future<Long> waiter : waiters) {
            assertThat(waiter.get()).isGreaterThan(first.token());
        }
    }

    @Test
    @Tag("slow")
    void watchesBeyondTheLimitHearOfEventsAndStarveNoWaiter() throws Exception {
        int count = LongPollKind.WATCHES.places() + 1500;
        long from = client.status().revision() + 1;
        CountDownLatch heard = new CountDownLatch(count);
        List<Watch> watches = Stream.generate(
                        () -> client.keys().watch(Span.of("alarm"), from, events -> heard.countDown()))
                .limit(count)
                .toList();
        Hold first = member.lock("billing").acquire();
        Future<Hold> waiter = threads.submit(() -> client.lock("billing").acquire());
        Await.until(() -> keys() == 2);

        first.close();
        waiter.get().close();
        client.keys().put(Op.put("alarm", "")).join();

        heard.await();
        assertThat(watches).noneMatch(watch -> watch.ended().isDone());
    }

    @Test
    @Tag("slow")
    void afterAnErrorAtAnyStepAWaiterGetsTheLockOrLeavesTheQueue() throws Exception {
        faultyClass = "lock.LockAcquisition";
        boolean failed = true;
        for (int step = 0; failed; step++) {
            Hold first = member.lock("billing").acquire();
            readingsUntilError.set(step);
            CompletableFuture<Optional<Hold>> waiter = new CompletableFuture<>();
            threads.execute(() -> {
                try {
                    waiter.complete(client.lock("billing").tryAcquire(PATIENT));
                } catch (RaftException | OutOfMemoryError | InterruptedException e) {
                    waiter.complete(Optional.empty());
                }
            });
            Await.until(() -> waiter.isDone() || keys() == 2);
            client.status();
            first.close();

            Optional<Hold> hold = waiter.get();
            failed = readingsUntilError.getAndSet(-1) < 0;
            assertThat(hold.isPresent() || failed).as("step %d", step).isTrue();
            hold.ifPresent(Hold::close);
            Await.until(() -> keys() == 0);
        }
    }

    @Test
    @Tag("slow")
    void leasesEndAfterAnErrorAtAnyStepOfTheMembersTimer() {
        faultyClass = "member.RunningStoreMember.tick";
        for (int step = 0; step < 8; step++) {
            readingsUntilError.set(step);
            client.keys().put(Op.put("a", "").withTtl(Duration.ofMillis(1))).join();

            Await.until(() -> keys() == 0 && readingsUntilError.get() < 0);
        }
    }
}
