package dev.coracle.scenarios;

import dev.coracle.Codec;
import dev.coracle.Consistency;
import dev.coracle.GroupType;
import dev.coracle.HostClient;
import dev.coracle.QueryableStateMachine;
import dev.coracle.Raft;
import dev.coracle.RaftClient;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.scenarios.ConsistencySimulation.BrokenPromise;
import dev.coracle.scenarios.ConsistencySimulation.Promise;
import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.Span;
import dev.coracle.store.Store;
import dev.coracle.store.StoreMap;
import dev.coracle.store.internal.access.StoreAccess;
import dev.coracle.store.internal.member.HostedStoreService;
import dev.coracle.store.internal.wire.Wire;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.cluster.MultiGroupCluster;
import dev.coracle.testkit.internal.cluster.RaftGroupTracker;
import dev.coracle.testkit.internal.cluster.SimulatedDeployment;
import dev.coracle.testkit.internal.cluster.SingleGroupCluster;
import dev.coracle.testkit.internal.cluster.StoreCluster;
import dev.coracle.testkit.internal.world.SimProcess;
import dev.coracle.testkit.internal.world.SimulatedMachine;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Simulated members or hosts that count writes, either in a state machine with slow reads or as the size of a store's map. */
final class CountingCluster implements AutoCloseable {
    static final int FOUNDERS = 3;

    private static final String GROUP = "counter";
    private static final Duration TIMEOUT = SimulationTimeouts.REQUEST_TIMEOUT;

    /** A restarted member knows that all but this many of the commands that it had applied are committed. */
    private static final int UNRECORDED_COMMITS = 20;

    /** The requests of one process. Each of them must end by its deadline. */
    interface Access {
        CompletableFuture<?> add();

        CompletableFuture<Long> read(Consistency consistency, boolean mayBeSlow);

        /** Sends requests that write nothing, but must be linearizable even through a stale view. */
        default List<CompletableFuture<?>> updateInStaleView() {
            return List.of();
        }
    }

    final SimulationEnvironment processes;
    final RaftGroupTracker<?, ?> group;

    private final SimulatedDeployment<?, ?> deployment;
    private final SplittableRandom random;
    private final Function<SimProcess, Access> connector;
    private final IntFunction<Access> opener;
    private final Map<Raft<?, ?, ?>, Access> local = new HashMap<>();
    private final List<String> trace = new ArrayList<>();

    /** For each host, the count that its member has applied, and the least count that the member may serve. */
    private final long[] applied = new long[FOUNDERS + 1];

    private final long[] least = new long[FOUNDERS + 1];

    private final Set<Long> slowQueries = new HashSet<>();
    private final Set<Long> staleQueries = new HashSet<>();
    private final Set<Long> startedQueries = new HashSet<>();
    private long lastRequest;
    private @Nullable BrokenPromise broken;

    @SuppressWarnings("unchecked") // Each host declares the group with the same command and result types.
    CountingCluster(long seed, boolean onHosts, boolean isStore, SplittableRandom random) {
        this.random = random;
        processes = new SimulationEnvironment(seed);
        processes.setDiary(trace::add);
        Function<SimProcess, Access> toStore = process ->
                ofStore(process, stores(process).connect(client -> client.addresses(processes.addresses())), -1);
        if (onHosts) {
            var hosts = new MultiGroupCluster(processes, (host, builder) -> builder.segmentBytes(65_536));
            deployment = hosts;
            if (isStore) {
                group = hosts.newGroup(Store.GROUP, Wire.REQUESTS, Wire.REPLIES);
                hosts.declare(Store.GROUP, 0, host -> HostedStoreService.TYPE);
                connector = toStore;
                opener = host -> ofStore(
                        processes.process(host), stores(processes.process(host)).on(hosts.host(host)), -1);
            } else {
                group = hosts.newGroup(GROUP, Codec.int64(), Codec.int64());
                hosts.declare(GROUP, 0, this::typeOn);
                connector = process -> ofClient(
                        process,
                        FrameworkAccess.get()
                                .open(HostClient.builder().addresses(processes.addresses()), process.world())
                                .client(GROUP, typeOn(process.host())));
                opener = host ->
                        ofClient(processes.process(host), hosts.host(host).client(GROUP, (GroupType<Long, Long, ?>)
                                hosts.process(host).type(GROUP)));
            }
        } else if (isStore) {
            var stores = new StoreCluster(processes, Duration.ofSeconds(10), builder -> builder.segmentBytes(65_536));
            deployment = stores.cluster();
            group = deployment;
            connector = toStore;
            opener = host ->
                    ofStore(processes.process(host), stores.openBeside(host, Duration.ofSeconds(10), TIMEOUT), host);
        } else {
            var members = new SingleGroupCluster<Long, Long>(
                    processes, Codec.int64(), Codec.int64(), SlowCounter::new, builder -> builder.segmentBytes(65_536));
            deployment = members;
            group = members;
            connector = process -> ofClient(
                    process,
                    FrameworkAccess.get()
                            .open(
                                    RaftClient.builder(Codec.int64(), Codec.int64())
                                            .addresses(processes.addresses()),
                                    process.world()));
            opener = host -> ofMember(processes.process(host), members.member(host));
        }
        IntStream.range(0, FOUNDERS)
                .forEach(host -> processes.host(processes.addHost()).setFaultyGroup(group.name()));
        IntStream.range(0, FOUNDERS).forEach(host -> deployment.startFirst(host, FOUNDERS));
    }

    private GroupType<Long, Long, SlowCounter> typeOn(SimulatedMachine host) {
        return GroupType.of(GROUP, name -> new SlowCounter(host), Codec.int64(), Codec.int64());
    }

    private static Store.Builder stores(SimProcess process) {
        return StoreAccess.inWorld(Store.builder().requestTimeout(TIMEOUT), process.world());
    }

    /** Opens a client in a new process. */
    Access connect() {
        return connector.apply(processes.bootClient());
    }

    /** Returns the access of the process on a host, or null if its member is not running. */
    @Nullable
    Access accessOn(int host) {
        Raft<?, ?, ?> member = group.member(host);
        return member == null || deployment.isStarting(host) || member.stopped().isDone()
                ? null
                : local.computeIfAbsent(member, absent -> opener.apply(host));
    }

    void stop(int host) {
        if (random.nextInt(3) == 0) {
            deployment.close(host);
            processes.runUntil(() -> !processes.isUp(host), SimulationTimeouts.RECOVERY_LIMIT);
        } else {
            processes.kill(host);
        }
    }

    void restartSlowly(int host) {
        least[host] = Math.max(least[host], applied[host] - UNRECORDED_COMMITS);
        slowDown(host);
        deployment.startFirst(host, FOUNDERS);
    }

    /** Adds a slow member, which must serve no state without the {@code acknowledged} writes. */
    void join(long acknowledged) {
        int host = processes.addHost();
        processes.host(host).setFaultyGroup(group.name());
        least[host] = acknowledged;
        slowDown(host);
        deployment.startJoining(host, List.of(0, 1, 2), 0);
    }

    void letJoinerLeave() {
        if (deployment.member(FOUNDERS) != null) {
            var unused = deployment.leave(FOUNDERS);
        }
    }

    private void slowDown(int host) {
        processes.host(host).setCommandTime(Duration.ofMillis(3).toNanos());
    }

    private <T> CompletableFuture<T> call(SimProcess process, Supplier<CompletableFuture<T>> request) {
        // A write to the store may first have to open a session.
        return deployment.calls().make(process, "a request", TIMEOUT.multipliedBy(2), request);
    }

    private Access ofClient(SimProcess process, RaftClient<Long, Long> client) {
        return ofCounter(
                process,
                () -> client.propose(1L, TIMEOUT),
                (consistency, query) -> random.nextBoolean()
                        ? client.withConsistency(consistency).query(query, TIMEOUT)
                        : client.withConsistency(consistency).poll(query, TIMEOUT));
    }

    private Access ofMember(SimProcess process, Raft<Long, Long, ?> member) {
        return ofCounter(
                process,
                () -> member.propose(1L, TIMEOUT),
                (consistency, query) -> member.readAsync(
                        consistency, machine -> ((SlowCounter) machine).queryAsync(query, TIMEOUT), TIMEOUT));
    }

    private Access ofCounter(
            SimProcess process,
            Supplier<CompletableFuture<Long>> add,
            BiFunction<Consistency, Long, CompletableFuture<Long>> read) {
        return new Access() {
            @Override
            public CompletableFuture<?> add() {
                return call(process, add);
            }

            @Override
            public CompletableFuture<Long> read(Consistency consistency, boolean mayBeSlow) {
                long query = ++lastRequest;
                if (consistency == Consistency.STALE) {
                    staleQueries.add(query);
                }
                if (mayBeSlow && random.nextBoolean()) {
                    slowQueries.add(query);
                }
                return call(process, () -> read.apply(consistency, query));
            }
        };
    }

    /** Adapts a store. {@code servedBy} is the host whose member serves all its stale reads, or -1. */
    private Access ofStore(SimProcess process, Store store, int servedBy) {
        StoreMap<Long> map = store.map("writes", Codec.int64());
        Op.Get all = Op.get(Span.all());
        return new Access() {
            @Override
            public CompletableFuture<?> add() {
                return call(process, () -> map.putAsync("write " + ++lastRequest, 1L));
            }

            @Override
            public CompletableFuture<Long> read(Consistency consistency, boolean mayBeSlow) {
                CompletableFuture<Long> count = call(process, () -> switch (random.nextInt(3)) {
                    case 0 -> map.withConsistency(consistency).sizeAsync();
                    case 1 -> map.withConsistency(consistency).toMapAsync().thenApply(copy -> (long) copy.size());
                    default ->
                        store.keys().withConsistency(consistency).get(all).thenApply(Result.Get::count);
                });
                if (servedBy >= 0) {
                    var unused = count.thenAccept(value -> checkSettled(servedBy, value));
                }
                return count;
            }

            @Override
            public List<CompletableFuture<?>> updateInStaleView() {
                return List.of(
                        call(
                                process,
                                () -> map.withConsistency(Consistency.STALE).replaceAsync("absent", 1L, 2L)),
                        call(
                                process,
                                () -> store.keys()
                                        .withConsistency(Consistency.STALE)
                                        .txn(Op.all(all))));
            }
        };
    }

    private void checkSettled(int host, long count) {
        if (count < least[host]) {
            report(Promise.ONLY_SETTLED_MEMBERS_SERVE, "host " + host + " served " + count + " of " + least[host]);
        }
    }

    /** Records a broken promise. Throwing it inside a simulated process would only fail a request. */
    void report(Promise promise, String details) {
        if (broken == null) {
            broken = new BrokenPromise(promise, details + " " + this);
        }
    }

    void throwReported() {
        if (broken != null) {
            throw broken;
        }
    }

    @Override
    public void close() {
        deployment.close();
    }

    @Override
    public String toString() {
        return "at " + processes.time() + deployment + "\n" + String.join("\n", trace);
    }

    /** Counts its commands. A query is its own ID. A slow query finishes later, or sometimes never. */
    private final class SlowCounter implements QueryableStateMachine<Long, Long> {
        private final SimulatedMachine host;
        private long count;

        SlowCounter(SimulatedMachine host) {
            this.host = host;
        }

        @Override
        public Long apply(Long increment) {
            count += increment;
            applied[processes.numberOf(host)] = count;
            return count;
        }

        @Override
        public Long query(Long id) {
            checkSettled(processes.numberOf(host), count);
            if (!startedQueries.add(id) && staleQueries.contains(id)) {
                report(Promise.STALE_QUERIES_START_ONCE, "query " + id);
            }
            return count;
        }

        @Override
        public CompletionStage<Long> queryAsync(Long id, Duration timeLeft) {
            long captured = query(id);
            CompletableFuture<Long> result = new CompletableFuture<>();
            if (!slowQueries.contains(id)) {
                result.complete(captured);
            } else if (random.nextInt(10) > 0) {
                host.process().after(random.nextLong(TIMEOUT.toNanos() / 2), () -> result.complete(captured));
            }
            return result;
        }

        @Override
        public PinnedState snapshot() {
            byte[] bytes = Codec.int64().encode(count);
            return out -> out.write(bytes);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            count = Codec.int64().decode(in.readAllBytes());
        }
    }
}
