package dev.coracle.entities.schemas;

import static dev.coracle.entities.schemas.RandomVersion.pick;

import dev.coracle.Shards;
import dev.coracle.effects.Once;
import dev.coracle.entities.Command;
import dev.coracle.entities.EntityRef;
import dev.coracle.entities.Query;
import dev.coracle.entities.internal.client.EntityClient;
import dev.coracle.entities.internal.client.EntityShardRouter;
import dev.coracle.entities.internal.format.ShardRequest;
import dev.coracle.entities.internal.format.ShardResponse;
import dev.coracle.entities.internal.schema.EntitySchema;
import dev.coracle.entities.internal.shard.ShardGroupTypeFactory;
import dev.coracle.entities.schemas.DataModel.Promise;
import dev.coracle.entities.schemas.DataModel.Value;
import dev.coracle.entities.schemas.RandomVersion.Role;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.internal.foundation.extension.DecidingStateMachine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;

/** Sends calls, retries and queries from all versions that have been deployed, and checks the responses. */
@SuppressWarnings("unchecked") // The generated classes are known only at run time.
final class SchemaCallers {
    /** A client process. */
    record Caller(Release release) {}

    /** A call that has succeeded. */
    record Call(Value command, Value result, Duration time) {}

    final List<Caller> callers = new ArrayList<>();
    final List<Call> calls = new ArrayList<>();

    private final Duration timeout = Duration.ofSeconds(5);

    private final SchemaCluster cluster;
    private final DataModel model;
    private final Random random;
    private final Shards<ShardRequest, ShardResponse> shards;
    private final List<CompletableFuture<?>> pending = new ArrayList<>();
    private long nextEffect;

    SchemaCallers(SchemaCluster cluster, DataModel model, Random random) {
        this.cluster = cluster;
        this.model = model;
        this.random = random;
        shards = cluster.operate(
                () -> cluster.client.shards(Release.TYPE, ShardGroupTypeFactory.ofClient(Release.TYPE)));
    }

    /** Starts a few random requests. */
    void send() {
        call(pick(callers, random), pick(Handlers.ENTITIES, random));
        Caller caller = pick(callers, random);
        String entity = pick(Handlers.ENTITIES, random);
        if (random.nextBoolean()) {
            read(caller, entity, keys -> {});
        } else {
            expect(
                    caller,
                    entity,
                    ref(caller, entity).find(),
                    found -> found.ifPresent(state -> model.check(caller.release.version, Role.STATE, state, false)));
        }
        Duration earliest =
                cluster.processes.time().minus(Release.KEY_TIME).plus(timeout).plusSeconds(1);
        List<Call> recent = calls.stream()
                .filter(call ->
                        call.time.compareTo(earliest) > 0 && model.canRepeat(call.command, caller.release.version))
                .toList();
        if (!recent.isEmpty()) {
            Call first = pick(recent, random);
            send(
                    caller,
                    first.command,
                    result -> model.require(
                            result.equals(first.result), Promise.STORED_RESULTS, first.command.numbers()));
        }
    }

    private void call(Caller caller, String entity) {
        Value command = model.create(caller.release.version, Role.COMMAND, entity, nextEffect);
        nextEffect += Handlers.EFFECTS;
        Duration time = cluster.processes.time();
        send(caller, command, result -> calls.add(new Call(command, result, time)));
    }

    private void send(Caller caller, Value command, Consumer<Value> onResult) {
        RandomVersion version = caller.release.version;
        Object record = RecordValues.build(version, Role.COMMAND, command.numbers());
        expect(
                caller,
                command.entity(),
                ref(caller, command.entity()).call((Command<Object, Object>) record, Once.key("k" + command.effect())),
                result -> onResult.accept(model.check(version, Role.RESULT, result, false)));
    }

    private void read(Caller caller, String entity, Consumer<List<Long>> onKeys) {
        try {
            Object query = caller.release.version.load("Read").getConstructor().newInstance();
            expect(caller, entity, ref(caller, entity).query((Query<Object, List<Long>>) query), onKeys);
        } catch (ReflectiveOperationException e) {
            throw new AssertionError(e);
        }
    }

    /** Returns the keys of the rows that the successful calls have not caused yet. */
    List<Long> missingRows(Release release) {
        List<Long> missing = new ArrayList<>();
        for (Call call : calls) {
            for (int i = 0; i < Handlers.EFFECTS; i++) {
                missing.add(call.command.effect() + i);
            }
        }
        Handlers.ENTITIES.forEach(entity -> read(new Caller(release), entity, missing::removeAll));
        awaitResponses();
        return missing;
    }

    void awaitResponses() {
        cluster.await("the responses", () -> pending.stream().allMatch(CompletableFuture::isDone));
        pending.clear();
        model.throwViolation();
    }

    private <T> void expect(Caller caller, String entity, CompletableFuture<T> request, Consumer<T> onSuccess) {
        RandomVersion oldestAtStart = oldestVersion(caller);
        pending.add(request.whenComplete((value, failure) -> {
            if (failure == null) {
                onSuccess.accept(value);
                return;
            }
            String text = failure.toString();
            model.require(!text.contains("already used"), Promise.STORED_RESULTS, caller, text);
            boolean mayFail = model.hasUnreadableValue(entity, oldestAtStart)
                    || model.hasUnreadableValue(entity, oldestVersion(caller));
            model.require(mayFail && text.matches("(?s).*(decode|convert).*"), Promise.AVAILABILITY, caller, text);
        }));
    }

    private RandomVersion oldestVersion(Caller caller) {
        List<Release> releases = new ArrayList<>(List.of(caller.release));
        cluster.machines.forEach(machine -> releases.add(machine.release));
        return releases.stream()
                .map(release -> release.version)
                .min(Comparator.comparingInt(version -> version.number))
                .orElseThrow();
    }

    private EntityRef<Object> ref(Caller caller, String entity) {
        EntityShardRouter.Shard shard = new EntityShardRouter.Shard() {
            @Override
            public <T> CompletableFuture<T> call(
                    ShardRequest request,
                    DecidingStateMachine.Mode mode,
                    Duration time,
                    Function<ShardResponse, T> reader) {
                return FrameworkAccess.get()
                        .call(shards.all().get(shards.indexOf(entity)), request, mode, time, reader);
            }
        };
        return new EntityClient<>(EntitySchema.of(caller.release.type), EntityShardRouter.toOne(shard), timeout)
                .of(entity);
    }
}
