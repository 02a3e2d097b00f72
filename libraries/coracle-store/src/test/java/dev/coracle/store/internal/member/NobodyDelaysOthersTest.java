package dev.coracle.store.internal.member;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import dev.coracle.store.StoreException;
import dev.coracle.store.internal.client.DrivenThreads;
import dev.coracle.store.internal.client.LongPollKind;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreResponse;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Crowds, long reads and masses of leases on one member. The tests count work. */
@Tag("slow")
class NobodyDelaysOthersTest extends DrivenMachine {
    private static final long LONG_LED = Duration.ofMinutes(1).toNanos();

    private record Waiter(String key, CompletableFuture<StoreResponse> turn) {}

    private Waiter enqueue() {
        String key = "l/" + Integer.toHexString((int) machine.state().revision() * 0x9e3779b1);
        write(Op.put(key, ""));
        return new Waiter(key, turn(key, machine.state().revision()));
    }

    private static void assertOverloaded(CompletableFuture<StoreResponse> answer) {
        assertThat(((StoreResponse.Refused) answer.getNow(null)).kind()).isEqualTo(StoreException.Kind.OVERLOADED);
    }

    @ParameterizedTest
    @ValueSource(ints = {10, 10_000})
    void aHandoverTakesTwoStepsAndLooksAtFewKeys(int waiters) {
        ArrayDeque<Waiter> queue =
                new ArrayDeque<>(Stream.generate(this::enqueue).limit(waiters).toList());
        long steps = threads.ran;
        long visits = machine.feed().queues().visits();

        for (int i = 0; i < 100; i++) {
            write(Op.delete(Span.of(queue.remove().key())));
            assertThat(queue.element().turn()).isCompletedWithValue(StoreResponse.Turn.FIRST);
            queue.add(enqueue());
            pass(Duration.ofMillis(1));
        }

        assertThat(threads.ran - steps).isEqualTo(200);
        assertThat(machine.feed().queues().visits() - visits).isEqualTo(waiters > LockQueueIndex.SHORT_KEYS ? 200 : 0);
        assertThat(queue.stream().skip(1)).noneMatch(waiter -> waiter.turn().isDone());
    }

    @Test
    void readsAndWatchesThatAreStuckDelayNoHandover() {
        threads.stalled.addAll(List.of("coracle-store-reads", "coracle-store-watches"));
        Waiter holder = enqueue();
        for (int i = 0; i < QueryWorker.MAX_QUEUED; i++) {
            assertThat(machine.queryAsync(LONG_READ, TIME_LEFT)).isNotDone();
        }
        assertOverloaded(ask(LONG_READ));
        assertThat(changes(Span.all(), 1)).isNotDone();

        Waiter next = enqueue();
        write(Op.delete(Span.of(holder.key())));

        assertThat(next.turn()).isCompletedWithValue(StoreResponse.Turn.FIRST);
        assertThat(ask(new Request.Status())).isCompleted();
    }

    @Test
    void beyondItsPlacesAWatchIsAnsweredButDoesNotWait() {
        write(Op.put("old", ""));
        List<CompletableFuture<StoreResponse>> waiting = Stream.generate(() -> changes(Span.of("a"), 2))
                .limit(LongPollKind.WATCHES.places())
                .toList();
        assertThat(waiting).noneMatch(CompletableFuture::isDone);

        assertOverloaded(changes(Span.of("a"), 2));
        assertThat(changes(Span.of("old"), 2).getNow(null)).isInstanceOf(StoreResponse.Changes.class);
        enqueue();
        assertThat(enqueue().turn()).as("waiters have places of their own").isNotDone();

        waiting.get(0).cancel(false);
        assertOverloaded(changes(Span.of("a".repeat(512)), 2));
        assertThat(changes(Span.of("a"), 2)).isNotDone();
        write(Op.put("a", "1"));
        assertThat(waiting).allMatch(CompletableFuture::isDone);
    }

    @Test
    void beyondItsPlacesAWaiterIsAnsweredButDoesNotWait() {
        Waiter holder = enqueue();
        for (int i = 0; i < LongPollKind.WAITERS.places(); i++) {
            assertThat(enqueue().turn()).isNotDone();
        }

        assertOverloaded(enqueue().turn());
        assertThat(turn(holder.key(), 2)).isCompletedWithValue(StoreResponse.Turn.FIRST);
    }

    @Test
    void theLeasesOfHoldersEndBeforeMassesOfOthers() {
        for (int i = 0; i < LeaseExpiryTracker.MAX_BATCH; i++) {
            write(Op.put("entry" + i, "").withTtl(Duration.ofSeconds(1)));
        }
        apply(new Request.Grant(1, 2000));
        pass(Duration.ofSeconds(2));
        assertThat(dueFirst(1)).containsExactly(1L);

        for (int id = 100; id < 100 + LeaseExpiryTracker.MAX_BATCH; id++) {
            apply(new Request.Grant(id, 1000));
        }
        List.of(0xaL, -0xbL, 0xcL, 0xdL).forEach(id -> apply(new Request.Grant(id, 2000)));
        write(Op.put("etcd/a", "").withLease(0xa));
        write(Op.put("etcd/-b", "").withLease(-0xb));
        write(Op.put("java/c-17", "").withLease(0xc));
        write(Op.put("l/any", "").withLease(0xd));
        enqueue();
        apply(new Request.Renew(0xa));
        pass(Duration.ofSeconds(2));
        assertThat(dueFirst(4)).containsExactlyInAnyOrder(0xaL, -0xbL, 0xcL, 0xdL);

        machine.leases().restart(machine.state());
        pass(Duration.ofSeconds(2));
        assertThat(dueFirst(3)).containsExactlyInAnyOrder(0xaL, -0xbL, 0xcL);
    }

    private List<Long> dueFirst(int count) {
        List<Request.Aging> due = machine.leases().due(LONG_LED);
        assertThat(due).hasSize(LeaseExpiryTracker.MAX_BATCH);
        return due.stream().limit(count).map(Request.Aging::id).toList();
    }

    @Test
    void afterAnErrorAtAnyStepAQuestionEndsAndMayBeRepeated() {
        for (int step = 0; ; step++) {
            String holder = enqueue().key();
            String key = "l/next" + step;
            write(Op.put(key, ""));
            long revision = machine.state().revision();

            threads.failAfter(step);
            List<CompletableFuture<StoreResponse>> answers =
                    List.of(turn(key, revision), changes(Span.of(holder), revision + 1), changes(Span.of("idle"), 2));
            write(Op.delete(Span.of(holder)));
            for (int i = 0; i < 3; i++) {
                DrivenThreads.surviving(() -> pass(TIME_LEFT.dividedBy(2)));
            }
            boolean failed = threads.hasFailed();

            assertThat(answers).as("step %d", step).allMatch(CompletableFuture::isDone);
            assertRightOrPassing(answers.get(0), StoreResponse.Turn.FIRST);
            assertRightOrPassing(
                    answers.get(1), changes(Span.of(holder), revision + 1).join());
            write(Op.delete(Span.prefix(ByteString.copyFromUtf8("l/"))));
            if (!failed) {
                assertThat(step).isGreaterThan(10);
                return;
            }
        }
    }

    private static void assertRightOrPassing(CompletableFuture<StoreResponse> answer, StoreResponse right) {
        if (answer.isCompletedExceptionally()) {
            assertThat(answer.handle((reply, failure) -> failure).join()).hasMessageContaining("in time");
        } else if (!answer.join().equals(right)) {
            assertOverloaded(answer);
        }
    }
}
