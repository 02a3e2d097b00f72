package dev.coracle.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.store.Counter;
import dev.coracle.store.Hold;
import dev.coracle.store.Store;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class SimulatedStoreTest {
    private static final Duration TTL = Duration.ofSeconds(10);

    @Test
    void theLockOfAnIsolatedHolderPassesOn() throws InterruptedException {
        try (SimulatedStore world = new SimulatedStore(1, 3, TTL)) {
            Hold first = world.member(0).lock("billing").acquire();
            world.cluster().isolate(0);

            Hold next = world.connect().lock("billing").acquire();

            assertThat(first.isValid()).isFalse();
            assertThat(first.lost()).isDone();
            assertThat(next.token()).isGreaterThan(first.token());
        }
    }

    @Test
    void aMemberThatStartsAgainHasANewStore() {
        try (SimulatedStore world = new SimulatedStore(1, 1, TTL)) {
            world.member(0).counter("invoices").add(7);
            world.cluster().crash(0);
            assertThatThrownBy(() -> world.member(0)).hasMessageStartingWith("host: no member runs on 0");

            world.cluster().startFirst(0, 1);

            assertThat(world.member(0).counter("invoices").get()).isEqualTo(7);
        }
    }

    @Test
    void twoThreadsAtOnceBothFail() throws InterruptedException {
        try (SimulatedStore world = new SimulatedStore(1, 1, TTL)) {
            var unused = world.connect().lock("billing").acquire();
            Store other = world.connect();
            Future<Hold> waiter = runUntilTimePasses(world, other.lock("billing")::acquire);

            assertThatThrownBy(() -> other.counter("runs").add(1)).hasMessageContaining("one thread only");

            assertThatThrownBy(waiter::get).hasMessageContaining("one thread only");
        }
    }

    @Test
    void closingEndsTheWaitOfAnotherThread() throws InterruptedException {
        Future<Hold> waiter;
        try (SimulatedStore world = new SimulatedStore(1, 1, TTL)) {
            var unused = world.connect().lock("billing").acquire();
            waiter = runUntilTimePasses(world, world.connect().lock("billing")::acquire);
        }
        assertThatThrownBy(waiter::get).hasMessageContaining("one thread only");
    }

    private static Future<Hold> runUntilTimePasses(SimulatedStore world, Callable<Hold> wait)
            throws InterruptedException {
        CountDownLatch passes = new CountDownLatch(1);
        world.cluster().after(TTL, passes::countDown);
        FutureTask<Hold> task = new FutureTask<>(wait);
        new Thread(task).start();
        passes.await();
        return task;
    }

    @Test
    void threadsMayTakeTurns() {
        try (SimulatedStore world = new SimulatedStore(1, 1, TTL)) {
            Counter runs = world.connect().counter("runs");
            runs.add(1);
            CompletableFuture.runAsync(() -> runs.add(1)).join();
            assertThat(runs.get()).isEqualTo(2);
        }
    }

    @Test
    void aStoreNeedsAMember() {
        assertThatThrownBy(() -> new SimulatedStore(1, 0, TTL)).hasMessage("count: 0 must be from 1 to 9");
    }
}
