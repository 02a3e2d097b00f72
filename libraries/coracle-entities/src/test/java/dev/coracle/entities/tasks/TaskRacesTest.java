package dev.coracle.entities.tasks;

import static dev.coracle.entities.tasks.Booking.CHARGE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.coracle.effects.RecordingEffects;
import dev.coracle.entities.Entities;
import dev.coracle.entities.EntityAdmin;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.ParkedWork;
import dev.coracle.entities.internal.client.EntityAdminClient;
import dev.coracle.entities.internal.client.EntityClient;
import dev.coracle.entities.internal.client.EntityShardRouter;
import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.ParkedJobId;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.ShardRequest;
import dev.coracle.entities.internal.format.ShardResponse;
import dev.coracle.entities.internal.format.StoredTask;
import dev.coracle.entities.internal.leader.SubmittedAttempt;
import dev.coracle.entities.internal.local.TestShardBatchContext;
import dev.coracle.entities.internal.local.TestShardBatchContext.LocalCall;
import dev.coracle.entities.internal.schema.EntitySchema;
import dev.coracle.entities.internal.services.ServiceAndTaskHandlerRegistry;
import dev.coracle.entities.internal.shard.InMemoryShard;
import dev.coracle.entities.tasks.Booking.Pay;
import dev.coracle.internal.foundation.extension.DecidingStateMachine;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Jvm;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Drives one shard step by step through orders of events that the simulation rarely produces. By default, attempts fail. */
class TaskRacesTest implements EntityShardRouter.Shard, DecidingStateMachine.Environment {
    private static final EntityType<Booking> TYPE =
            Booking.with(CHARGE.giveUpAfter(1).concurrency(600));

    private final InMemoryShard shard = new InMemoryShard(TYPE, "bookings/0");
    private final Entities<Booking> bookings =
            new EntityClient<>(EntitySchema.of(TYPE), EntityShardRouter.toOne(this), null);
    private final EntityAdmin admin = new EntityAdminClient(EntityShardRouter.toOne(this));
    private final ServiceAndTaskHandlerRegistry services = new ServiceAndTaskHandlerRegistry();
    private final RecordingEffects<ShardRequest> log = new RecordingEffects<>(Instant.EPOCH);
    private final Queue<LocalCall> calls = new ArrayDeque<>();
    private final List<Runnable> attempts = new ArrayList<>();
    private Executor executor = attempts::add;
    private Instant now = Instant.ofEpochSecond(1_000_000);
    private boolean isWoken;
    private long term = 1;
    private boolean isHandingOver;
    private long nanos;
    private int hungReplicas;

    /** Runs between the proposal of a call's batch and its commit. */
    private Runnable beforeCommit = () -> {};

    @BeforeEach
    void start() {
        services.add(CHARGE, (cents, attempt) -> {
            throw new IOException("unavailable");
        });
        shard.setEnvironment(this);
        settle();
    }

    @Test
    void aTaskStartsAlthoughItsBatchCommitsAfterTheProposalHasTimedOut() {
        bookings.of("ann").call(new Pay(1)).join();
        beforeCommit = () -> {
            assertThat(decide()).isEmpty();
            isWoken = false;
        };
        bookings.of("bob").call(new Pay(2)).join();
        assertThat(isWoken).isTrue();
        assertThat(attempts).hasSize(2);
    }

    @Test
    void aTaskIsNotGivenUpBeforeItsHandlerWasCalled() {
        executor = attempt -> {
            throw new RejectedExecutionException();
        };
        bookings.of("ann").call(new Pay(1)).join();
        assertThat(parked()).isEmpty();
        executor = attempts::add;
        now = now.plusSeconds(1);
        settle();
        assertThat(attempts).hasSize(1);
    }

    @Test
    void anOperatorsRetryCausesAnAttemptEvenInTheBatchThatParksTheTask() {
        bookings.of("ann").call(new Pay(1)).join();
        attempts.remove(0).run();
        settle();
        String id = parked().get(0).id();
        // The sources of a batch rotate with each turn. Try until the outcome precedes the operator's request.
        boolean wasParked = false;
        for (int idleTurns = 0; idleTurns < 50 && !wasParked; idleTurns++) {
            assertThat(admin.repeat(id).join()).isTrue();
            for (int turn = 0; turn < idleTurns; turn++) {
                assertThat(decide()).isEmpty();
            }
            attempts.remove(0).run();
            wasParked = admin.repeat(id).join();
        }
        assertThat(attempts).hasSize(1);
    }

    @Test
    void theOutcomesOfManyCanceledTasksDoNotKeepATaskWaiting() {
        for (int cents = 0; cents <= 600; cents++) {
            bookings.of("ann").call(new Pay(cents)).join();
        }
        attempts.forEach(Runnable::run);
        attempts.clear();
        TestShardBatchContext turn = new TestShardBatchContext(calls, now, 0) {

            @Override
            public void wakeAt(Instant time) {
                isWoken = true;
            }
        };
        isWoken = false;
        assertThat(shard.decide(turn)).isEmpty();
        assertThat(isWoken).isTrue();
        settle();
        assertThat(attempts).hasSize(1);
    }

    @Test
    void aTaskThatKeepsCrashingLeadersIsSuspendedAndAHarmlessOneFinishes() {
        services.add(CHARGE, (cents, attempt) -> new Booking.Note("attempt " + attempt.number()));
        bookings.of("ann").call(new Pay(1)).join();
        bookings.of("bob").call(new Pay(2)).join();
        for (int crash = 0; crash < 2; crash++) {
            assertThat(changeLeader()).containsExactly("ann", "bob");
        }
        assertThat(changeLeader()).isEmpty();
        now = now.plusSeconds(299);
        assertThat(changeLeader()).isEmpty();
        assertThat(shard.warnings()).singleElement().asString().contains("charge", "payment", "ann", "bob");
        assertThat(parked()).isEmpty();

        now = now.plusSeconds(1);
        assertThat(started()).containsExactly("ann");
        assertThat(changeLeader()).containsExactly("bob");
        attempts.remove(0).run();
        settle();
        assertThat(admin.inspect("bob").join().state().orElseThrow()).contains("attempt 1");
        assertThat(shard.warnings()).singleElement().asString().doesNotContain("bob");

        ParkedWork suspect = admin.failingTasks("", 10).join().values().get(0);
        assertThat(List.of(suspect.key(), suspect.attempts(), suspect.endedLeaders()))
                .containsExactly("ann", 0, 3);
        assertThat(admin.repeat(suspect.id()).join()).isTrue();
        assertThat(started()).containsExactly("ann");
        assertThat(admin.discard(suspect.id()).join()).isTrue();
        assertThat(shard.warnings()).isEmpty();
    }

    @Test
    void plannedHandoversNeverSuspendATask() {
        bookings.of("ann").call(new Pay(1)).join();
        bookings.of("bob").call(new Pay(2)).join();
        for (int handover = 0; handover < 6; handover++) {
            isHandingOver = true;
            // The transfer begins after one batch, even if that batch ran out of time.
            decide().ifPresent(batch -> shard.apply(batch, log));
            isHandingOver = false;
            assertThat(changeLeader()).containsExactly("ann", "bob");
        }
    }

    @Test
    @Tag("slow")
    void anExitCountsAsACrashAlthoughTheShutdownOutlastsTheTimeout() throws Exception {
        Process child = new ProcessBuilder(Jvm.small().command(ExitingHandler.class))
                .redirectErrorStream(true)
                .start();
        try {
            assertThat(child.onExit()).succeedsWithin(Await.TIMEOUT);
            assertThat(child.inputReader().lines()).contains("parked 0, suspended 1");
        } finally {
            child.destroyForcibly();
        }
    }

    /** Exits in a task's third start, and hands over in a shutdown hook, as Spring does. */
    static final class ExitingHandler {
        private ExitingHandler() {}

        public static void main(String[] arguments) {
            TaskRacesTest test = new TaskRacesTest();
            test.start();
            test.bookings.of("ann").call(new Pay(1)).join();
            test.changeLeader();
            test.services.add(CHARGE, (cents, attempt) -> {
                System.exit(1);
                return null;
            });
            test.changeLeader();
            Runtime.getRuntime().addShutdownHook(new Thread(() -> {
                test.nanos += Duration.ofMinutes(1).toNanos();
                test.isHandingOver = true;
                test.settle();
                test.isHandingOver = false;
                test.changeLeader();
                System.out.println("parked " + test.parked().size() + ", suspended "
                        + test.admin.failingTasks("", 10).join().values().size());
            }));
            test.attempts.remove(0).run();
        }
    }

    @Test
    void anInheritedTaskStartsOnlyAfterItsStartIsCommitted() {
        bookings.of("ann").call(new Pay(1)).join();
        attempts.clear();
        shard.onLeadership(++term);
        assertThat(decide()).isPresent();
        assertThat(decide()).isPresent();
        assertThat(attempts).isEmpty();
        assertThat(started()).containsExactly("ann");
    }

    @Test
    void aHandoverAwaitsTheCommittedOutcomeAndTasksResumeIfItFailsOrIsAbandoned() {
        bookings.of("ann").call(new Pay(1)).join();
        assertThat(shard.finishTasks(100)).isFalse();
        bookings.of("bob").call(new Pay(2)).join();
        attempts.remove(0).run();
        assertThat(decide()).isPresent();
        assertThat(shard.finishTasks(100)).isFalse();
        assertThat(started()).isEmpty();
        assertThat(shard.finishTasks(100)).isTrue();
        shard.resumeTasks();
        assertThat(started()).containsExactly("bob");

        assertThat(shard.finishTasks(100)).isFalse();
        bookings.of("eve").call(new Pay(3)).join();
        nanos = 100;
        assertThat(started()).containsExactly("bob", "eve");
    }

    @Test
    void aRetryThatAWrongClockScheduledIsDueOnceTheClockIsCorrected() {
        executor = attempt -> {
            throw new RejectedExecutionException();
        };
        now = now.plus(Duration.ofDays(24));
        bookings.of("ann").call(new Pay(1)).join();
        executor = attempts::add;
        assertThat(started()).isEmpty();
        now = now.minus(Duration.ofDays(24));
        assertThat(started()).containsExactly("ann");
    }

    /** Other tasks finish before the fatal one starts, and while a new leader would repeat it. */
    @Test
    void aResultThatHangsLeadersSparesTheLastOfThreeReplicas() {
        services.add(CHARGE, (cents, attempt) -> new Booking.Note("paid"));
        finishTasks("earlier");
        bookings.of("ann").call(new Pay(1)).join();
        attempts.remove(0).run();
        hangOnEachCommand();
        if (!attempts.isEmpty()) {
            Runnable repeated = attempts.remove(0);
            finishTasks("later");
            repeated.run();
            hangOnEachCommand();
        }
        assertThat(hungReplicas).isEqualTo(2);
        assertThat(parked())
                .extracting(ParkedWork::key, ParkedWork::endedLeaders)
                .containsExactly(tuple("ann", 1));
    }

    /** Replaces each leader whose batch has run a command. */
    private void hangOnEachCommand() {
        for (int turn = 0; turn < 20 && hungReplicas < 3; turn++) {
            Batch batch = (Batch) decide().orElse(null);
            if (batch != null && batch.writes().stream().anyMatch(write -> write.key()[0] == RowKeys.STATE)) {
                hungReplicas++;
                shard.onLeadership(++term);
            } else if (batch != null) {
                shard.apply(batch, log);
            }
        }
    }

    private void finishTasks(String prefix) {
        for (int i = 0; i < 600; i++) {
            bookings.of(prefix + i).call(new Pay(1)).join();
            attempts.remove(0).run();
            settle();
        }
    }

    /** Released bytes must stay readable. */
    @Test
    void theFormatsOfLevel10AreFixed() {
        StoredTask task = new StoredTask("t", new byte[] {1}, "k", 2, 3, 4, 5, "r", 7, 6);
        assertThat(Stream.of(
                                StoredTask.CODEC.encode(task),
                                RowKeys.taskQueue("t", task.queue()),
                                ShardRequest.CODEC.encode(
                                        new ShardRequest.ListFailingTasks(new ParkedJobId("a", 1), 5, 7)))
                        .map(HexFormat.of()::formatHex))
                .containsExactly(
                        "0b02740201026b0406080a02720e0c",
                        "51740073",
                        "114c6973744661696c696e675461736b7304030261020a0e");
    }

    /** Starts a new term without the outcomes of the running attempts, and returns the entities whose tasks start. */
    private List<String> changeLeader() {
        shard.onLeadership(++term);
        attempts.forEach(Runnable::run);
        attempts.clear();
        return started();
    }

    private List<String> started() {
        settle();
        return attempts.stream()
                .map(attempt -> SubmittedAttempt.of(attempt).entity())
                .toList();
    }

    private List<ParkedWork> parked() {
        settle();
        return admin.parked("", 10).join().values();
    }

    private Optional<ShardRequest> decide() {
        now = now.plusMillis(1);
        return shard.decide(new TestShardBatchContext(calls, now, 0) {
            @Override
            public long term() {
                return term;
            }

            @Override
            public double respondingPart() {
                return (3 - hungReplicas) / 3.0;
            }

            @Override
            public boolean isHeld() {
                return isHandingOver;
            }

            @Override
            public boolean isOver() {
                return isHandingOver;
            }
        });
    }

    private void settle() {
        for (Optional<ShardRequest> batch = decide(); batch.isPresent(); batch = decide()) {
            shard.apply(batch.get(), log);
        }
    }

    @Override
    public <T> CompletableFuture<T> call(
            ShardRequest request, DecidingStateMachine.Mode mode, Duration timeout, Function<ShardResponse, T> reader) {
        LocalCall call = new LocalCall(request, mode);
        calls.add(call);
        ShardRequest batch = decide().orElseThrow();
        beforeCommit.run();
        shard.apply(batch, log);
        settle();
        return CompletableFuture.completedFuture(reader.apply(call.outcome().orElseThrow()));
    }

    @Override
    public <T> Optional<T> attachment(Class<T> type) {
        return Optional.of(type.cast(services));
    }

    @Override
    public long nanoTime() {
        return nanos;
    }

    @Override
    public UUID uniqueId() {
        return UUID.randomUUID();
    }

    @Override
    public Executor blockingExecutor() {
        return executor;
    }

    @Override
    public void wake() {
        isWoken = true;
    }
}
