package dev.coracle.entities.internal.local;

import dev.coracle.RaftException;
import dev.coracle.effects.RecordingEffects;
import dev.coracle.effects.Returned;
import dev.coracle.effects.Topic;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.internal.client.EntityShardRouter;
import dev.coracle.entities.internal.client.EntityWait;
import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.RequestFailureReason;
import dev.coracle.entities.internal.format.ShardRequest;
import dev.coracle.entities.internal.format.ShardResponse;
import dev.coracle.entities.internal.services.ServiceAndTaskHandlerRegistry;
import dev.coracle.entities.internal.services.UnitTestShardEnvironment;
import dev.coracle.entities.internal.shard.InMemoryShard;
import dev.coracle.internal.foundation.extension.DecidingStateMachine;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs one shard per entity type on the calling thread, for unit tests and the {@link LeaderCodeWarmUp}. This class
 * takes the place of the Raft framework: it builds and applies each shard's log entries, assigns log indexes, collects
 * events and delivers messages.
 */
public final class InProcessTestShards {
    private static final int MAX_ROUNDS = 100_000;

    public final ServiceAndTaskHandlerRegistry services = new ServiceAndTaskHandlerRegistry();

    private final Map<String, LocalShard> shards = new LinkedHashMap<>();
    private final Queue<Runnable> deliveries = new ArrayDeque<>();
    private final Queue<Runnable> taskAttempts = new ArrayDeque<>();
    private final List<Batch.Emit> events = new ArrayList<>();
    private final List<TestWaiter<?>> waiters = new ArrayList<>();
    private Instant now;
    private int version;
    private boolean holding;

    public InProcessTestShards(Instant now, List<EntityType<?>> types) {
        this.now = now;
        for (EntityType<?> type : types) {
            if (shards.put(type.name(), new LocalShard(type)) != null) {
                throw new IllegalArgumentException(
                        "types: \"" + type.name() + "\" is given twice; give each type a unique name");
            }
        }
    }

    public EntityShardRouter router(String type) {
        LocalShard shard = shards.get(type);
        if (shard == null) {
            throw new IllegalArgumentException(
                    "type: \"" + type + "\" is not one of " + shards.keySet() + "; pass it to TestEntities.of");
        }
        return EntityShardRouter.toOne(shard);
    }

    public <T> List<T> events(Topic<T> topic) {
        return events.stream()
                .filter(emit -> emit.topic().equals(topic.name()))
                .map(emit -> topic.codec().decode(emit.event()))
                .toList();
    }

    /** Replaces a type with its next version, which takes over the rows. */
    void upgrade(EntityType<?> type) {
        Objects.requireNonNull(shards.get(type.name())).upgrade(type);
        settle();
    }

    public Instant now() {
        return now;
    }

    public void require(int value) {
        version = value;
    }

    public void setHolding(boolean value) {
        holding = value;
        settle();
    }

    public void advance(Duration time) {
        if (time.isNegative()) {
            throw new IllegalArgumentException("time: " + time + " must not be negative");
        }
        Instant end = now.plus(time);
        while (now.isBefore(end)) {
            now = Stream.concat(
                            shards.values().stream().map(shard -> shard.wakeAt),
                            waiters.stream().map(TestWaiter::deadline))
                    .filter(end::isAfter)
                    .min(Comparator.naturalOrder())
                    .orElse(end);
            settle();
        }
    }

    public void settle() {
        for (int round = 0; round < MAX_ROUNDS; round++) {
            while (!holding && !deliveries.isEmpty()) {
                deliveries.remove().run();
            }
            boolean changed = false;
            for (LocalShard shard : shards.values()) {
                changed |= shard.maybeApplyBatch();
            }
            while (!taskAttempts.isEmpty()) {
                taskAttempts.remove().run();
                changed = true;
            }
            if (!changed) {
                List.copyOf(waiters).forEach(waiter -> waiter.check(now));
                waiters.removeIf(waiter -> waiter.result().isDone());
                return;
            }
        }
        throw new IllegalStateException("messages or timers still trigger each other after " + MAX_ROUNDS
                + " rounds in which no time has passed");
    }

    private final class LocalShard implements EntityShardRouter.Shard {
        private InMemoryShard machine;
        private final Queue<TestShardBatchContext.LocalCall> calls = new ArrayDeque<>();
        private final RecordingEffects<ShardRequest> log = new RecordingEffects<>(Instant.EPOCH);
        private Instant wakeAt = Instant.MAX;

        LocalShard(EntityType<?> type) {
            machine = newMachine(type);
        }

        private InMemoryShard newMachine(EntityType<?> type) {
            InMemoryShard created = new InMemoryShard(type, type.name() + "/0");
            created.setEnvironment(new UnitTestShardEnvironment(services, () -> now, taskAttempts::add, now));
            return created;
        }

        void upgrade(EntityType<?> type) {
            InMemoryShard next = newMachine(type);
            next.replaceRows(machine.rows());
            machine = next;
        }

        @Override
        public <T extends @Nullable Object> CompletableFuture<T> call(
                ShardRequest request,
                DecidingStateMachine.Mode mode,
                @Nullable Duration timeout,
                Function<ShardResponse, T> reader) {
            CompletableFuture<T> result = new TestFuture<>();
            try {
                result.complete(reader.apply(answer(request, mode)));
            } catch (RaftException e) {
                result.completeExceptionally(e);
            }
            return result;
        }

        @Override
        public <S> CompletableFuture<S> await(EntityWait<S> wait) {
            TestWaiter<S> waiter = new TestWaiter<>(machine, wait, now.plus(wait.timeout()), new TestFuture<>());
            waiters.add(waiter);
            waiter.check(now);
            return waiter.result();
        }

        private ShardResponse answer(ShardRequest request, DecidingStateMachine.Mode mode) {
            int bytes = ShardRequest.CODEC.encode(request).length;
            if (bytes > Batch.MAX_BYTES) {
                return ShardResponse.of(RequestFailureReason.of(
                        RequestFailureReason.Kind.TOO_LARGE,
                        "command: " + bytes + " bytes, must not exceed " + Batch.MAX_BYTES));
            }
            if (mode.isQuery()) {
                return machine.query(request);
            }
            TestShardBatchContext.LocalCall call = new TestShardBatchContext.LocalCall(request, mode);
            calls.add(call);
            settle();
            return call.outcome().orElseThrow();
        }

        boolean maybeApplyBatch() {
            TestShardBatchContext turn = new TestShardBatchContext(calls, now, version);
            Optional<Batch> next = machine.decide(turn).map(Batch.class::cast);
            wakeAt = turn.wakeAt;
            next.ifPresent(batch -> {
                machine.apply(batch, log);
                events.addAll(batch.events());
                batch.messages().forEach(message -> deliveries.add(() -> deliver(message)));
            });
            return next.isPresent();
        }

        private void deliver(Batch.Send message) {
            LocalShard recipient = shards.get(message.shards());
            if (recipient == null) {
                machine.onReturned(new Returned(
                                message.shards(),
                                "there is no such type; pass it to TestEntities.of",
                                message.letter()))
                        .ifPresent(refund -> machine.apply(refund, log));
            } else {
                recipient.machine.apply(ShardRequest.CODEC.decode(message.letter()), recipient.log);
            }
        }
    }
}
