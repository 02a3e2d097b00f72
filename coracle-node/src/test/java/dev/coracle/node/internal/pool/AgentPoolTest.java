package dev.coracle.node.internal.pool;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.ThreadMXBean;
import dev.coracle.node.Agent;
import dev.coracle.node.Clock;
import dev.coracle.node.internal.base.ApplicationAgent;
import dev.coracle.node.internal.base.Lifecycle;
import dev.coracle.node.internal.pool.AgentPool.Handle;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The clock stands still unless a test moves it. Real time only decides how soon a sleeping thread notices. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class AgentPoolTest {
    private static final long MILLI = 1_000_000;
    private static final long NO_LIMIT = Long.MAX_VALUE;
    private static final long KEEP_ALIVE = 10 * MILLI;
    private static final long CLOSE_TIMEOUT = 5 * MILLI;

    enum Kind {
        ROUNDS,
        GROWING
    }

    private final AtomicLong time = new AtomicLong();
    private final List<Thread> threads = new CopyOnWriteArrayList<>();
    private final List<Throwable> errors = new CopyOnWriteArrayList<>();
    private final List<String> events = new CopyOnWriteArrayList<>();
    private final AtomicInteger failingStarts = new AtomicInteger();

    /** Agents block on this until the test opens it. */
    private final CompletableFuture<Boolean> gate = new CompletableFuture<>();

    private Clock clock = time::get;
    private AgentPool pool;

    private final class Probe implements Agent {
        private final AtomicInteger calls = new AtomicInteger();
        private volatile IntSupplier work = () -> 0;
        private volatile long dueNanos = NO_LIMIT;
        private Runnable wake;
        private Runnable help;
        private Handle handle;

        @Override
        public int doWork(long nowNanos) {
            calls.incrementAndGet();
            if (nowNanos >= dueNanos) {
                dueNanos = NO_LIMIT;
            }
            return work.getAsInt();
        }

        @Override
        public long restNanos(long nowNanos) {
            return dueNanos == NO_LIMIT ? NO_LIMIT : dueNanos - nowNanos;
        }

        @Override
        public String name() {
            return "probe";
        }

        @Override
        public void onWork(Runnable wakeUp) {
            wake = wakeUp;
            help = wakeUp;
        }

        @Override
        public void onHelp(Runnable newHelp) {
            help = newHelp;
        }

        Probe does(Runnable action) {
            work = () -> {
                action.run();
                return 0;
            };
            return this;
        }

        Probe add() {
            handle = pool.add(this, NO_LIMIT, errors::add);
            return this;
        }

        /** Adds this agent, and waits until the pool is idle after its first turn. */
        Probe addAndRest() {
            add().awaitCalls(1);
            awaitIdle();
            return this;
        }

        Probe awaitCalls(int count) {
            await(() -> calls.get() >= count);
            return this;
        }
    }

    private Thread newThread(Runnable body) {
        Thread thread = new Thread(body) {
            @Override
            public synchronized void start() {
                if (failingStarts.getAndUpdate(left -> Math.max(0, left - 1)) > 0) {
                    throw new OutOfMemoryError("unable to create native thread");
                }
                super.start();
            }
        };
        thread.setDaemon(true);
        threads.add(thread);
        return thread;
    }

    /** Starts a pool that runs agents on one thread. */
    private void start(Kind kind) {
        if (kind == Kind.ROUNDS) {
            startRounds(() -> {});
        } else {
            startGrowing(1, 1);
        }
    }

    private void startRounds(Runnable endOfRound) {
        pool = RoundPool.start(this::newThread, clock, endOfRound, errors::add);
    }

    private void startGrowing(int base, int max) {
        pool = new GrowingPool(this::newThread, clock, base, max, KEEP_ALIVE, CLOSE_TIMEOUT, errors::add);
        pool.timekeeper.start();
    }

    private static void await(BooleanSupplier condition) {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(20);
        while (!condition.getAsBoolean()) {
            assertThat(deadline - System.nanoTime()).as("time left to wait").isPositive();
            Thread.yield();
        }
    }

    /** Waits until no agent is ready, and each thread sleeps in the pool. */
    private void awaitIdle() {
        await(() -> {
            synchronized (pool.lock) {
                return pool.first == null
                        && threads.stream().allMatch(each -> !each.isAlive() || LockSupport.getBlocker(each) == pool);
            }
        });
    }

    private long liveThreads() {
        return threads.stream().filter(Thread::isAlive).count();
    }

    private Probe blocker() {
        return new Probe().does(gate::join);
    }

    @AfterEach
    @Timeout(value = 20, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void closingThePoolEndsItsThreads() {
        gate.complete(true);
        pool.close();
        await(() -> liveThreads() == 0);
        assertThat(errors).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void aWakeUpDuringATurnCausesAnotherCall(Kind kind) {
        start(kind);
        Probe probe = blocker().add().awaitCalls(1);
        probe.wake.run();
        gate.complete(true);
        probe.awaitCalls(2);
    }

    @ParameterizedTest
    @EnumSource
    void anIdlePoolSleepsWithoutALimitAndCallsNobody(Kind kind) {
        start(kind);
        Probe idle = new Probe().addAndRest();
        time.addAndGet(TimeUnit.DAYS.toNanos(1));
        new Probe().addAndRest();
        await(() -> threads.stream().allMatch(each -> each.getState() == Thread.State.WAITING));
        assertThat(idle.calls).hasValue(1);
    }

    @ParameterizedTest
    @EnumSource
    void timersFireInOrderAndAWakeUpReplacesThem(Kind kind) {
        start(kind);
        Random random = new Random(1);
        List<Probe> probes = new ArrayList<>();
        for (int i = 0; i < 24; i++) {
            Probe probe = new Probe();
            probe.dueNanos = TimeUnit.HOURS.toNanos(1) + random.nextInt(1000);
            probes.add(probe.add());
        }
        awaitIdle();
        for (int i = 0; i < probes.size(); i++) {
            Probe probe = probes.get(i * 7 % probes.size());
            probe.dueNanos = (i * 7 % probes.size() + 1) * 1000L;
            probe.wake.run();
            probe.awaitCalls(2);
        }
        for (Probe probe : probes) {
            awaitIdle();
            assertThat(probe.calls).hasValue(2);
            time.addAndGet(1000);
            probe.awaitCalls(3);
        }
        await(() -> pool.timekeeper.getState() == Thread.State.WAITING);
    }

    @ParameterizedTest
    @EnumSource
    void anAgentRunsAtEachMultipleOfItsLongestSleep(Kind kind) {
        start(kind);
        time.set(MILLI / 2);
        Probe probe = new Probe();
        pool.add(probe, MILLI, errors::add);
        for (int i = 1; i <= 3; i++) {
            probe.awaitCalls(i);
            awaitIdle();
            assertThat(probe.calls).hasValue(i);
            time.set(i * MILLI);
        }
    }

    @ParameterizedTest
    @EnumSource
    void busyAgentsTakeTurnsOfAMillisecond(Kind kind) {
        start(kind);
        blocker().add().awaitCalls(1);
        for (String name : List.of("a", "b")) {
            Probe probe = new Probe();
            probe.work = () -> {
                events.add(name);
                time.addAndGet(MILLI / 2);
                return probe.calls.get() < 4 ? 1 : 0;
            };
            probe.add();
        }
        gate.complete(true);
        await(() -> events.size() == 8);
        assertThat(events).containsExactly("a", "a", "b", "b", "a", "a", "b", "b");
    }

    @ParameterizedTest
    @EnumSource
    void anInterruptDoesNotReachTheNextAgent(Kind kind) {
        start(kind);
        blocker().add().awaitCalls(1);
        new Probe().does(() -> Thread.currentThread().interrupt()).add();
        new Probe().does(() -> events.add("" + Thread.interrupted())).add();
        gate.complete(true);
        await(() -> !events.isEmpty());
        assertThat(events).containsExactly("false");
    }

    @ParameterizedTest
    @EnumSource
    void wakingAllocatesNothing(Kind kind) {
        start(kind);
        List<Probe> probes = new ArrayList<>();
        for (int i = 0; i < 500; i++) {
            Probe probe = new Probe();
            probe.dueNanos = TimeUnit.HOURS.toNanos(1);
            probes.add(probe.add());
        }
        awaitIdle();
        ThreadMXBean bean = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        probes.get(0).wake.run();
        long before = bean.getCurrentThreadAllocatedBytes();
        for (int i = 1; i < probes.size(); i++) {
            probes.get(i).wake.run();
        }
        // The smallest object has 16 bytes. The rest of the margin is for the virtual machine's own work.
        assertThat(bean.getCurrentThreadAllocatedBytes() - before).isLessThan(8L * probes.size());
    }

    @ParameterizedTest
    @EnumSource
    void anAgentThatThrowsIsRemovedEvenIfItsHandlerThrows(Kind kind) {
        start(kind);
        Probe failing = new Probe().does(() -> {
            throw new OutOfMemoryError("agent");
        });
        Handle handle = pool.add(failing, MILLI, cause -> {
            events.add(cause.getMessage());
            throw new OutOfMemoryError("handler");
        });
        failing.awaitCalls(1).wake.run();
        new Probe().addAndRest();
        handle.close();
        assertThat(events).containsExactly("agent");
        assertThat(failing.calls).hasValue(1);
    }

    @ParameterizedTest
    @EnumSource
    void anErrorInThePoolsOwnStepIsReportedAndLosesNoWakeUp(Kind kind) {
        AtomicBoolean fail = new AtomicBoolean(true);
        clock = () -> {
            if (threads.contains(Thread.currentThread()) && fail.getAndSet(false)) {
                throw new OutOfMemoryError();
            }
            return 0;
        };
        start(kind);
        new Probe().add().awaitCalls(1);
        assertThat(errors.remove(0)).isInstanceOf(OutOfMemoryError.class);
    }

    @ParameterizedTest
    @EnumSource
    void closingWaitsForOneLastCallAndKeepsTheCallersInterrupt(Kind kind) {
        start(kind);
        Probe closed = new Probe().addAndRest();
        Probe open = new Probe().addAndRest();
        Thread.currentThread().interrupt();
        closed.handle.close();
        assertThat(Thread.interrupted()).isTrue();
        assertThat(closed.calls).hasValue(2);
        closed.wake.run();
        closed.help.run();
        closed.handle.close();
        pool.close();
        assertThat(closed.calls).hasValue(2);
        assertThat(open.calls).hasValue(2);
        assertThat(liveThreads()).isZero();
        assertThatThrownBy(new Probe()::add).isInstanceOf(IllegalStateException.class);
    }

    @ParameterizedTest
    @EnumSource
    void anAgentMayCloseItselfAnotherAgentAndThePool(Kind kind) {
        start(kind);
        Probe other = new Probe().addAndRest();
        Probe closer = new Probe().addAndRest();
        closer.does(() -> {
            other.handle.close();
            closer.handle.close();
            pool.close();
        });
        closer.help.run();
        await(() -> liveThreads() == 0);
        assertThat(other.calls).hasValue(2);
        assertThat(closer.calls).hasValue(3);
    }

    @Test
    void anAgentWaitsForAnotherToCloseButNotForItselfIfThePoolHasThreadsLeft() {
        startGrowing(2, 2);
        Probe other = new Probe().addAndRest();
        Probe closer = new Probe().addAndRest();
        closer.does(() -> {
            other.handle.close();
            closer.handle.close();
            events.add("calls: " + other.calls);
        });
        closer.wake.run();
        await(() -> events.size() == 2);
        assertThat(events).containsOnly("calls: 2");
    }

    @Test
    void closingAbandonsApplicationCodeThatDoesNotReturn() {
        clock = () -> time.addAndGet(MILLI);
        startGrowing(2, 2);
        ApplicationAgent stuck = new ApplicationAgent("stuck", new Lifecycle(1)) {
            @Override
            protected int turn(long nowNanos) {
                gate.join();
                return 0;
            }
        };
        Handle handle = pool.add(stuck, NO_LIMIT, errors::add);
        Probe other = new Probe().add().awaitCalls(1);
        handle.close();
        assertThat(stuck.isAbandoned()).isTrue();
        pool.close();
        assertThat(other.calls).hasValue(2);
        await(() -> liveThreads() == 1);
    }

    @Test
    void aRoundRunsEveryReadyAgentAndThenTheActionEvenAfterItHasThrown() {
        startRounds(() -> {
            events.add("end");
            if (events.size() == 1) {
                throw new OutOfMemoryError();
            }
        });
        blocker().add().awaitCalls(1);
        new Probe().does(() -> events.add("a")).add();
        Probe last = new Probe().does(() -> events.add("b")).add();
        gate.complete(true);
        await(() -> events.size() == 4);
        last.handle.close();
        assertThat(events).containsExactly("end", "a", "b", "end", "b", "end");
        assertThat(errors.remove(0)).isInstanceOf(OutOfMemoryError.class);
    }

    /** Helps until one round has run on this thread; the pool's thread may have been running a round before. */
    private void helpOnce(Probe probe, Runnable action) {
        Thread helper = Thread.currentThread();
        AtomicBoolean helped = new AtomicBoolean();
        probe.does(() -> {
            if (Thread.currentThread().equals(helper) && !helped.getAndSet(true)) {
                action.run();
            }
        });
        await(() -> {
            probe.help.run();
            return helped.get();
        });
    }

    @Test
    void aHelperRunsOneRoundAndLeavesTheRestAndTheTimersToThePool() {
        Thread helper = Thread.currentThread();
        startRounds(() -> events.add(Thread.currentThread().equals(helper) ? "helper" : "pool"));
        Probe other = new Probe().addAndRest();
        Probe probe = new Probe().addAndRest();
        helpOnce(probe, other.help);
        other.awaitCalls(2);
        awaitIdle();
        assertThat(events).endsWith("helper", "pool");

        helper.interrupt();
        helpOnce(probe, () -> {
            assertThat(helper.isInterrupted()).isFalse();
            probe.dueNanos = MILLI;
        });
        assertThat(Thread.interrupted()).isTrue();
        time.set(MILLI);
        await(() -> probe.dueNanos == NO_LIMIT);
    }

    @Test
    void aFailureOnAHelpingThreadIsReportedOnThePoolsThread() {
        start(Kind.ROUNDS);
        Probe probe = new Probe();
        CompletableFuture<Thread> reporter = new CompletableFuture<>();
        pool.add(probe, NO_LIMIT, cause -> reporter.complete(Thread.currentThread()));
        helpOnce(probe, () -> {
            throw new IllegalStateException();
        });
        assertThat(reporter.join()).isSameAs(pool.timekeeper);
    }

    @Test
    void eightBlockedAgentsDoNotHoldUpTheOthersAndTheExtraThreadsEnd() {
        startGrowing(2, 64);
        for (int i = 0; i < 8; i++) {
            blocker().add();
        }
        Probe other = new Probe().add();
        time.set(20 * MILLI - 1);
        await(() -> threads.size() == 3 && pool.timekeeper.getState() == Thread.State.TIMED_WAITING);
        assertThat(other.calls).hasValue(0);
        time.set(20 * MILLI);
        other.awaitCalls(1).wake.run();
        other.awaitCalls(2);
        assertThat(threads).hasSize(1 + 8 + 1);

        gate.complete(true);
        awaitIdle();
        await(() -> time.addAndGet(KEEP_ALIVE) > 0 && liveThreads() == 1 + 2);
        other.wake.run();
        other.awaitCalls(3);
    }

    @Test
    void timersFireWhileAllWorkersAreBlockedAndGrowthStopsAtTheMaximum() {
        startGrowing(1, 2);
        Probe timed = new Probe();
        timed.dueNanos = MILLI;
        timed.addAndRest().does(gate::join);
        blocker().add().awaitCalls(1);
        await(() -> time.addAndGet(MILLI) > 0 && timed.calls.get() == 2);
        Probe waiting = new Probe().add();
        time.addAndGet(1000 * MILLI);
        await(() -> pool.timekeeper.getState() == Thread.State.WAITING);
        gate.complete(true);
        waiting.awaitCalls(1);
        assertThat(threads).hasSize(1 + 2);
    }

    @Test
    void aThreadThatCannotBeStartedIsReportedOnceAndTriedAgain() {
        startGrowing(1, 2);
        blocker().add().awaitCalls(1);
        failingStarts.set(2);
        Probe probe = new Probe().add();
        await(() -> time.addAndGet(MILLI) > 0 && probe.calls.get() == 1);
        assertThat(errors.remove(0)).isInstanceOf(OutOfMemoryError.class);
    }

    /** Each producer waits until its item is taken, so no later wake-up can hide a lost one. */
    @ParameterizedTest
    @EnumSource
    void underStressNoWakeUpIsLostAndNoAgentRunsOnTwoThreads(Kind kind) {
        clock = System::nanoTime;
        if (kind == Kind.ROUNDS) {
            start(kind);
        } else {
            startGrowing(3, 6);
        }
        List<CompletableFuture<?>> producers = new ArrayList<>();
        for (int seed = 0; seed < 3; seed++) {
            Random random = new Random(seed);
            Random agentRandom = new Random(100 + seed);
            AtomicInteger queued = new AtomicInteger();
            AtomicInteger inside = new AtomicInteger();
            Semaphore done = new Semaphore(0);
            int[] plainCalls = {0};
            Probe probe = new Probe();
            probe.work = () -> {
                assertThat(inside.incrementAndGet()).isOne();
                assertThat(++plainCalls[0]).isEqualTo(probe.calls.get());
                int items = queued.getAndSet(0);
                done.release(items);
                if (agentRandom.nextInt(16) == 0) {
                    Thread.yield();
                }
                inside.decrementAndGet();
                return agentRandom.nextBoolean() ? items : 0;
            };
            probe.add();
            Runnable producer = () -> {
                for (int i = 0; i < 2000; i++) {
                    queued.setRelease(1);
                    (random.nextInt(3) == 0 ? probe.help : probe.wake).run();
                    done.acquireUninterruptibly();
                }
            };
            producers.add(
                    CompletableFuture.runAsync(producer, task -> newThread(task).start()));
        }
        producers.forEach(CompletableFuture::join);
    }
}
