package dev.coracle.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.RaftException;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Keys;
import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.Span;
import dev.coracle.store.Store;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockExtender;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.spring.annotation.EnableSchedulerLock;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;
import net.javacrumbs.shedlock.support.LockException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;

@Tag("slow")
@Tag("jdk")
class StoreLockProviderTest {
    @RegisterExtension
    static final StoreExtension CLUSTER = new StoreExtension();

    private static final Duration HOUR = Duration.ofHours(1);

    private final Keys keys = CLUSTER.store().keys();
    private final String name = UUID.randomUUID().toString();
    private final Span span = Span.of("shedlock:" + name);
    private long nowNanos;

    /** What happens to the provider's next transaction. Later ones reach the store. */
    private Function<Op.Txn, CompletableFuture<Result.Txn>> next = this::deliver;

    private final LockProvider provider = new StoreLockProvider(
            (Keys) Proxy.newProxyInstance(
                    Keys.class.getClassLoader(), new Class<?>[] {Keys.class}, (proxy, method, arguments) -> {
                        Function<Op.Txn, CompletableFuture<Result.Txn>> fate = next;
                        next = this::deliver;
                        return fate.apply((Op.Txn) arguments[0]);
                    }),
            () -> nowNanos);

    private CompletableFuture<Result.Txn> deliver(Op.Txn txn) {
        return CompletableFuture.completedFuture(keys.txn(txn).join());
    }

    private static CompletableFuture<Result.Txn> unknownOutcome() {
        return CompletableFuture.failedFuture(RaftException.of(new TimeoutException()));
    }

    private Optional<SimpleLock> lock(Duration atMost, Duration atLeast) {
        return provider.lock(new LockConfiguration(Instant.now(), name, atMost, atLeast));
    }

    private Optional<KeyValue> entry() {
        return keys.get(Op.get(span)).join().first();
    }

    private Duration ttl() {
        return keys.lease(entry().orElseThrow().lease()).join().ttl();
    }

    @Configuration(proxyBeanMethods = false)
    @EnableSchedulerLock(defaultLockAtMostFor = "1h")
    static class Locking {}

    static class Report {
        @SchedulerLock(name = "report")
        public void run(Runnable work) {
            work.run();
        }
    }

    @Test
    void aTaskRunsOnOneInstanceAtATime() {
        ApplicationContextRunner instance =
                CLUSTER.application().withUserConfiguration(Locking.class).withBean(Report.class);
        List<String> runs = new ArrayList<>();
        instance.run(first -> instance.run(second -> {
            Report other = second.getBean(Report.class);
            first.getBean(Report.class).run(() -> {
                runs.add("first");
                LockExtender.extendActiveLock(HOUR.multipliedBy(2), Duration.ZERO);
                // ShedLock lets the thread that holds a lock pass without asking.
                CompletableFuture.runAsync(() -> other.run(() -> runs.add("second, meanwhile")))
                        .join();
            });
            other.run(() -> runs.add("second"));
        }));
        assertThat(runs).containsExactly("first", "second");
    }

    @Test
    void unlockingKeepsTheRestOfTheLeastTime() {
        SimpleLock lock = lock(HOUR, Duration.ofMinutes(10)).orElseThrow();
        assertThat(ttl()).isEqualTo(HOUR);
        nowNanos += Duration.ofMinutes(3).toNanos();
        lock.unlock();
        assertThat(ttl()).isEqualTo(Duration.ofMinutes(7));
        assertThat(lock(HOUR, Duration.ZERO)).isEmpty();
    }

    @Test
    void extendingReplacesBothTimes() {
        SimpleLock lock = lock(HOUR, HOUR).orElseThrow();
        lock = lock.extend(HOUR.multipliedBy(2), Duration.ofMinutes(1)).orElseThrow();
        assertThat(ttl()).isEqualTo(HOUR.multipliedBy(2));
        nowNanos += Duration.ofMinutes(1).toNanos();
        lock.unlock();
        assertThat(entry()).isEmpty();
    }

    @Test
    void aLockThatHasEndedLeavesTheNextOneAlone() {
        SimpleLock deleting = lockUntilItEnds(Duration.ZERO);
        SimpleLock keeping = lockUntilItEnds(Duration.ofMillis(1));
        SimpleLock extending = lockUntilItEnds(Duration.ZERO);
        assertThat(lock(HOUR, Duration.ZERO)).isPresent();
        Optional<KeyValue> taken = entry();

        deleting.unlock();
        keeping.unlock();
        assertThat(extending.extend(HOUR, Duration.ZERO)).isEmpty();
        assertThat(entry()).isEqualTo(taken);
    }

    private SimpleLock lockUntilItEnds(Duration atLeast) {
        CompletableFuture<Boolean> ended = new CompletableFuture<>();
        long from = CLUSTER.store().status().revision() + 1;
        SimpleLock lock = lock(Duration.ofMillis(1), atLeast).orElseThrow();
        var watch = keys.watch(span, from, events -> {
            if (events.get(0).isDeletion()) {
                ended.complete(true);
            }
        });
        assertThat(ended).succeedsWithin(30, TimeUnit.SECONDS);
        watch.close();
        return lock;
    }

    @Test
    void anUnknownOutcomeRunsNoTaskAndFreesOnlyItsOwnLock() {
        next = txn -> deliver(txn).thenCompose(applied -> unknownOutcome());
        assertThatThrownBy(() -> lock(HOUR, Duration.ZERO))
                .isInstanceOf(LockException.class)
                .hasCauseInstanceOf(RaftException.class);
        assertThat(lock(HOUR, Duration.ZERO)).isPresent();

        next = txn -> deliver(txn).thenCompose(refused -> unknownOutcome());
        assertThatThrownBy(() -> lock(HOUR, Duration.ZERO)).isInstanceOf(LockException.class);
        assertThat(entry()).isPresent();
    }

    @Test
    void aLateExtensionDoesNotShortenALaterOne() {
        SimpleLock lock = lock(HOUR, Duration.ZERO).orElseThrow();
        List<Op.Txn> delayed = new ArrayList<>();
        next = txn -> {
            delayed.add(txn);
            return unknownOutcome();
        };
        assertThatThrownBy(() -> lock.extend(HOUR, Duration.ZERO)).isInstanceOf(LockException.class);
        assertThat(lock.extend(HOUR.multipliedBy(5), Duration.ZERO)).isPresent();

        keys.txn(delayed.get(0)).join();
        assertThat(ttl()).isEqualTo(HOUR.multipliedBy(5));
    }

    @Test
    void aLockThatIsConfirmedAfterItsEndRunsNoTask() {
        next = txn -> {
            nowNanos += HOUR.toNanos();
            return deliver(txn);
        };
        assertThat(lock(HOUR, Duration.ZERO)).isEmpty();
        assertThatThrownBy(() -> lock(Duration.ZERO, Duration.ZERO)).hasMessageContaining("lockAtMostFor: PT0S of");
    }

    @Test
    void aLockIsNotExtendedAfterItsTimeThoughItsKeyIsStillThere() {
        SimpleLock lock = lock(HOUR, Duration.ZERO).orElseThrow();
        nowNanos += HOUR.toNanos();
        assertThat(lock.extend(HOUR.multipliedBy(2), Duration.ZERO)).isEmpty();
        assertThat(ttl()).isEqualTo(HOUR);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTaskThatIsInterruptedAtShutdownReleasesItsLockBeforeTheStoreCloses(boolean ownProvider) throws Exception {
        ThreadPoolTaskScheduler scheduler = new ThreadPoolTaskScheduler();
        // With this, Spring interrupts the tasks when it destroys the scheduler, and does not wait for them.
        scheduler.setAcceptTasksAfterContextClose(true);
        ApplicationContextRunner application = CLUSTER.application().withBean(TaskScheduler.class, () -> scheduler);
        LockConfiguration times = new LockConfiguration(Instant.now(), name, HOUR, Duration.ZERO);
        CompletableFuture<Boolean> released = new CompletableFuture<>();

        (ownProvider ? application.withUserConfiguration(OwnProvider.class) : application).run(context -> {
            LockProvider locks = context.getBean(LockProvider.class);
            SimpleLock lock = locks.lock(times).orElseThrow();
            CountDownLatch running = new CountDownLatch(1);
            scheduler.execute(() -> {
                running.countDown();
                while (!Thread.currentThread().isInterrupted()) {
                    LockSupport.park();
                }
                var unused = released.completeAsync(() -> unlockOnceClosing(locks, lock), Runnable::run);
            });
            running.await();
        });

        assertThat(released).succeedsWithin(30, TimeUnit.SECONDS);
        assertThat(entry()).isEmpty();
    }

    /** Cleans up for as long as the provider gives out locks, so that the store would be closed first if nothing waited. */
    private static boolean unlockOnceClosing(LockProvider locks, SimpleLock lock) {
        LockConfiguration probe = new LockConfiguration(Instant.now(), "probe", HOUR, Duration.ZERO);
        for (Optional<SimpleLock> other = locks.lock(probe); other.isPresent(); other = locks.lock(probe)) {
            other.get().unlock();
        }
        lock.unlock();
        return true;
    }

    @Configuration(proxyBeanMethods = false)
    static class OwnProvider {
        @Bean
        LockProvider locks(Store store) {
            return new StoreLockProvider(store);
        }
    }

    @Test
    void isProvidedOnlyWithTheLibraryAndWithoutAnotherProvider() {
        CLUSTER.application()
                .withBean(LockProvider.class, () -> configuration -> Optional.empty())
                .run(context -> assertThat(context).doesNotHaveBean(StoreLockProvider.class));
        CLUSTER.application()
                .withClassLoader(new FilteredClassLoader(LockProvider.class))
                .run(context -> assertThat(context).doesNotHaveBean(StoreLockProvider.class));
    }
}
