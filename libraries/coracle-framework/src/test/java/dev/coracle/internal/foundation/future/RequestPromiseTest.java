package dev.coracle.internal.foundation.future;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.internal.foundation.world.World;
import dev.coracle.node.transport.FlushBatcher;
import dev.coracle.testsupport.Await;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class RequestPromiseTest {
    private final ExecutorService dependents =
            Executors.newSingleThreadExecutor(task -> new Thread(task, "dependents"));
    private final ExecutorService node = Executors.newSingleThreadExecutor(task -> new Thread(task, "node"));

    @AfterEach
    void close() {
        dependents.shutdownNow();
        node.shutdownNow();
    }

    /** Answers in a world with the given executor. */
    private static CallbackDispatcher answersOn(Executor executor) {
        World.Threads real = World.real().threads();
        Object threads = Proxy.newProxyInstance(
                World.class.getClassLoader(),
                new Class<?>[] {World.Threads.class},
                (proxy, method, arguments) ->
                        method.getName().equals("dependents") ? executor : method.invoke(real, arguments));
        return new CallbackDispatcher((World.Threads) threads, null);
    }

    private static String thread() {
        return Thread.currentThread().getName();
    }

    private void answerOnNode(Consumer<RequestPromise<String>> answer, RequestPromise<String> promise)
            throws Exception {
        node.submit(() -> answer.accept(promise)).get(20, TimeUnit.SECONDS);
    }

    @Test
    void anInlinePromiseRunsItsCallbacksOnTheNodeUnlessItFails() throws Exception {
        for (boolean fails : new boolean[] {false, true}) {
            RequestPromise<String> promise = answersOn(dependents).newPromise();
            promise.answerInline();
            CompletableFuture<String> callback = promise.handle((value, failure) -> thread());

            answerOnNode(fails ? failed -> failed.fail(new Exception()) : done -> done.answer(""), promise);

            assertThat(callback.join()).isEqualTo(fails ? "dependents" : "node");
        }
    }

    @Test
    void aRepeatedAnswerWakesAThreadWhoseWakeUpWasLost() throws Exception {
        RequestPromise<String> promise = answersOn(dependents).newPromise();
        FutureTask<String> waiting = new FutureTask<>(promise::join);
        Thread waiter = new Thread(waiting);
        waiter.start();
        Await.until("the thread waits", () -> promise.equals(LockSupport.getBlocker(waiter)));

        // The batch withholds the first wake-up, as if memory had run out.
        FlushBatcher.runUnwatched(2, () -> {
            promise.answer("first");
            CompletableFuture.runAsync(() -> promise.answer("second"), node).join();
            Await.until("the thread has woken", waiting::isDone);
        });

        assertThat(waiting.get()).isEqualTo("first");
    }

    @Test
    void dependentsRunOnTheExecutor() throws Exception {
        for (Consumer<RequestPromise<String>> answer : List.<Consumer<RequestPromise<String>>>of(
                p -> p.answer("x"), p -> p.fail(new IllegalStateException()))) {
            RequestPromise<String> promise = answersOn(dependents).newPromise();
            CompletableFuture<String> handled = promise.handle((value, failure) -> thread());
            RequestPromise<String> other = answersOn(dependents).newPromise();
            CompletableFuture<String> any =
                    CompletableFuture.anyOf(new CompletableFuture<>(), other).handle((value, failure) -> thread());
            answerOnNode(answer, promise);
            answerOnNode(answer, other);
            assertThat(handled.get(20, TimeUnit.SECONDS)).isEqualTo("dependents");
            assertThat(any.get(20, TimeUnit.SECONDS)).isEqualTo("dependents");
        }
    }

    @Test
    void joinNeedsNoExecutor() throws Exception {
        dependents.shutdown();
        RequestPromise<String> promise = answersOn(dependents).newPromise();
        CompletableFuture<String> waited = new CompletableFuture<>();
        Thread waiter = new Thread(() -> waited.complete(promise.join()));
        waiter.start();
        Await.until("it waits", () -> waiter.getState() == Thread.State.WAITING);
        answerOnNode(p -> p.answer("x"), promise);
        assertThat(waited.get(20, TimeUnit.SECONDS)).isEqualTo("x");
        assertThat(promise).isCompletedWithValue("x");
    }

    @Test
    void severalMayWait() throws Exception {
        RequestPromise<String> promise = answersOn(dependents).newPromise();
        ExecutorService waiters = Executors.newFixedThreadPool(3);
        try {
            List<CompletableFuture<String>> waiting = List.of(
                    CompletableFuture.supplyAsync(promise::join, waiters),
                    CompletableFuture.supplyAsync(promise::join, waiters),
                    CompletableFuture.supplyAsync(promise::join, waiters));
            answerOnNode(p -> p.answer("x"), promise);
            for (CompletableFuture<String> each : waiting) {
                assertThat(each.get(20, TimeUnit.SECONDS)).isEqualTo("x");
            }
        } finally {
            waiters.shutdownNow();
        }
    }

    @Test
    void waitingEndsByItsOwnTimeAndByInterruption() {
        RequestPromise<String> promise = answersOn(dependents).newPromise();
        assertThatThrownBy(() -> promise.get(1, TimeUnit.MILLISECONDS)).isInstanceOf(TimeoutException.class);
        Thread.currentThread().interrupt();
        assertThatThrownBy(promise::get).isInstanceOf(InterruptedException.class);
        promise.fail(new IllegalStateException("no"));
        assertThatThrownBy(promise::join)
                .isInstanceOf(CompletionException.class)
                .hasMessageContaining("no");
    }

    /** Adding and answering at the same moment: whoever comes second completes, and it is never the node's thread. */
    @Test
    void aDependentIsNeitherLostNorRunByTheNodeHoweverTheTwoMeet() throws Exception {
        CyclicBarrier barrier = new CyclicBarrier(2);
        for (int i = 0; i < 5_000; i++) {
            RequestPromise<String> promise = answersOn(dependents).newPromise();
            var answering = node.submit(() -> {
                barrier.await();
                promise.answer("x");
                return null;
            });
            barrier.await();
            CompletableFuture<String> ranOn = promise.thenApply(value -> thread());
            answering.get(20, TimeUnit.SECONDS);
            assertThat(ranOn.get(20, TimeUnit.SECONDS)).isNotEqualTo("node");
        }
    }

    /** What depends on an answer waits for another one that came with it. */
    @Test
    void answersOfOneBatchMayWaitForEachOther() throws Exception {
        ForkJoinPool pool = new ForkJoinPool(2);
        try {
            CallbackDispatcher answers = answersOn(pool);
            List<RequestPromise<Integer>> promises = new ArrayList<>();
            for (int i = 0; i < 100; i++) {
                promises.add(answers.newPromise());
            }
            CompletableFuture<?> all = CompletableFuture.allOf(promises.toArray(CompletableFuture[]::new));
            CompletableFuture<Integer> first = promises.get(0).thenApply(value -> {
                all.join();
                return value;
            });
            node.submit(() -> promises.forEach(promise -> promise.answer(1)));
            assertThat(first.get(20, TimeUnit.SECONDS)).isEqualTo(1);
        } finally {
            pool.shutdownNow();
        }
    }

    /** Whatever a future depends on, and whenever that is answered: the node's thread runs nothing. */
    @Test
    void callbacksOfAllOfNeverRunOnTheNodesThread() throws Exception {
        CyclicBarrier barrier = new CyclicBarrier(2);
        for (int i = 0; i < 5_000; i++) {
            RequestPromise<String> promise = answersOn(dependents).newPromise();
            var answering = node.submit(() -> {
                barrier.await();
                promise.answer("x");
                return null;
            });
            barrier.await();
            CompletableFuture<String> ranOn = CompletableFuture.allOf(promise).thenApply(nothing -> thread());
            answering.get(20, TimeUnit.SECONDS);
            assertThat(ranOn.get(20, TimeUnit.SECONDS)).isNotEqualTo("node");
        }
    }

    @Test
    void theOutcomeIsVisibleAndFinalWhileCallbacksWaitForTheExecutor() throws Exception {
        List<Runnable> held = new ArrayList<>();
        CallbackDispatcher answers = answersOn(held::add);
        RequestPromise<String> good = answers.newPromise();
        RequestPromise<String> bad = answers.newPromise();
        CompletableFuture<String> afterGood = good.thenApply(value -> value);
        CompletableFuture<Throwable> afterBad = bad.handle((value, failure) -> failure);
        IllegalStateException thrown = new IllegalStateException("no");
        good.answer("x");
        bad.fail(thrown);

        assertThat(good.cancel(true)).isFalse();
        assertThat(bad.complete("y")).isFalse();
        assertThat(good).isDone().isNotCancelled();
        assertThat(List.of(good.get(), good.join(), good.getNow(""), good.resultNow(), good.get(0, TimeUnit.SECONDS)))
                .containsOnly("x");
        assertThat(bad).isCompletedExceptionally();
        assertThat(bad.exceptionNow()).isSameAs(thrown);
        assertThatThrownBy(bad::get).isInstanceOf(ExecutionException.class).hasCause(thrown);
        assertThat(afterGood).isNotDone();
        assertThat(afterBad).isNotDone();

        held.get(0).run();
        assertThat(afterGood).isCompletedWithValue("x");
        assertThat(afterBad).isCompletedWithValue(thrown);
    }

    @Test
    void allWaitersWakeUpWithoutTheExecutor() throws Exception {
        RequestPromise<String> promise = answersOn(task -> {}).newPromise();
        CompletableFuture<String> callback = promise.thenApply(value -> value);
        List<FutureTask<String>> waits = List.of(
                new FutureTask<>(() -> promise.get(1, TimeUnit.HOURS)),
                new FutureTask<>(promise::join),
                new FutureTask<>(promise::get));
        for (FutureTask<String> wait : waits) {
            Thread thread = new Thread(wait);
            thread.start();
            Await.until("it waits", () -> LockSupport.getBlocker(thread) != null);
        }
        assertThatThrownBy(() -> promise.get(1, TimeUnit.MILLISECONDS)).isInstanceOf(TimeoutException.class);
        promise.answer("x");
        for (FutureTask<String> wait : waits) {
            assertThat(wait.get()).isEqualTo("x");
        }
        assertThat(callback).isNotDone();
    }

    @Test
    void directAndRefusingExecutorsLoseNoCallbackAndRunNoneOnTheNode() throws Exception {
        dependents.shutdown();
        World.Threads real = World.real().threads();
        for (CallbackDispatcher answers : List.of(
                answersOn(dependents),
                new CallbackDispatcher(real, dependents),
                new CallbackDispatcher(real, Runnable::run))) {
            for (int i = 0; i < 3; i++) {
                RequestPromise<String> promise = answers.newPromise();
                CompletableFuture<String> ranOn = promise.thenApply(value -> thread());
                answerOnNode(p -> p.answer("x"), promise);
                assertThat(ranOn.get()).startsWith("coracle-callback");
                assertThat(ranOn.thenApplyAsync(value -> thread()).get()).startsWith("coracle-callback");
            }
        }
    }

    @Test
    void blockedCallbacksDoNotHoldOthersBack() throws Exception {
        CallbackDispatcher answers = new CallbackDispatcher(World.real().threads(), null);
        int count = Runtime.getRuntime().availableProcessors() + 20;
        CountDownLatch started = new CountDownLatch(count);
        Semaphore gate = new Semaphore(0);
        try {
            for (int i = 0; i < count; i++) {
                RequestPromise<String> promise = answers.newPromise();
                var unused = promise.thenRun(() -> {
                    started.countDown();
                    gate.acquireUninterruptibly();
                });
                promise.answer("x");
            }
            assertThat(started.await(20, TimeUnit.SECONDS)).isTrue();
        } finally {
            gate.release(count);
        }
    }
}
