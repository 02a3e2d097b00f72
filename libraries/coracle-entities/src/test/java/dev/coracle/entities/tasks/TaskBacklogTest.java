package dev.coracle.entities.tasks;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.effects.RecordingEffects;
import dev.coracle.entities.Entities;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.internal.client.EntityClient;
import dev.coracle.entities.internal.client.EntityShardRouter;
import dev.coracle.entities.internal.format.ShardRequest;
import dev.coracle.entities.internal.format.ShardResponse;
import dev.coracle.entities.internal.local.TestShardBatchContext;
import dev.coracle.entities.internal.local.TestShardBatchContext.LocalCall;
import dev.coracle.entities.internal.rows.RowStore;
import dev.coracle.entities.internal.schema.EntitySchema;
import dev.coracle.entities.internal.services.ServiceAndTaskHandlerRegistry;
import dev.coracle.entities.internal.services.UnitTestShardEnvironment;
import dev.coracle.entities.internal.shard.InMemoryShard;
import dev.coracle.internal.foundation.extension.DecidingStateMachine;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Drains a backlog of tasks on a slow host, where a batch has time for only a few accesses to rows. */
@Tag("slow")
class TaskBacklogTest implements EntityShardRouter.Shard {
    private static final int TASKS = 1000;
    private static final int ACCESSES_PER_BATCH = 200;
    private static final EntityType<Booking> TYPE = Booking.with(Booking.CHARGE.concurrency(1024));

    private final Queue<LocalCall> calls = new ArrayDeque<>();
    private final Queue<Runnable> attempts = new ArrayDeque<>();
    private final RecordingEffects<ShardRequest> log = new RecordingEffects<>(Instant.EPOCH);
    private final InMemoryShard shard = new InMemoryShard(TYPE, "bookings/0", this::counted);
    private int accesses;

    @Test
    void eachBatchCompletesManyTasks() {
        ServiceAndTaskHandlerRegistry services = new ServiceAndTaskHandlerRegistry();
        shard.setEnvironment(new UnitTestShardEnvironment(services, () -> Instant.EPOCH, attempts::add, Instant.EPOCH));
        Entities<Booking> bookings = new EntityClient<>(EntitySchema.of(TYPE), EntityShardRouter.toOne(this), null);
        for (int i = 0; i < TASKS; i++) {
            bookings.of("k" + i).call(new Booking.Pay(1)).join();
        }
        assertThat(shard.storedWork().tasks()).isEqualTo(TASKS);

        services.add(Booking.CHARGE, (cents, attempt) -> null);
        for (int batch = 0; batch < TASKS / 10; batch++) {
            runBatch();
            while (!attempts.isEmpty()) {
                attempts.remove().run();
            }
        }
        assertThat(shard.storedWork().tasks()).isZero();
    }

    private RowStore counted(RowStore rows) {
        return (RowStore) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {RowStore.class}, (proxy, method, arguments) -> {
                    accesses++;
                    return method.invoke(rows, arguments);
                });
    }

    private void runBatch() {
        accesses = 0;
        shard.decide(new TestShardBatchContext(calls, Instant.EPOCH, 0) {
                    @Override
                    public boolean isOver() {
                        return accesses >= ACCESSES_PER_BATCH;
                    }
                })
                .ifPresent(batch -> shard.apply(batch, log));
    }

    @Override
    public <T> CompletableFuture<T> call(
            ShardRequest request, DecidingStateMachine.Mode mode, Duration timeout, Function<ShardResponse, T> reader) {
        LocalCall call = new LocalCall(request, mode);
        calls.add(call);
        while (!calls.isEmpty()) {
            runBatch();
        }
        return CompletableFuture.completedFuture(reader.apply(call.outcome().orElseThrow()));
    }
}
