package dev.coracle.entities.schemas;

import dev.coracle.GroupType;
import dev.coracle.HostClient;
import dev.coracle.Member;
import dev.coracle.QueryableStateMachine;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.StateMachine;
import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.ShardRequest;
import dev.coracle.entities.internal.format.ShardResponse;
import dev.coracle.entities.internal.rows.RowSource;
import dev.coracle.entities.internal.rows.RowStore;
import dev.coracle.entities.internal.schema.EntitySchema;
import dev.coracle.entities.internal.schema.SchemaVersion;
import dev.coracle.entities.internal.schema.VersionedCodec;
import dev.coracle.entities.internal.shard.InMemoryShard;
import dev.coracle.entities.internal.shard.ShardAccess;
import dev.coracle.entities.internal.shard.ShardGroupTypeFactory;
import dev.coracle.entities.internal.shard.ShardStateMachine;
import dev.coracle.entities.internal.shard.UntaggedValues;
import dev.coracle.entities.schemas.DataModel.Promise;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.internal.foundation.extension.DecidingStateMachine;
import dev.coracle.testkit.internal.base.MemberFilePaths;
import dev.coracle.testkit.internal.world.SimProcess;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/**
 * Simulated hosts, each of which runs its own {@link Release}. A host can also imitate release 9e2ff4b3: it then
 * writes a {@code shape} file, and neither reads nor writes a shard's schemas.
 */
final class SchemaCluster {
    private static final Duration STEP = Duration.ofMillis(200);
    private static final Duration LIMIT = Duration.ofMinutes(2);

    /** One machine, which keeps its address when its host is replaced. */
    final class Machine {
        final int number = processes.addHost();
        Release release;
        boolean isLegacy;
        boolean mustBeRefused;
        long id = number + 1;

        /** The running host, or null. */
        RaftHost host;

        Exception startFailure;
        private UnaryOperator<RaftHostBuilder> mode = builder -> builder.members(machines.stream()
                .map(each -> Member.voter(each.number + 1, processes.address(each.number)))
                .toList());

        /** Starts the host, without waiting for it. */
        void start() {
            processes.note("host " + id + " starts " + release + (isLegacy ? " on the earlier release" : ""));
            startFailure = null;
            processes.host(number).synchronizeCalendar();
            SimProcess process = processes.boot(processes.host(number));
            RaftHostBuilder builder = RaftHost.builder()
                    .raftAddress(processes.address(number))
                    .dataDirectory(MemberFilePaths.DIRECTORY)
                    .segmentBytes(1 << 16)
                    .heartbeatTicks(3)
                    .shards(Release.TYPE, groupType(this).snapshotEntries(100).catchUpEntries(10), shards);
            process.start(() -> {
                try {
                    host = FrameworkAccess.get().start(mode.apply(builder), process.world());
                    id = host.id();
                } catch (Exception e) {
                    startFailure = e;
                }
            });
        }

        void stop() {
            RaftHost closing = host;
            if (closing != null) {
                runIn(processes.process(number), () -> {
                    closing.close();
                    return true;
                });
            }
            host = null;
            processes.kill(number);
        }

        void crash() {
            host = null;
            processes.crash(number);
        }

        /** Stops the host, and empties its disk. The next start replaces the host. */
        void wipe() {
            awaitPlacement();
            await(
                    "can-stop",
                    () -> client.canStop(id).join().newVolumeRefusals().isEmpty());
            stop();
            processes.note("host " + id + " loses its disk");
            processes.host(number).replaceDisk();
            processes.network().forgetFramesTo(processes.address(number));
            long replaced = id;
            String[] others = machines.stream()
                    .filter(other -> other.number != number)
                    .map(other -> processes.address(other.number))
                    .toArray(String[]::new);
            mode = builder -> builder.join(others).replaces(replaced);
        }

        void awaitStart() {
            await("the start of host " + id, () -> host != null || startFailure != null);
        }

        boolean isReady() {
            return host.memberStatus().join().isReady();
        }

        void awaitReady() {
            awaitStart();
            model.require(host != null, Promise.AVAILABILITY, release, String.valueOf(startFailure));
            model.throwViolation();
            await("the readiness of host " + id, this::isReady);
        }
    }

    final SimulationEnvironment processes;
    final List<Machine> machines = new ArrayList<>();
    final HostClient client;
    final int shards;

    /** The level that the shards are told their data directory has. */
    int level = 10;

    private final DataModel model;
    private final SimProcess operator;

    SchemaCluster(long seed, int hosts, int shards, DataModel model) {
        this.shards = shards;
        this.model = model;
        processes = new SimulationEnvironment(seed);
        IntStream.range(0, hosts).forEach(number -> machines.add(new Machine()));
        operator = processes.bootClient();
        operator.host().synchronizeCalendar();
        client = FrameworkAccess.get().open(HostClient.builder().addresses(processes.addresses()), operator.world());
    }

    void run(Duration time) {
        processes.runUntil(model::isViolated, time);
        model.throwViolation();
    }

    void await(String goal, BooleanSupplier condition) {
        Duration end = processes.time().plus(LIMIT);
        while (!condition.getAsBoolean()) {
            if (processes.time().compareTo(end) > 0) {
                List<String> status = machines.stream()
                        .filter(machine -> machine.host != null)
                        .map(machine ->
                                machine.host.memberStatus().join().activity().unreadyReason() + machine.host.status())
                        .toList();
                model.require(false, Promise.AVAILABILITY, goal, "takes too long", status);
            }
            run(STEP);
        }
    }

    void awaitPlacement() {
        await("placement", () -> client.placement().join().isSettled());
    }

    /** Runs blocking code in the operator's process. */
    <T> T operate(Callable<T> code) {
        return runIn(operator, code);
    }

    private <T> T runIn(SimProcess process, Callable<T> code) {
        CompletableFuture<T> result = new CompletableFuture<>();
        process.start(() -> {
            try {
                result.complete(code.call());
            } catch (Exception e) {
                result.completeExceptionally(e);
            }
        });
        model.require(processes.runUntilDone(result, LIMIT), Promise.AVAILABILITY, "an operation takes too long");
        model.throwViolation();
        return result.join();
    }

    @SuppressWarnings("unchecked") // The proxy implements the interfaces of a shard.
    private GroupType<ShardRequest, ShardResponse, ?> groupType(Machine machine) {
        Release release = machine.release;
        Handlers handlers = new Handlers(model, release, machine.mustBeRefused);
        if (!machine.isLegacy) {
            return ShardGroupTypeFactory.of(release.type, group -> (ShardStateMachine)
                    intercept(new InMemoryShard(release.type, group), handlers, ShardStateMachine.class));
        }
        GroupType<ShardRequest, ShardResponse, StateMachine<ShardRequest, ShardResponse>> type = GroupType.of(
                Release.TYPE,
                group -> (StateMachine<ShardRequest, ShardResponse>) intercept(
                        legacyShard(release, group), handlers, DecidingStateMachine.class, QueryableStateMachine.class),
                ShardRequest.CODEC,
                ShardResponse.CODEC);
        SchemaVersion version = EntitySchema.of(release.type).version();
        List<VersionedCodec> codecs = new ArrayList<>(List.of(version.state, version.requests));
        List.of(release.version.command, "Read")
                .forEach(name -> codecs.add(version.classNamed(name).result()));
        version.tables.values().forEach(table -> codecs.addAll(List.of(table.keys(), table.rows())));
        for (VersionedCodec codec : codecs) {
            type = type.namedCodec(codec.plain.role(), codec.plain.codec());
        }
        return type.maxEntryBytes(Batch.MAX_BYTES);
    }

    /** Returns a shard that sees its own schemas as recorded, so that it never writes schemas. */
    private static InMemoryShard legacyShard(Release release, String group) {
        RowSource schemas = ShardAccess.rowsOf(ShardAccess.withSchemas(new InMemoryShard(release.type, group)));
        InMemoryShard shard = new InMemoryShard(release.type, group, rows -> new RowStore() {
            @Override
            public byte[] get(byte[] key) {
                return (key[0] == RowKeys.schemaHistory()[0] ? schemas : rows).get(key);
            }

            @Override
            public void scan(byte[] from, byte[] end, boolean descending, BiPredicate<byte[], byte[]> visitor) {
                rows.scan(from, end, descending, visitor);
            }

            @Override
            public void write(List<Batch.Write> writes) {
                rows.write(writes);
            }
        });
        shard.state().schemas.load(schemas);
        return shard;
    }

    /** Returns a proxy that selects the host's handlers, passes {@link #level}, and removes the tags of a legacy shard. */
    private Object intercept(InMemoryShard shard, Handlers handlers, Class<?>... interfaces) {
        boolean isLegacy = !List.of(interfaces).contains(ShardStateMachine.class);
        return proxy(
                (self, method, arguments) -> {
                    Handlers.CURRENT.set(handlers);
                    if (method.getName().equals("startProblem")) {
                        arguments[0] = level;
                    }
                    Object result = invoke(shard, method, arguments);
                    return isLegacy && method.getName().equals("decide")
                            ? ((Optional<?>) result).map(batch -> UntaggedValues.of((Batch) batch))
                            : result;
                },
                interfaces);
    }

    private static Object proxy(InvocationHandler handler, Class<?>... interfaces) {
        return Proxy.newProxyInstance(SchemaCluster.class.getClassLoader(), interfaces, handler);
    }

    private static Object invoke(Object target, Method method, Object[] arguments) throws Throwable {
        try {
            return method.invoke(target, arguments);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }

    void close() {
        processes.close();
        Handlers.CURRENT.remove();
    }
}
