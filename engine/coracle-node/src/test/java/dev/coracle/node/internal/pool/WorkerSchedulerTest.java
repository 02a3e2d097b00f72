package dev.coracle.node.internal.pool;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import dev.coracle.node.Agent;
import dev.coracle.node.AgentRunner;
import dev.coracle.node.Clock;
import dev.coracle.node.internal.pool.WorkerScheduler.Handle;
import dev.coracle.node.transport.FlushBatcher;
import dev.coracle.testsupport.Await;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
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
class WorkerSchedulerTest {
    private static final long MILLI = 1_000_000;
    private static final long NO_LIMIT = Long.MAX_VALUE;
    private static final long KEEP_ALIVE = 10 * MILLI;

    enum Kind {
        ROUNDS,
        GROWING
    }

    private final AtomicLong time = new AtomicLong();
    private final List<Thread> threads = new CopyOnWriteArrayList<>();
    private final List<Throwable> errors = new CopyOnWriteArrayList<>();
    private final List<String> events = new CopyOnWriteArrayList<>();
    private final List<Probe> probes = new ArrayList<>();
    private final AtomicInteger failingStarts = new AtomicInteger();
    private volatile Runnable inFailingStart = () -> {};

    /** Agents block on this until the test opens it. */
    private final CompletableFuture<Boolean> gate = new CompletableFuture<>();

    private final AtomicLong clockReads = new AtomicLong();

    private Clock clock = () -> {
        clockReads.incrementAndGet();
        return time.get();
    };
    private WorkerScheduler pool;
    private Runnable closePool = () -> {};

    private final class Probe implements Agent {
        private final AtomicInteger calls = new AtomicInteger();
        private volatile IntSupplier work = () -> 0;
        private volatile long dueNanos = NO_LIMIT;
        private Runnable wake;
        private Runnable help = () -> wake.run();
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
            handle = pool instanceof SingleThreadWorkerScheduler rounds
                    ? rounds.addWithHelp(this, NO_LIMIT, errors::add)
                    : pool.add(this, NO_LIMIT, errors::add);
            probes.add(this);
            return this;
        }

        /** Adds this agent, and waits until the pool is idle after its first turn. */
        Probe addAndRest() {
            add().awaitCalls(1);
            awaitIdle();
            return this;
        }

        Probe awaitCalls(int count) {
            Await.until(() -> calls.get() >= count);
            return this;
        }
    }

    private Thread newThread(Runnable body) {
        Thread thread = new Thread(body) {
            @Override
            public synchronized void start() {
                if (failingStarts.getAndUpdate(left -> Math.max(0, left - 1)) > 0) {
                    inFailingStart.run();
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
            SingleThreadWorkerScheduler rounds =
                    new SingleThreadWorkerScheduler("rounds", clock, true, () -> {}, errors::add);
            AgentRunner runner = AgentRunner.start("rounds", rounds, clock, WorkerScheduler.FOREVER_NANOS, errors::add);
            pool = rounds;
            closePool = runner::close;
        } else {
            startGrowing(1, 1);
        }
    }

    /** Creates rounds that only the test runs. */
    private SingleThreadWorkerScheduler manualRounds(Runnable endOfRound) {
        SingleThreadWorkerScheduler rounds =
                new SingleThreadWorkerScheduler("rounds", clock, true, endOfRound, errors::add);
        rounds.onHelp(() -> rounds.doWork(clock.nanoTime()));
        pool = rounds;
        return rounds;
    }

    private void startGrowing(int base, int max) {
        ElasticWorkerPool growing = new ElasticWorkerPool(this::newThread, clock, base, max, KEEP_ALIVE);
        pool = growing;
        closePool = growing::close;
    }

    /** Waits until no agent is ready, and each thread sleeps in the pool. */
    private void awaitIdle() {
        Await.until(() -> {
            synchronized (pool.lock) {
                return pool.first == null
                        && (!(pool instanceof SingleThreadWorkerScheduler)
                                || probes.stream().allMatch(each -> each.handle.runner() == null))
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
        probes.forEach(probe -> probe.handle.withdraw());
        closePool.run();
        Await.until(() -> liveThreads() == 0);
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
        Await.until(() -> threads.stream().allMatch(each -> each.getState() == Thread.State.WAITING));
        assertThat(idle.calls).hasValue(1);
    }

    @ParameterizedTest
    @EnumSource
    void timersFireInOrderAndAWakeUpReplacesThem(Kind kind) {
        start(kind);
        Random random = new Random(1);
        for (int i = 0; i < 24; i++) {
            Probe probe = new Probe();
            probe.dueNanos = TimeUnit.HOURS.toNanos(1) + random.nextInt(1000);
            probe.add();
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
    }

    @ParameterizedTest
    @EnumSource
    void anAgentRunsAtEachMultipleOfItsLongestSleep(Kind kind) {
        start(kind);
        time.set(MILLI / 2);
        Probe probe = new Probe();
        probe.handle = pool.add(probe, MILLI, errors::add);
        probes.add(probe);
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
        Await.until(() -> events.size() == 8);
        assertThat(events).containsExactly("a", "a", "b", "b", "a", "a", "b", "b");
    }

    @Test
    void anInterruptDoesNotReachTheNextAgent() {
        startGrowing(1, 1);
        blocker().add().awaitCalls(1);
        new Probe().does(() -> Thread.currentThread().interrupt()).add();
        new Probe().does(() -> events.add("" + Thread.interrupted())).add();
        gate.complete(true);
        Await.until(() -> !events.isEmpty());
        assertThat(events).containsExactly("false");
    }

    @ParameterizedTest
    @EnumSource
    void wakingAllocatesNothing(Kind kind) {
        start(kind);
        for (int i = 0; i < 500; i++) {
            Probe probe = new Probe();
            probe.dueNanos = TimeUnit.HOURS.toNanos(1);
            probe.add();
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
        handle.awaitEnd();
        assertThat(events).containsExactly("agent");
        assertThat(failing.calls).hasValue(1);
    }

    @Test
    void anIdleWorkerStandsInForOneThatCannotStart() {
        startGrowing(2, 2);
        Thread worker = blocker().add().awaitCalls(1).handle.runner();
        CompletableFuture<Boolean> ran = new CompletableFuture<>();
        ElasticWorkerPool growing = (ElasticWorkerPool) pool;
        inFailingStart = () -> {
            gate.complete(true);
            Await.until(() -> LockSupport.getBlocker(worker) == pool);
            growing.execute(() -> ran.complete(true));
        };
        failingStarts.set(1);

        growing.execute(() -> {});

        Await.until(ran::isDone);
    }

    @Test
    void anErrorInThePoolsOwnStepLosesNoWakeUp() {
        AtomicInteger failures = new AtomicInteger(2);
        clock = () -> {
            if (threads.contains(Thread.currentThread()) && failures.getAndDecrement() > 0) {
                throw new OutOfMemoryError();
            }
            return 0;
        };
        startGrowing(1, 1);
        new Probe().add().awaitCalls(1);
    }

    @ParameterizedTest
    @EnumSource
    void finishingMakesOneLastCallAndWithdrawingNone(Kind kind) {
        start(kind);
        Probe finished = new Probe().addAndRest();
        Probe withdrawn = new Probe().addAndRest();
        Thread.currentThread().interrupt();
        finished.handle.finish();
        withdrawn.handle.withdraw();
        finished.handle.awaitEnd();
        assertThat(Thread.interrupted()).isTrue();
        finished.help.run();
        withdrawn.help.run();
        awaitIdle();
        assertThat(finished.calls).hasValue(2);
        assertThat(withdrawn.calls).hasValue(1);
    }

    @ParameterizedTest
    @EnumSource
    void aWithdrawalWaitsForARunningAgentButNeedsNoThreadOtherwise(Kind kind) {
        start(kind);
        Probe resting = new Probe().addAndRest();
        Probe running = blocker().add().awaitCalls(1);
        resting.handle.withdraw();
        running.handle.withdraw();
        assertThat(resting.handle.awaitEnd(0)).isTrue();
        assertThat(running.handle.awaitEnd(0)).isFalse();
        gate.complete(true);
        running.handle.awaitEnd();
    }

    @Test
    void aClosedPoolStillRunsTasksAndTimers() {
        startGrowing(1, 1);
        Probe probe = new Probe().addAndRest();
        closePool.run();
        Await.until(() -> liveThreads() == 0);
        probe.dueNanos = MILLI;
        ((ElasticWorkerPool) pool).execute(probe.wake).awaitEnd();
        probe.awaitCalls(2);
        Await.until(() -> probe.handle.runner() == null);
        time.set(MILLI);
        probe.awaitCalls(3);
    }

    @Test
    void aRoundRunsEveryReadyAgentAndThenTheActionEvenAfterItHasThrown() {
        SingleThreadWorkerScheduler rounds = manualRounds(() -> {
            events.add("end");
            throw new OutOfMemoryError();
        });
        Probe first = new Probe().does(() -> events.add("a")).add();
        new Probe().does(() -> events.add("b")).add();
        rounds.doWork(0);
        rounds.doWork(0);
        first.help.run();
        assertThat(events).containsExactly("a", "b", "end", "a", "end");
        assertThat(errors).hasSize(2);
        errors.clear();
    }

    @Test
    void theFlushesAtTheEndOfABurstShareOneRound() {
        SingleThreadWorkerScheduler rounds = manualRounds(() -> events.add("end"));
        List<Probe> flushed = List.of(
                new Probe().does(() -> events.add("a")).add(),
                new Probe().does(() -> events.add("b")).add());
        // If this thread is held up, the burst's timer takes the flushes away. The attempt is then repeated.
        Await.until(() -> {
            rounds.doWork(0);
            events.clear();
            FlushBatcher.run(
                    2,
                    () -> flushed.forEach(probe -> FlushBatcher.defer(new FlushBatcher.Flush() {
                        @Override
                        public void flush() {}

                        @Override
                        public void flushAtEnd() {
                            probe.help.run();
                        }
                    })));
            return events.equals(List.of("a", "b", "end"));
        });
    }

    @Test
    void nobodyHelpsSoonAfterALargeRound() {
        SingleThreadWorkerScheduler rounds = manualRounds(() -> {});
        for (int i = 0; i < 9; i++) {
            new Probe().add();
        }
        rounds.doWork(0);
        Probe probe = probes.get(0);
        probe.help.run();
        assertThat(probe.calls).hasValue(1);
        time.set(10 * MILLI);
        probe.help.run();
        assertThat(probe.calls).hasValue(2);
    }

    @Test
    void aLargeRoundWithoutHelpersIsFollowedByAPause() {
        SingleThreadWorkerScheduler rounds =
                new SingleThreadWorkerScheduler("rounds", clock, false, () -> {}, errors::add);
        pool = rounds;
        for (int i = 0; i < 9; i++) {
            new Probe().add();
        }
        rounds.doWork(0);
        rounds.onWork(() -> events.add("woken"));
        Probe probe = probes.get(0);
        probe.wake.run();
        rounds.doWork(SingleThreadWorkerScheduler.PACE_NANOS - 1);
        assertThat(probe.calls).hasValue(1);
        assertThat(events).isEmpty();
        assertThat(rounds.restNanos(SingleThreadWorkerScheduler.PACE_NANOS - 1)).isOne();

        rounds.doWork(SingleThreadWorkerScheduler.PACE_NANOS);
        probe.wake.run();
        assertThat(events).containsExactly("woken");
        rounds.doWork(SingleThreadWorkerScheduler.PACE_NANOS);
        assertThat(probe.calls).hasValue(3);
    }

    @Test
    void onlyLargeRoundsThatTakeMuchOfTheTimeAreAnOverload() {
        SingleThreadWorkerScheduler rounds = manualRounds(() -> time.addAndGet(2 * MILLI));
        pool = rounds;
        for (int i = 0; i < 9; i++) {
            new Probe().add();
        }

        assertThat(isOverloadedAfter(rounds, 100, 4, 0)).as("small rounds").isFalse();
        assertThat(isOverloadedAfter(rounds, 100, 9, 23 * MILLI))
                .as("rare ones")
                .isFalse();
        assertThat(isOverloadedAfter(rounds, 100, 9, 18 * MILLI)).isTrue();
        assertThat(isOverloadedAfter(rounds, 40, 1, 0)).as("soon afterwards").isFalse();
    }

    private boolean isOverloadedAfter(SingleThreadWorkerScheduler rounds, int count, int agents, long pauseNanos) {
        for (int round = 0; round < count; round++) {
            probes.subList(0, agents).forEach(probe -> probe.wake.run());
            rounds.doWork(time.addAndGet(pauseNanos));
        }
        return rounds.isOverloaded();
    }

    @Test
    void agentsThatARoundWakesGetAThreadAtItsEnd() {
        startGrowing(1, 1);
        ElasticWorkerPool growing = (ElasticWorkerPool) pool;
        Probe woken = new Probe().addAndRest();
        SingleThreadWorkerScheduler rounds = manualRounds(growing::dispatchReady);
        growing.dispatchLaterIf(rounds::isBeforeAction);
        new Probe().does(woken.wake).add();
        rounds.doWork(0);
        woken.awaitCalls(2);

        woken.wake.run();
        woken.awaitCalls(3);
    }

    @Test
    void anAgentThatBlocksLeavesTheRestOfItsBatchToAnIdleWorker() {
        startGrowing(2, 2);
        CompletableFuture<Boolean> both = new CompletableFuture<>();
        Probe first = new Probe().does(both::join).add().awaitCalls(1);
        Probe second = new Probe().does(() -> both.complete(true)).addAndRest();
        first.does(gate::join);

        FlushBatcher.runUnwatched(2, () -> {
            first.wake.run();
            second.wake.run();
        });

        second.awaitCalls(2);
    }

    @Test
    void anEarlierTimerCausesNoCallBeforeItIsDue() {
        startGrowing(1, 1);
        Probe probe = new Probe().addAndRest();
        for (long delayNanos : new long[] {TimeUnit.HOURS.toNanos(1), 1_000_000, Long.MAX_VALUE}) {
            ((ElasticWorkerPool) pool).wakeAfter(probe.handle, delayNanos);
            awaitIdle();
        }
        assertThat(probe.calls).hasValue(1);

        time.addAndGet(1_000_000);
        probe.awaitCalls(2);
    }

    @Test
    void aTimerThatIsSetDuringATurnCausesAnotherCall() {
        startGrowing(1, 1);
        Probe probe = blocker().add().awaitCalls(1);
        ((ElasticWorkerPool) pool).wakeAfter(probe.handle, 1_000_000);
        gate.complete(true);
        probe.awaitCalls(2);
    }

    /** Moves the clock until the condition holds. */
    private void passTimeUntil(BooleanSupplier condition) {
        Await.until(() -> time.addAndGet(ElasticWorkerPool.LOOK_NANOS) > 0 && condition.getAsBoolean());
    }

    @Test
    void eightBlockedAgentsDoNotHoldUpTheOthersAndTheExtraThreadsEnd() {
        startGrowing(2, 64);
        for (int i = 0; i < 8; i++) {
            blocker().add();
        }
        Probe other = new Probe().add();
        passTimeUntil(() -> other.calls.get() == 1);
        assertThat(threads).hasSizeBetween(1 + 8 + 1, 1 + 8 + 2);

        gate.complete(true);
        passTimeUntil(() -> liveThreads() == 1 + 2);
        other.wake.run();
        other.awaitCalls(2);
    }

    @Test
    void agentsThatWaitForOneMonitorAreReplacedLikeOthersThatBlock() {
        startGrowing(2, 64);
        Object connection = new Object();
        for (int i = 0; i < 32; i++) {
            new Probe()
                    .does(() -> {
                        synchronized (connection) {
                            gate.join();
                        }
                    })
                    .add();
        }
        Probe other = new Probe().add();
        // These looks are too few for a turn to count as hung.
        for (int look = 0; look < 300 && other.calls.get() == 0; look++) {
            lookOnce();
        }
        assertThat(other.calls).hasValue(1);
    }

    @Test
    void workersThatWaitInShortTurnsAreReplacedAndStayWhileTheyAreNeeded() {
        startGrowing(2, 64);
        AtomicReference<CompletableFuture<Boolean>> database = new AtomicReference<>(new CompletableFuture<>());
        AtomicInteger waiting = new AtomicInteger();
        for (int i = 0; i < 16; i++) {
            Probe probe = new Probe();
            probe.work = () -> {
                CompletableFuture<Boolean> answer = database.get();
                waiting.incrementAndGet();
                CompletableFuture.anyOf(answer, gate).join();
                return 1;
            };
            probe.add();
        }
        // Each turn lasts for two looks, and so is never long.
        int underWay = 0;
        for (int turn = 0; turn < 60; turn++) {
            lookOnce();
            lookOnce();
            underWay = waiting.getAndSet(0);
            int expected = underWay;
            database.getAndSet(new CompletableFuture<>()).complete(true);
            Await.until(() -> waiting.get() >= expected);
        }
        assertThat(underWay).isEqualTo(16);
        assertThat(threads).hasSizeLessThanOrEqualTo(1 + 16 + 2);
    }

    /** Lets the time for one look pass, and waits until the timekeeper has acted on it and all workers wait. */
    private void lookOnce() {
        awaitAllWaiting();
        long before = clockReads.get();
        time.addAndGet(ElasticWorkerPool.LOOK_NANOS);
        Await.until(() -> {
            LockSupport.unpark(threads.get(0));
            return clockReads.get() > before + 1;
        });
        awaitAllWaiting();
    }

    private void awaitAllWaiting() {
        Await.until(() -> threads.stream().noneMatch(each -> each.getState() == Thread.State.RUNNABLE));
    }

    @Test
    void aLongQueueOfShortTurnsStartsNoThread() {
        startGrowing(1, 64);
        AtomicInteger turns = new AtomicInteger();
        for (int i = 0; i < 200; i++) {
            new Probe()
                    .does(() -> {
                        time.addAndGet(ElasticWorkerPool.LOOK_NANOS);
                        turns.incrementAndGet();
                    })
                    .add();
        }
        Await.until(() -> turns.get() == 200);
        assertThat(threads).hasSize(1 + 1);
    }

    @Test
    void anAgentThatComputesForEverIsReplaced() {
        startGrowing(1, 2);
        Probe spinning = new Probe().does(() -> {
            while (!gate.isDone()) {
                Thread.onSpinWait();
            }
        });
        spinning.add().awaitCalls(1);
        Probe other = new Probe().add();
        passTimeUntil(() -> other.calls.get() == 1);
    }

    @Test
    void timersFireWhileAllWorkersAreBlockedAndGrowthStopsAtTheMaximum() {
        startGrowing(1, 2);
        Probe timed = new Probe();
        timed.dueNanos = MILLI;
        timed.addAndRest().does(gate::join);
        blocker().add().awaitCalls(1);
        passTimeUntil(() -> timed.calls.get() == 2);
        Probe waiting = new Probe().add();
        time.addAndGet(1000 * MILLI);
        Await.until(() -> threads.get(0).getState() == Thread.State.WAITING);
        gate.complete(true);
        waiting.awaitCalls(1);
        assertThat(threads).hasSize(1 + 2);
    }

    @Test
    void aThreadThatCannotBeStartedIsTriedAgain() {
        startGrowing(1, 2);
        blocker().add().awaitCalls(1);
        failingStarts.set(2);
        Probe probe = new Probe().add();
        passTimeUntil(() -> probe.calls.get() == 1);
        assertThat(failingStarts).hasValue(0);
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
