package dev.coracle.store.internal.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.coracle.CommandRefusedException;
import dev.coracle.EntryInfo;
import dev.coracle.Heap;
import dev.coracle.store.Compare;
import dev.coracle.store.Op;
import dev.coracle.store.Shape;
import dev.coracle.store.Span;
import dev.coracle.store.StoreLimits;
import dev.coracle.store.internal.client.StoreErrorMessagePrefix;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreResponse;
import dev.coracle.store.internal.model.StoreState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A leader's decisions, with a log that the test drives. */
class HeapAdmissionGateTest {
    private static final long LEASE = 0x1234_5678_9abcL;
    private static final HeapBudget SMALL = budget(2, 8, false);

    private long index;
    private boolean leads = true;
    private final StoreStateMachine machine = new StoreStateMachine(() -> 0);
    private final HeapAdmissionGate gate = machine.gate();

    HeapAdmissionGateTest() {
        gate.open(() -> leads);
        gate.onCaughtUp();
        gate.setBudgets(List.of(budget(1, 1024, false), SMALL), true);
        apply(new Request.Grant(LEASE, 60_000));
    }

    private static HeapBudget budget(long member, long mebibytes, boolean alone) {
        return new HeapBudget(member, new Heap(mebibytes << 20, true, 1 << 20), 0, alone);
    }

    private static Request write(Op... operations) {
        return new Request.Write(Op.all(operations));
    }

    private static Op.Put put(int key, int valueBytes) {
        return Op.put(ByteString.copyFromUtf8("k" + key), ByteString.copyFrom(new byte[valueBytes]));
    }

    /** 40 to the power of {@code depth} small puts. */
    private static Op nested(int depth, int number) {
        return depth == 0
                ? put(number, 0)
                : Op.all(IntStream.range(0, 40)
                        .mapToObj(i -> nested(depth - 1, 40 * number + i))
                        .toArray(Op[]::new));
    }

    private void apply(Request request) {
        machine.apply(request, EntryInfo.of(++index, null));
    }

    /** Applies a command that must pass, and the compaction that is due then. */
    private void run(Request request) {
        gate.admit(request, machine.state());
        apply(request);
        long revision = gate.compactionDue(machine.state());
        if (revision != 0) {
            apply(new Request.Compact(revision));
        }
    }

    private void fill() {
        for (int i = 0; !machine.capacity().growthRefused(); i++) {
            run(write(put(i, 10_000)));
        }
    }

    private boolean isHeldBack(Request request) {
        try {
            gate.admit(request, machine.state());
            return false;
        } catch (CommandRefusedException refusal) {
            assertThat(refusal).hasMessage(StoreErrorMessagePrefix.STARTING.words());
            return true;
        }
    }

    @Test
    void aFullStoreRefusesOnlyWhatGrows() {
        fill();
        for (Request growth : List.of(
                write(put(-1, 0)),
                write(put(0, 11_000)),
                write(new Op.Add(ByteString.copyFromUtf8("n"), 1)),
                write(Op.all(put(-1, 0))),
                write(put(-1, 0).withLease(LEASE)),
                write(queueKey(1), put(-1, 0)),
                write(Op.put(queueKey(1).key(), ByteString.copyFrom(new byte[10_000]))
                        .withLease(LEASE)))) {
            assertThatThrownBy(() -> run(growth))
                    .hasMessageStartingWith(StoreErrorMessagePrefix.FULL.words())
                    .hasMessageContainingAll("member 2", "8388608 bytes", "-Xmx");
        }
        run(new Request.Renew(LEASE));
        run(write(put(0, 10_000)));
        run(write(Op.delete(Span.of("k1")), put(-1, 10_000)));
        run(new Request.Write(Op.when(Compare.absent(Span.of("k0"))).then(put(0, 99_000))));
        assertThat(machine.capacity().growthRefused()).isTrue();

        run(write(Op.delete(Span.prefix("k2"))));
        assertThat(machine.capacity().growthRefused()).isFalse();
        run(write(put(-2, 0)));
    }

    private static Op.Put queueKey(int number) {
        return Op.put("billing/" + Long.toHexString(LEASE) + "-" + number, "").withLease(LEASE);
    }

    @Test
    void locksHaveABoundedRoomAlsoInAStoreThatBeginsFarAboveTheLimit() {
        for (int i = 0; i < 400; i++) {
            apply(write(put(i, 10_000)));
        }
        run(new Request.Compact(machine.state().revision()));
        assertThatThrownBy(() -> run(write(put(-1, 0)))).hasMessageStartingWith(StoreErrorMessagePrefix.FULL.words());
        // A write that an earlier leader has admitted takes none of the room.
        apply(write(put(-2, 100_000)));
        run(new Request.Compact(machine.state().revision()));
        long before = machine.state().live().atMost();

        run(new Request.Grant(0, 1000));
        run(write(Op.put("coracle:process:1", "worker").withLease(LEASE), queueKey(0)));
        run(write(Op.put("shedlock:job", "").withTtl(Duration.ofMinutes(1))));
        assertThatThrownBy(() -> IntStream.range(1, 10_000).forEach(i -> run(write(queueKey(i)))))
                .hasMessageStartingWith(StoreErrorMessagePrefix.FULL.words());
        assertThat(machine.state().live().atMost() - before)
                .isBetween(SMALL.lockRoomBytes(), SMALL.lockRoomBytes() + 1000);
        assertThatThrownBy(() -> run(new Request.Grant(0, 1000)))
                .hasMessageStartingWith(StoreErrorMessagePrefix.FULL.words());

        run(write(Op.delete(Span.prefix("billing/"))));
        run(write(queueKey(1)));
        assertThat(machine.capacity().growthRefused()).isTrue();
    }

    @Test
    void onlyTheLeaderRefuses() {
        fill();
        leads = false;
        assertThat(isHeldBack(write(put(-1, 0)))).isFalse();
        assertThat(machine.capacity().growthRefused()).isTrue();
    }

    @Test
    void aFollowersOwnWritesWaitWhileOthersTakeTheirRoom() {
        fill();
        leads = false;
        LocalWriteLimiter own = new LocalWriteLimiter(gate);
        CompletableFuture<StoreResponse> first = new CompletableFuture<>();
        Predicate<Request> passes = request ->
                !own.pace(request, machine.state(), CompletableFuture::new).isDone();
        assertThat(own.pace(write(put(0, 100_000)), machine.state(), () -> first))
                .isSameAs(first);
        assertThat(passes).rejects(write(put(1, 100_000)));
        assertThat(passes).accepts(write(Op.put("lock/1", "")), write(Op.delete(Span.all())));

        first.cancel(false);
        assertThatThrownBy(() -> own.pace(write(put(1, 100_000)), machine.state(), () -> {
                    throw new OutOfMemoryError();
                }))
                .isInstanceOf(OutOfMemoryError.class);
        assertThat(passes).accepts(write(put(1, 100_000)));
    }

    @Test
    void aLeaderThatStillAppliesItsLogTakesNoGrowth() {
        HeapAdmissionGate starting = new StoreStateMachine(() -> 0).gate();
        starting.open(() -> true);
        starting.setBudgets(List.of(SMALL), true);
        starting.admit(new Request.Renew(LEASE), StoreState.empty());
        assertThatThrownBy(() -> starting.admit(write(put(0, 0)), StoreState.empty()))
                .hasMessage(StoreErrorMessagePrefix.STARTING.words());
    }

    @Test
    void twoCommandsCannotPayWithTheSameKey() {
        fill();
        assertThat(isHeldBack(write(Op.delete(Span.of("k1")), put(-1, 10_000)))).isFalse();
        assertThat(isHeldBack(write(Op.delete(Span.of("k1")), put(-2, 10_000)))).isTrue();
    }

    @Test
    void overwritesAndTradesDoNotWaitForAPauseInOtherWrites() {
        fill();
        assertThat(isHeldBack(write(put(0, 0)))).isFalse();
        Request trade = write(Op.delete(Span.of("k1")), put(-1, 10_000));
        assertThat(isHeldBack(trade)).isFalse();
        assertThat(isHeldBack(write(put(2, 10_000), put(3, 9_000)))).isFalse();

        apply(write(put(0, 10_000)));
        apply(trade);
        assertThat(isHeldBack(write(Op.delete(Span.of("k4")), put(-2, 10_000)))).isFalse();
    }

    @Test
    void aTransactionThatWouldEndAHeapByItselfIsRefused() {
        Request huge = write(nested(3, 0));
        assertThatThrownBy(() -> run(huge))
                .hasMessageStartingWith(StoreErrorMessagePrefix.FULL.words())
                .hasMessageContainingAll("member 2", "split");
        gate.setBudgets(List.of(budget(1, 1024, false)), true);
        assertThat(isHeldBack(huge)).isFalse();
    }

    @Test
    void commandsThatAreNotAppliedYetTakeRoomUntilTheyAreKnownToBeLost() {
        List<Request> passed = new ArrayList<>();
        while (!isHeldBack(write(put(passed.size(), 10_000)))) {
            passed.add(write(put(passed.size(), 10_000)));
        }
        assertThat(passed.size() * 10_000L).isLessThan(SMALL.limitBytes());
        assertThat(isHeldBack(write(Op.put("lock/1", "")))).isFalse();
        assertThat(gate.takeHeldBack()).isTrue();

        passed.subList(0, 3).forEach(this::apply);
        assertThat(isHeldBack(write(put(-1, 100_000)))).isFalse();
        assertThat(isHeldBack(write(put(-2, 100_000)))).isTrue();
        gate.settle(gate.admitted());
        assertThat(isHeldBack(write(put(-2, 100_000)))).isFalse();
    }

    @Test
    void overwritesGoOnForEverInABoundedHistory() {
        for (int i = 0; i < 1000; i++) {
            run(write(put(0, 50_000)));
            StoreState state = machine.state();
            assertThat(state.history().footprint().on(SMALL.heap())).isLessThan(SMALL.historyBytes(state));
        }
        assertThat(machine.state().history().oldest()).isBetween(900L, 990L);
    }

    @Test
    void aStoreThatWasEmptiedInOneRevisionFillsAgain() {
        fill();
        int keys = machine.state().keys().size();
        run(write(Op.delete(Span.all())));
        fill();
        assertThat(machine.state().keys().size()).isEqualTo(keys);
    }

    @Test
    void littleIsWrittenUntilEveryMemberWasAsked() {
        List<HeapBudget> own = List.of(budget(1, 1024, false));
        gate.setBudgets(own, false);
        for (int i = 0; !isHeldBack(write(put(i, 100_000))); i++) {
            apply(write(put(i, 100_000)));
            gate.setBudgets(own, false);
        }
        assertThat(machine.state().liveBytes()).isBetween(1L << 20, 6L << 20);
        gate.setBudgets(own, true);
        assertThat(isHeldBack(write(put(-1, 100_000)))).isFalse();
    }

    @Test
    void aMemberThatIsAloneHoldsMoreButWaitsForEarlierStatesToGo() {
        gate.setBudgets(List.of(budget(1, 96, true)), true);
        fill();
        assertThat(machine.state().liveBytes())
                .isGreaterThan(budget(1, 96, false).limitBytes());
        var pinned = machine.snapshot();
        run(write(Op.delete(Span.all())));
        assertThatThrownBy(this::fill).hasMessage(StoreErrorMessagePrefix.STARTING.words());
        machine.feed().sweep(1_000_000_000L);
        machine.feed().sweep(2_000_000_000L);
        assertThatThrownBy(this::fill).hasMessage(StoreErrorMessagePrefix.STARTING.words());
        assertThat(machine.state().liveBytes()).isLessThan(10 << 20);
        pinned.close();
        fill();
    }

    @Test
    void sessionsTakeRoom() {
        HeapBudget withSessions = new HeapBudget(2, SMALL.heap(), 500_000, false);
        assertThat(withSessions.limitBytes()).isEqualTo(SMALL.limitBytes() - 500_000);
    }

    @Test
    void aHostsReplicaLeavesHalfOfTheHeapToOtherGroups() {
        HeapBudget hosted = new HeapBudget(7L << 32 | 3, new Heap(1L << 30, true, 0), 0, false, true);
        assertThat(hosted.limitBytes()).isEqualTo(152 << 20);
        assertThat(hosted.describe()).startsWith("the heap of host 3 has 1024 MiB, of which half is left");
    }

    @Test
    void sessionsDoNotKeepAnEmptyStoreFull() {
        gate.setBudgets(List.of(new HeapBudget(2, new Heap(128 << 20, true, 0), 32 << 20, false)), true);
        run(write(Op.put("lock/1", "")));
        assertThat(machine.warnings()).isEmpty();
        fill();
        assertThat(machine.warnings()).singleElement().asString().contains("results kept for clients take 32 MiB");
    }

    @Test
    void theLimitWarnsEarlyAndSaysWhenItRefuses() {
        apply(new Request.SetLimits(new StoreLimits(100_000, 100_000)));
        run(write(put(0, 70_000)));
        assertThat(machine.warnings()).isEmpty();
        run(write(put(1, 15_000)));
        assertThat(machine.warnings()).singleElement().asString().contains("nearly full", "100000 bytes");
        assertThat(machine.capacity().growthRefused()).isFalse();

        run(write(put(2, 15_000)));
        run(new Request.Renew(LEASE));
        assertThat(machine.warnings()).singleElement().asString().startsWith(StoreErrorMessagePrefix.FULL.words());
        assertThat(machine.capacity().growthRefused()).isTrue();

        apply(new Request.SetLimits(new StoreLimits(1L << 30, 100_000)));
        assertThat(machine.capacity().growthRefused()).isFalse();
        assertThat(machine.warnings()).singleElement().asString().contains("1024 MiB is too large", "member 2");
    }

    @ParameterizedTest
    @EnumSource
    void theHeapThatTheGuideGivesHoldsTheLimit(Shape shape) {
        apply(new Request.Write(shape.batch(0, LEASE)));
        StoreState state = machine.state();
        for (long limit : List.of(16L << 20, 128L << 20, 4L << 30)) {
            for (boolean compressed : List.of(true, false)) {
                Heap heap = new Heap((compressed ? 6 : 8) * limit + (128 << 20), compressed, 1 << 20);
                HeapBudget budget = new HeapBudget(1, heap, 0, false);
                assertThat(budget.usedBytes(state) * limit / state.liveBytes()).isLessThan(budget.limitBytes());
            }
        }
    }
}
