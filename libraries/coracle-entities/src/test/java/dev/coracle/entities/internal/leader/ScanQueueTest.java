package dev.coracle.entities.internal.leader;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.RaftException;
import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.FieldSearch;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.RowValueFormats;
import dev.coracle.entities.internal.format.SchemaTaggedValue;
import dev.coracle.entities.internal.format.ShardResponse;
import dev.coracle.entities.internal.rows.RowStore;
import dev.coracle.entities.internal.schema.StateField;
import dev.coracle.entities.internal.shard.InMemoryShard;
import dev.coracle.entities.internal.shard.ShardAccess;
import dev.coracle.entities.reads.Orders;
import dev.coracle.internal.foundation.extension.DecidingStateMachine;
import dev.coracle.internal.foundation.extension.EntityReadCounters;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Scans on a virtual clock, which each step advances, normally by a millisecond. */
class ScanQueueTest implements DecidingStateMachine.Environment {
    private static final long MILLI = 1_000_000;
    private static final long SECOND = 1000 * MILLI;
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private record Event(long nanos, long number, Runnable task) {}

    private final Queue<Event> events =
            new PriorityQueue<>(Comparator.comparingLong(Event::nanos).thenComparingLong(Event::number));
    private final List<Throwable> failures = new ArrayList<>();
    private ScanBudget budget = new ScanBudget(2);
    private boolean hasCommands = true;
    private long stepNanos = MILLI;
    private long nowNanos;
    private long workNanos;
    private long lastNumber;
    private int started;
    private int finished;

    private ScanQueue newQueue() {
        return new ScanQueue(
                this,
                task -> schedule(task, 0),
                budget,
                search -> {
                    nowNanos += stepNanos;
                    workNanos += stepNanos;
                    if (hasCommands) {
                        budget.onBatch(nowNanos);
                    }
                    boolean isLast = Integer.parseInt(search.after()) + 1 == search.limit();
                    return ShardResponse.ofValue(FieldSearch.Candidates.CODEC.encode(
                            new FieldSearch.Candidates(List.of(), isLast ? null : "next", List.of())));
                },
                search -> "the advice for " + search.field());
    }

    private void scan(ScanQueue queue, int steps, long delayNanos) {
        started++;
        schedule(() -> step(queue, 0, steps), delayNanos);
    }

    private void step(ScanQueue queue, int position, int steps) {
        FieldSearch search = searchAt(position, steps);
        long sentNanos = nowNanos;
        var unused = queue.add(search, position, TIMEOUT).whenComplete((response, failure) -> {
            if (failure != null) {
                failures.add(failure);
            } else if (nowNanos - sentNanos >= TIMEOUT.toNanos()) {
                failures.add(new AssertionError("a step timed out"));
            } else if (search.after()
                    .equals(FieldSearch.Candidates.CODEC
                            .decode(response.value())
                            .next())) {
                schedule(() -> step(queue, position, steps), MILLI);
            } else if (position + 1 == steps) {
                finished++;
            } else {
                schedule(() -> step(queue, position + 1, steps), MILLI);
            }
        });
    }

    /** Returns a step of a scan. The limit carries the scan's number of steps. */
    private static FieldSearch searchAt(int position, int steps) {
        return new FieldSearch("note", 1, "%05d".formatted(position), steps, List.of(), 1);
    }

    /** Runs all events, and checks that no step has timed out. */
    private void drain() {
        for (Event event = events.poll(); event != null; event = events.poll()) {
            nowNanos = Math.max(nowNanos, event.nanos);
            event.task.run();
        }
        assertThat(finished + failures.size()).isEqualTo(started);
    }

    @Test
    void aScanWaitsOnceAfterTheQueueHasYieldedToCommands() {
        ScanQueue queue = newQueue();
        queue.yieldToCommands();
        var delayed = queue.add(searchAt(0, 1), 0, TIMEOUT);
        assertThat(delayed).isNotDone();
        drain();

        assertThat(delayed).isCompleted();
        assertThat(queue.add(searchAt(0, 1), 0, TIMEOUT)).isCompleted();
    }

    @Test
    void yieldingDoesNotDelayAScanThatArrivesLater() {
        ScanQueue queue = newQueue();
        queue.yieldToCommands();
        drain();

        assertThat(queue.add(searchAt(0, 1), 0, TIMEOUT)).isCompleted();
    }

    @ParameterizedTest
    @CsvSource({"1, 16, true, 0.125", "16, 2, true, 0.125", "16, 4, true, 0.25", "1, 2, false, 1", "16, 1, false, 0.5"})
    void scansGetTheirShareOfTheTime(int replicas, int processors, boolean commandsRun, double share) {
        budget = new ScanBudget(processors);
        hasCommands = commandsRun;
        for (int replica = 0; replica < replicas; replica++) {
            ScanQueue queue = newQueue();
            IntStream.range(0, 4).forEach(i -> scan(queue, 100, 0));
        }
        drain();

        assertThat(failures).isEmpty();
        assertThat((double) workNanos / nowNanos).isBetween(0.9 * share, 1.02 * share);
    }

    @ParameterizedTest
    @CsvSource({
        "1, 100, 4, 2",
        "4, 100, 5, 2",
        "16, 100, 1, 2",
        "1, 8, 1000, 2",
        "200, 8, 3, 2",
        "1, 20, 20, 2",
        "4, 100, 1, 50",
        "4, 100, 5, 50",
        "4, 8, 100, 50"
    })
    void manyShortOrAFewLongScansSucceed(int replicas, int scans, int steps, int stepMillis) {
        stepNanos = stepMillis * MILLI;
        for (int replica = 0; replica < replicas; replica++) {
            ScanQueue queue = newQueue();
            IntStream.range(0, scans).forEach(i -> scan(queue, steps, 0));
        }
        drain();
        assertThat(failures).isEmpty();
    }

    @Test
    void anInterruptedStepDelaysAScanOfManyShardsOnlyByItsOwnTime() {
        hasCommands = false;
        IntStream.range(0, 32).forEach(replica -> scan(newQueue(), 4, 0));
        schedule(
                () -> {
                    stepNanos = 20 * MILLI;
                    started++;
                    step(newQueue(), 0, 2);
                    stepNanos = MILLI;
                },
                0);
        drain();
        assertThat(nowNanos).isLessThan(workNanos + 10 * MILLI);
    }

    @Test
    void stepsThatWaitForAProcessorAreNotCharged() {
        IntStream.range(0, 32).forEach(replica -> budget.begin(0));
        assertThat(IntStream.range(0, 32).map(replica -> (int) (budget.end(0, 16 * MILLI) / MILLI)))
                .containsOnly(16);
    }

    @Test
    void earlierCommandsDoNotSlowAScan() {
        budget.onBatch(0);
        hasCommands = false;
        scan(newQueue(), 1, SECOND);
        drain();
        assertThat(nowNanos).isEqualTo(SECOND + MILLI);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "64 KiB that the caller compares, 2048, false, 5, true, 32, k1031",
        "512 states that the caller compares, 1, false, 5, false, 512, k1511",
        "512 matches for another schema, 1, true, 5, false, 512, k1511",
        "2048 matches for the same schema, 1, true, 5, true, 2048, k3047",
        "2048 states that are ruled out, 1, true, 6, false, 0, k3047"
    })
    void aStepEndsAfter(
            String limit, int nameLength, boolean comparable, int amount, boolean sameSchema, int states, String next) {
        InMemoryShard shard = ShardAccess.withSchemas(new InMemoryShard(Orders.type(1), "orders/0"));
        var codec = shard.state().schemas.own.state;
        long schemaId = codec.schema.id;
        Orders.Customer customer = new Orders.Customer("c".repeat(nameLength));
        byte[] order = codec.plain.encode(new Orders.V1.Order(Orders.Status.PAYING, Optional.of(customer), 5, 0));
        byte[] row =
                RowValueFormats.STATE.encode(new RowValueFormats.State(1, SchemaTaggedValue.byId(schemaId, order)));
        ((RowStore) ShardAccess.rowsOf(shard))
                .write(IntStream.range(1000, 4000)
                        .mapToObj(i -> new Batch.Write(RowKeys.state("k" + i), row))
                        .toList());

        FieldSearch search = new FieldSearch(
                "amount",
                StateField.hash("=" + amount),
                "",
                10_000,
                comparable ? List.of(schemaId) : List.of(),
                sameSchema ? schemaId : 1);
        ShardResponse response =
                shard.queryAsync(search, TIMEOUT).toCompletableFuture().join();

        FieldSearch.Candidates candidates = FieldSearch.Candidates.CODEC.decode(response.orThrow());
        assertThat(candidates.states()).hasSize(states);
        assertThat(candidates.next()).isEqualTo(next);
    }

    @Test
    void shortScansSucceedBesideAFewLongOnes() {
        ScanQueue queue = newQueue();
        IntStream.range(0, 4).forEach(i -> scan(queue, 1000, 0));
        IntStream.range(0, 100).forEach(i -> scan(queue, 2, 10 * SECOND));
        drain();
        assertThat(failures).isEmpty();
    }

    @Test
    void onlyTheExcessOfLongScansIsRefused() {
        ScanQueue queue = newQueue();
        IntStream.range(0, 12).forEach(i -> scan(queue, 200, 0));
        drain();
        assertThat(finished).isGreaterThanOrEqualTo(8);
    }

    @ParameterizedTest
    @CsvSource({"9, 5", "9, 40", "20, 15", "20, 17", "20, 60", "500, 30"})
    void anOverloadedShardFinishesSomeScansAndLeavesLittleBacklog(int perSecond, int seconds) {
        ScanQueue queue = newQueue();
        IntStream.range(0, perSecond * seconds).forEach(i -> scan(queue, 200, i * SECOND / perSecond));
        drain();

        assertThat(finished).as("of 0.625 possible per second").isGreaterThan(seconds / 4);
        assertThat(nowNanos).isLessThan((seconds + 8) * SECOND);
        assertThat(failures.stream().map(RaftException::of)).isNotEmpty().allSatisfy(failure -> {
            assertThat(failure.kind()).isEqualTo(RaftException.Kind.OVERLOADED);
            assertThat(failure).hasMessageEndingWith("the advice for note");
        });

        started -= failures.size();
        failures.clear();
        IntStream.range(0, 100).forEach(i -> scan(queue, 1, 2 * SECOND));
        drain();
        assertThat(failures).as("after the overload").isEmpty();
    }

    @Test
    void aSlowMachineAlsoShedsItsBacklog() {
        stepNanos = 50 * MILLI;
        ScanQueue queue = newQueue();
        IntStream.range(0, 240).forEach(i -> scan(queue, 50, i * SECOND / 20));
        drain();
        assertThat(finished).isBetween(1, 3);
    }

    @Test
    void aLastingFloodOfShortScansGetsOnlyItsShare() {
        ScanQueue queue = newQueue();
        IntStream.range(0, 30_000).forEach(i -> scan(queue, 2, i * 4 * MILLI));
        drain();
        assertThat((double) workNanos / nowNanos).isLessThan(0.14);
    }

    @Test
    void aStepIsSkippedAfterItsTimeout() {
        ScanQueue queue = newQueue();
        assertThat(queue.add(searchAt(0, 2), 0, TIMEOUT)).isCompleted();
        var unused = queue.add(searchAt(0, 2), 0, Duration.ofMillis(1));
        nowNanos += MILLI;
        drain();
        assertThat(workNanos).isEqualTo(MILLI);
    }

    @Test
    void closingFailsTheQueuedSteps() {
        long before = EntityReadCounters.QUEUED_SCANS.sum();
        ScanQueue queue = newQueue();
        assertThat(queue.add(searchAt(0, 2), 0, TIMEOUT)).isCompleted();
        var queued = queue.add(searchAt(0, 2), 0, TIMEOUT);
        assertThat(EntityReadCounters.QUEUED_SCANS.sum()).isEqualTo(before + 1);

        queue.clear();

        assertThat(queued).isCompletedExceptionally();
        assertThat(EntityReadCounters.QUEUED_SCANS.sum()).isEqualTo(before);
    }

    @Override
    public long nanoTime() {
        return nowNanos;
    }

    @Override
    public void schedule(Runnable task, long delayNanos) {
        events.add(new Event(nowNanos + delayNanos, ++lastNumber, task));
    }

    @Override
    public <T> Optional<T> attachment(Class<T> type) {
        return Optional.empty();
    }

    @Override
    public UUID uniqueId() {
        throw new UnsupportedOperationException();
    }

    @Override
    public Executor blockingExecutor() {
        throw new UnsupportedOperationException();
    }

    @Override
    public void wake() {}
}
