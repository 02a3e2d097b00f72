package dev.coracle.store.internal.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import dev.coracle.store.internal.client.StoreErrorMessagePrefix;
import dev.coracle.store.internal.model.Applying;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreRequestValidator;
import dev.coracle.store.internal.model.StoreResponse;
import dev.coracle.store.internal.wire.StoreSnapshotFormat;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** A member's waiting questions and its lease timer, on a clock and a worker that the test drives. */
class StoreStateMachineTest extends DrivenMachine {
    private static StoreResponse nothingBefore(long revision) {
        return new StoreResponse.Changes(List.of(), new Request.Cursor(CLUSTER, revision, 0));
    }

    @Test
    void aChangeWakesExactlyTheSpansThatContainIt() {
        Random random = new Random(1);
        Supplier<ByteString> keys = () -> {
            byte[] key = new byte[1 + random.nextInt(3)];
            for (int i = 0; i < key.length; i++) {
                key[i] = (byte) (random.nextInt(4) - 2);
            }
            return ByteString.copyFrom(key);
        };
        for (int round = 0; round < 3000; round++) {
            Span span = List.of(Span.of(keys.get()), Span.prefix(keys.get()), new Span(keys.get(), keys.get()))
                    .get(round % 3);
            ByteString key = keys.get();
            CompletableFuture<StoreResponse> answer =
                    changes(span, machine.state().revision() + 1);

            write(Op.put(key, ByteString.EMPTY));

            assertThat(answer.isDone()).as("round %d", round).isEqualTo(span.contains(key));
            pass(TIME_LEFT);
        }
    }

    @Test
    void anIdleCursorAdvancesPastACompactionAndNoCursorMovesBack() {
        CompletableFuture<StoreResponse> idle = changes(Span.of("idle"), 2);
        CompletableFuture<StoreResponse> ahead = changes(Span.all(), 50);
        write(Op.put("other", "1"));
        write(Op.put("other", "2"));
        apply(new Request.Compact(3));

        pass(TIME_LEFT.dividedBy(2));

        assertThat(idle).isCompletedWithValue(nothingBefore(4));
        assertThat(ahead).isCompletedWithValue(nothingBefore(50));
    }

    @Test
    void aCursorThatMayNotGetToWaitKeepsUpWithAShortHistory() {
        for (int i = 0; i < 20; i++) {
            write(Op.put("outside", ""));
        }
        apply(new Request.Compact(2));

        assertThat(changes(Span.of("inside"), 10)).isCompletedWithValue(nothingBefore(22));
        assertThat(changes(Span.of("inside"), 20)).isNotDone();
    }

    @Test
    void theEndOfARevisionThatWasSplitIsReportedAtOnce() {
        write(Op.all(Op.put("inside", ""), Op.put("outside", "")));

        assertThat(ask(new Request.AwaitChanges(Span.of("inside"), new Request.Cursor(CLUSTER, 2, 1))))
                .isCompletedWithValue(nothingBefore(3));
    }

    @Test
    void aReadThatTheWorkerDoesNotReachEndsInTime() {
        CompletableFuture<StoreResponse> answer = machine.queryAsync(LONG_READ, TIME_LEFT);

        nanos += TIME_LEFT.toNanos();
        questions.expire();

        assertThatThrownBy(() -> answer.getNow(null)).hasMessageContaining("did not start the read in time");
    }

    @Test
    void aSnapshotWakesTheCursorsWithWhatTheyMissed() throws IOException {
        CompletableFuture<StoreResponse> answer = changes(Span.of("a"), 2);
        Applying leader = new Applying();
        leader.write(Op.put("a", "1"));
        ByteArrayOutputStream snapshot = new ByteArrayOutputStream();
        StoreSnapshotFormat.write(leader.state, snapshot);

        machine.restore(new ByteArrayInputStream(snapshot.toByteArray()));
        work();

        assertThat(((StoreResponse.Changes) answer.getNow(null)).events()).isEqualTo(leader.last.events());
    }

    @Test
    void aWaiterIsFirstOnlyWhenAllBeforeItAreGone() {
        CompletableFuture<StoreResponse> second = turn("l/b", 3);
        CompletableFuture<StoreResponse> third = turn("l/a", 4);
        for (String key : List.of("l/c", "l/b", "l/a")) {
            assertThat(third).as("before its key is applied here").isNotDone();
            write(Op.put(key, ""));
        }

        write(Op.delete(Span.of("l/b")));
        assertThat(second).isCompletedWithValue(StoreResponse.Turn.GONE);
        assertThat(third).isNotDone();

        write(Op.delete(Span.of("l/c")));
        assertThat(third).isCompletedWithValue(StoreResponse.Turn.FIRST);
    }

    @Test
    void nothingIsAnsweredWhileTheStateBelongsToAnotherCluster() {
        apply(new Request.Begin(CLUSTER + 1));

        assertThatThrownBy(ask(new Request.Status())::join)
                .hasRootCauseMessage(StoreErrorMessagePrefix.STARTING.words());
    }

    @Test
    void aLeaseIsDueAfterItsTimeOrFiveMinutesButNotAtANewLeader() {
        long longLed = Duration.ofSeconds(5).toNanos();
        apply(new Request.Grant(1, 10_000));
        apply(new Request.Grant(2, StoreRequestValidator.MAX_TTL_MILLIS));

        pass(Duration.ofMillis(9_999));
        assertThat(machine.leases().due(longLed)).isEmpty();
        pass(Duration.ofMillis(1));
        assertThat(machine.leases().due(longLed - 1)).isEmpty();
        assertThat(machine.leases().due(longLed)).containsExactly(new Request.Aging(1, 2, 10_000));

        apply(new Request.Age(machine.leases().due(longLed)));
        pass(Duration.ofSeconds(290));
        assertThat(machine.leases().due(longLed)).containsExactly(new Request.Aging(2, 3, 300_000));
    }

    @Test
    void aLeaseEndsAlthoughNoLeaderLastsForItsGracePeriod() {
        apply(new Request.Grant(1, 10_000));
        machine.leases().tick(0);
        pass(Duration.ofMinutes(1));
        machine.leases().tick(0);

        for (long term = 1; term <= 4; term++) {
            assertThat(machine.leases().due(0)).isEmpty();
            machine.leases().tick(term);
            pass(Duration.ofSeconds(4));
            machine.leases().tick(term);
        }

        assertThat(machine.leases().due(0)).containsExactly(new Request.Aging(1, 2, 76_000));
    }
}
