package dev.coracle.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Read-write locks and semaphores. */
@Timeout(120)
@Tag("slow")
class SharedHoldsTest {
    @RegisterExtension
    static final OneMember STORE = new OneMember();

    /** Tries again, since a try also gives up if a busy machine takes more than two seconds to answer. */
    private static Hold withoutWaiting(Function<Duration, CompletableFuture<Optional<Hold>>> attempt) throws Exception {
        Optional<Hold> hold = Optional.empty();
        while (hold.isEmpty()) {
            hold = attempt.apply(Duration.ZERO).get();
        }
        return hold.get();
    }

    @Test
    void readersShareAndALaterReaderWaitsBehindAWaitingWriter() throws Exception {
        FencedReadWriteLock here = STORE.member().readWriteLock("fair");
        FencedReadWriteLock there = STORE.client().readWriteLock("fair");
        Hold first = here.readLock().acquire();
        Hold second = withoutWaiting(there.readLock()::tryAcquireAsync);
        assertThat(there.writeLock().tryAcquire(Duration.ZERO)).isEmpty();
        CompletableFuture<Hold> writer = there.writeLock().acquireAsync();
        STORE.awaitKeys("rwlock:fair/", 3);
        assertThat(here.readLock().tryAcquire(Duration.ZERO)).isEmpty();
        List<CompletableFuture<Hold>> readers =
                List.of(here.readLock().acquireAsync(), here.readLock().acquireAsync());
        STORE.awaitKeys("rwlock:fair/", 5);

        second.close();
        assertThat(writer).isNotDone();
        first.close();
        assertThat(writer.join().token()).isGreaterThan(second.token());
        assertThat(readers).noneMatch(CompletableFuture::isDone);

        writer.join().close();
        List<Hold> together = readers.stream().map(CompletableFuture::join).toList();
        assertThat(together)
                .allMatch(hold -> hold.isValid() && hold.token() > writer.join().token());
        together.forEach(Hold::close);
    }

    @Test
    void aWriterThatGivesUpLetsTheReadersBehindItIn() throws Exception {
        FencedReadWriteLock lock = STORE.client().readWriteLock("gone");
        try (Hold first = lock.readLock().acquire()) {
            CompletableFuture<Hold> writer = lock.writeLock().acquireAsync();
            STORE.awaitKeys("rwlock:gone/", 2);
            CompletableFuture<Hold> reader = lock.readLock().acquireAsync();
            STORE.awaitKeys("rwlock:gone/", 3);
            writer.cancel(false);
            reader.join().close();
            assertThat(first.isValid()).isTrue();
        }
    }

    @Test
    void aThreadMayGoFromWritingToReadingButNotBack() throws Exception {
        FencedReadWriteLock lock = STORE.client().readWriteLock("down");
        FencedLock othersWrite = STORE.member().readWriteLock("down").writeLock();
        lock.writeLock().lock();
        lock.readLock().lock();
        lock.readLock().lock();
        lock.writeLock().unlock();
        lock.readLock().unlock();

        assertThat(lock.readLock().currentHold().orElseThrow().isValid()).isTrue();
        assertThat(othersWrite.tryAcquire(Duration.ZERO)).isEmpty();
        assertThatThrownBy(lock.writeLock()::lock)
                .isInstanceOf(IllegalMonitorStateException.class)
                .hasMessageContaining("unlock the read lock first");
        assertThatThrownBy(lock.writeLock()::unlock).isInstanceOf(IllegalMonitorStateException.class);

        lock.readLock().unlock();
        othersWrite.acquire().close();
    }

    @Test
    void whicheverPermitIsReturnedGoesToTheOldestWaiter() throws Exception {
        FencedSemaphore here = STORE.member().semaphore("pool", 3);
        FencedSemaphore there = STORE.client().semaphore("pool", 3);
        Hold oldest = here.acquire();
        Hold middle = withoutWaiting(there::tryAcquireAsync);
        assertThat(here.availablePermits()).isEqualTo(1);
        Hold newest = there.acquire();
        assertThat(here.tryAcquire(Duration.ZERO)).isEmpty();
        STORE.awaitKeys("semaphore:pool/", 3);
        List<CompletableFuture<Hold>> waiters = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            waiters.add((i % 3 == 0 ? here : there).acquireAsync());
            STORE.awaitKeys("semaphore:pool/", 3 + waiters.size());
        }

        Hold returned = middle;
        while (!waiters.isEmpty()) {
            returned.close();
            Hold next = waiters.remove(0).join();
            assertThat(next.token()).isGreaterThan(Math.max(returned.token(), newest.token()));
            assertThat(waiters).noneMatch(CompletableFuture::isDone);
            assertThat(here.availablePermits()).isZero();
            returned = next;
        }
        List.of(oldest, newest, returned).forEach(Hold::close);
        assertThat(STORE.entries("semaphore:pool/")).isEmpty();
    }

    /** Queues a key that no process is behind, so that it can only move if another moves it. */
    private static String queueStranger(String semaphore, int number, String value) {
        long lease = STORE.member().keys().grant(Duration.ofMinutes(10)).join().id();
        String id = Long.toHexString(lease) + "-" + number;
        STORE.member()
                .keys()
                .put(Op.put(semaphore + "wait/" + id, value).withLease(lease))
                .join();
        return id;
    }

    @Test
    void theFirstWaiterAdmitsAsManyAsThereArePermitsFreeButNoneOfAnOlderVersion() throws Exception {
        String prefix = "semaphore:group/5/";
        try (Store leaving = STORE.connect()) {
            for (int i = 0; i < 4; i++) {
                var unused = leaving.semaphore("group", 5).acquire();
            }
            Hold staying = STORE.member().semaphore("group", 5).acquire();
            FencedSemaphore semaphore = STORE.client().semaphore("group", 5);
            CompletableFuture<Hold> first = semaphore.acquireAsync();
            STORE.awaitKeys(prefix, 6);
            String older = queueStranger(prefix, 1, "");
            String newer = queueStranger(prefix, 2, "1");
            CompletableFuture<Hold> fourth = semaphore.acquireAsync();
            STORE.awaitKeys(prefix, 9);
            CompletableFuture<Hold> fifth = semaphore.acquireAsync();
            STORE.awaitKeys(prefix, 10);

            long lease = STORE.entries(prefix + "held/").stream()
                    .filter(entry -> entry.createRevision() != staying.token())
                    .findFirst()
                    .orElseThrow()
                    .lease();
            STORE.member().keys().revoke(lease).join();

            // The fourth does not wait for the older version's key, which is ahead of it and never moves.
            assertThat(fourth.join().token()).isNotEqualTo(first.join().token());
            STORE.awaitKeys(prefix + "held/" + newer, 1);
            assertThat(STORE.entries(prefix + "wait/"))
                    .hasSize(2)
                    .anyMatch(entry -> entry.key().toStringUtf8().endsWith(older));
            assertThat(fifth).isNotDone();
            fifth.cancel(false);
            List.of(staying, first.join(), fourth.join()).forEach(Hold::close);
        }
    }

    @Test
    void readersGoTogetherUpToTheNextWriter() throws Exception {
        FencedReadWriteLock lock = STORE.client().readWriteLock("together");
        Hold writer = lock.writeLock().acquire();
        List<CompletableFuture<Hold>> readers =
                Stream.generate(lock.readLock()::acquireAsync).limit(200).toList();
        STORE.awaitKeys("rwlock:together/", 201);
        CompletableFuture<Hold> next = lock.writeLock().acquireAsync();
        STORE.awaitKeys("rwlock:together/", 202);
        CompletableFuture<Hold> late = lock.readLock().acquireAsync();
        STORE.awaitKeys("rwlock:together/", 203);

        writer.close();
        List<Hold> holds = readers.stream().map(CompletableFuture::join).toList();
        assertThat(List.of(next, late)).noneMatch(CompletableFuture::isDone);
        holds.stream().map(Hold::closeAsync).toList().forEach(CompletableFuture::join);
        Hold second = next.join();
        assertThat(late).isNotDone();
        second.close();
        late.join().close();
    }

    /** Otherwise the keys of those that keep trying could hide a free permit from all of them for ever. */
    @Test
    void aCallThatWillNotWaitPutsNoKeyIntoAFullSemaphore() throws Exception {
        Hold held = STORE.member().semaphore("full", 1).acquire();
        assertThat(STORE.client().semaphore("full", 1).tryAcquire(Duration.ZERO))
                .isEmpty();
        held.close();

        CompletableFuture<List<Event>> next = new CompletableFuture<>();
        Watch watch = STORE.member().keys().watch(Span.prefix("semaphore:full/"), held.token() + 1, next::complete);
        assertThat(next.join()).allMatch(Event::isDeletion);
        watch.close();
    }

    @Test
    void anotherNumberOfPermitsIsRefusedWhileTheSemaphoreIsInUse() throws Exception {
        try (Hold held = STORE.member().semaphore("sized", 2).acquire()) {
            // In keys, these numbers sort before and behind it, and one begins with it.
            for (int permits : new int[] {1, 20, 3}) {
                FencedSemaphore other = STORE.client().semaphore("sized", permits);
                assertThatThrownBy(other::acquire)
                        .isInstanceOfSatisfying(
                                StoreException.class, e -> assertThat(e.kind()).isEqualTo(StoreException.Kind.INVALID))
                        .hasMessageStartingWith("permits: " + permits + " differs from the \"2\"");
                assertThatThrownBy(other.acquireAsync()::join).hasCauseInstanceOf(StoreException.class);
                assertThatThrownBy(other::availablePermits).isInstanceOf(StoreException.class);
            }
            assertThat(held.isValid()).isTrue();
        }
        STORE.client().semaphore("sized", 3).acquire().close();
        assertThatIllegalArgumentException()
                .isThrownBy(() -> STORE.client().semaphore("sized", 0))
                .withMessage("permits: 0 must be at least 1");
    }

    @Test
    void aGuardFencesEachPermitByItself() throws Exception {
        FencedSemaphore semaphore = STORE.client().semaphore("guarded", 2);
        try (Hold kept = semaphore.acquire()) {
            Hold closed = semaphore.acquire();
            closed.close();
            assertThat(STORE.client().keys().txn(Op.when(kept.guard())).join().succeeded())
                    .isTrue();
            assertThat(STORE.client().keys().txn(Op.when(closed.guard())).join().succeeded())
                    .isFalse();
        }
    }

    /** Processes of different versions exclude each other only as long as this holds. */
    @Test
    void theKeysAreAFormat() throws Exception {
        try (Store store = STORE.connect()) {
            Hold reader = store.readWriteLock("a/b:c").readLock().acquire();
            Hold permit = store.semaphore("a/b:c", 1).acquire();
            var unusedWriter = store.readWriteLock("a/b:c").writeLock().acquireAsync();
            STORE.awaitKeys("rwlock:a%", 2);
            var unusedWaiter = store.semaphore("a/b:c", 1).acquireAsync();
            STORE.awaitKeys("semaphore:a%", 2);

            List<KeyValue> entries = new ArrayList<>(STORE.entries("rwlock:a%"));
            entries.addAll(STORE.entries("semaphore:a%"));
            String lease = Long.toHexString(entries.get(0).lease());
            assertThat(entries)
                    .allMatch(entry -> entry.value()
                                    .toStringUtf8()
                                    .equals(entry.key().toStringUtf8().contains("/wait/") ? "1" : "")
                            && Long.toHexString(entry.lease()).equals(lease))
                    .extracting(entry -> entry.key().toStringUtf8())
                    .containsExactly(
                            "rwlock:a%2Fb%3Ac/read/" + lease + "-1",
                            "rwlock:a%2Fb%3Ac/write/" + lease + "-3",
                            "semaphore:a%2Fb%3Ac/1/held/" + lease + "-2",
                            "semaphore:a%2Fb%3Ac/1/wait/" + lease + "-4");
            assertThat(reader.token()).isEqualTo(entries.get(0).createRevision());
            assertThat(permit.token()).isEqualTo(entries.get(2).createRevision());
        }
    }
}
