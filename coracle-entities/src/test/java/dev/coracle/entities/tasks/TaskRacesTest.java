package dev.coracle.entities.tasks;

import static dev.coracle.entities.tasks.Booking.CHARGE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.effects.DecidingStateMachine;
import dev.coracle.effects.RecordingEffects;
import dev.coracle.entities.Entities;
import dev.coracle.entities.EntityAdmin;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.ParkedWork;
import dev.coracle.entities.internal.client.EntityAdminClient;
import dev.coracle.entities.internal.client.EntityClient;
import dev.coracle.entities.internal.client.EntityShardRouter;
import dev.coracle.entities.internal.format.ShardRequest;
import dev.coracle.entities.internal.format.ShardResponse;
import dev.coracle.entities.internal.local.TestShardBatchContext;
import dev.coracle.entities.internal.local.TestShardBatchContext.LocalCall;
import dev.coracle.entities.internal.schema.EntitySchema;
import dev.coracle.entities.internal.services.ServiceAndTaskHandlerRegistry;
import dev.coracle.entities.internal.shard.InMemoryShard;
import dev.coracle.entities.internal.shard.ShardAccess;
import dev.coracle.entities.tasks.Booking.Pay;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Drives one shard step by step through orders of events that the simulation rarely produces. Every attempt fails. */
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
            public int requiredLevel() {
                return 9;
            }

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

    private List<ParkedWork> parked() {
        settle();
        return admin.parked("", 10).join().values();
    }

    private Optional<ShardRequest> decide() {
        now = now.plusMillis(1);
        return shard.decide(ShardAccess.turn(calls, now, 9));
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
        return 0;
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
