package dev.coracle.race.distance;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.Raft;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.ValueStateMachine;
import dev.coracle.ValueStateMachine.Next;
import dev.coracle.entities.Command;
import dev.coracle.entities.Entities;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityType;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.race.ConcurrentJobRunner;
import dev.coracle.race.FreePortFinder;
import dev.coracle.store.Store;
import dev.coracle.store.StoreMap;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;

/** Three hosts in this process, each behind a {@link DelayingProxy}. They run a sum, the store and an entity shard. */
final class DistantCluster implements AutoCloseable {
    private static final int HOSTS = 3;
    private static final int KEYS = 24;
    private static final String SUM = "sum";
    private static final String SHARD = "counters/0";
    private static final EntityType<Counter> COUNTERS = EntityType.of("counters", Counter.class, Operation.class);
    private static final GroupType<Long, Long, ValueStateMachine<Long, Long, Long>> SUM_TYPE = GroupType.of(
            SUM,
            group -> new ValueStateMachine<Long, Long, Long>(
                    0L, Codec.int64(), (sum, number) -> new Next<>(sum + number, sum)),
            Codec.int64(),
            Codec.int64());

    record Counter(long value) {}

    sealed interface Operation extends Command<Counter, Long> {}

    record Increment() implements Operation {
        @Override
        public Long run(Entity<Counter> counter) {
            long value = counter.exists() ? counter.state().value() + 1 : 1;
            counter.set(new Counter(value));
            return value;
        }
    }

    /** One host, with the objects through which an application sends its requests. */
    record Site(
            RaftHost host,
            Raft<Long, Long, ValueStateMachine<Long, Long, Long>> sum,
            StoreMap<Long> map,
            Entities<Counter> counters) {}

    /** A kind of request, where it is sent, and the round trips and syncs that it cannot avoid. */
    record Load(
            String name,
            String group,
            boolean atLeader,
            int roundTrips,
            int syncs,
            Function<Site, CompletableFuture<?>> request) {}

    static final List<Load> LOADS = List.of(
            new Load("write", SUM, true, 1, 1, site -> site.sum.propose(1L)),
            new Load("write", SUM, false, 2, 1, site -> site.sum.propose(1L)),
            new Load("`Raft.read`", SUM, true, 1, 0, site -> site.sum.read(ValueStateMachine::value)),
            new Load("`Raft.read`", SUM, false, 1, 0, site -> site.sum.read(ValueStateMachine::value)),
            new Load("a map's `get`", Store.GROUP, false, 1, 0, site -> site.map.getAsync(anyKey())),
            new Load(
                    "an entity's `find`",
                    SHARD,
                    false,
                    1,
                    0,
                    site -> site.counters.of(anyKey()).find()),
            new Load(
                    "entity command",
                    SHARD,
                    true,
                    1,
                    1,
                    site -> site.counters.of(anyKey()).call(new Increment())));

    private final List<DelayingProxy> proxies = new ArrayList<>();
    private final List<RaftHost> hosts = new CopyOnWriteArrayList<>();
    private final List<Site> sites = new ArrayList<>();

    private static String anyKey() {
        return "key" + ThreadLocalRandom.current().nextInt(KEYS);
    }

    /** Starts the hosts, and writes the keys that the loads read. */
    void start(Path directory, Duration roundTrip, Duration sync)
            throws IOException, InterruptedException, ExecutionException {
        List<Integer> ports = FreePortFinder.find(HOSTS);
        for (int port : ports) {
            proxies.add(new DelayingProxy(port, roundTrip.toNanos() / 2));
        }
        String[] addresses = proxies.stream().map(DelayingProxy::address).toArray(String[]::new);
        ConcurrentJobRunner.run(HOSTS, HOSTS, i -> {
            World real = World.real();
            RaftHostBuilder builder = COUNTERS.addTo(RaftHost.builder(), 1)
                    .group(SUM, SUM_TYPE)
                    .group(Store.GROUP, Store.TYPE)
                    .raftAddress("127.0.0.1:" + ports.get(i))
                    .advertiseAddress(addresses[i])
                    .founders(addresses)
                    .dataDirectory(directory.resolve("host-" + i));
            hosts.add(FrameworkAccess.get()
                    .start(
                            builder,
                            new World(
                                    real.clock(),
                                    SlowSyncDisk.wrap(real.disk(), sync.toNanos()),
                                    real.random(),
                                    real.threads(),
                                    real.networks())));
        });
        for (RaftHost host : hosts) {
            host.awaitLeaders(Duration.ofMinutes(1)).get();
            sites.add(new Site(
                    host,
                    host.replica(SUM, SUM_TYPE).orElseThrow(),
                    Store.builder().on(host).map("prices", Codec.int64()),
                    Entities.of(host, COUNTERS)));
        }
        for (int key = 0; key < KEYS; key++) {
            sites.get(0).map.put("key" + key, 1L);
            sites.get(0).counters.of("key" + key).call(new Increment()).get();
        }
    }

    /** Sends one request from a host that has the load's role, or from any host during an election. */
    CompletableFuture<?> send(Load load) {
        return load.request.apply(sites.stream()
                .filter(site -> site.host.replica(load.group).orElseThrow().isLeader() == load.atLeader)
                .findFirst()
                .orElse(sites.get(0)));
    }

    @Override
    public void close() throws IOException {
        hosts.forEach(RaftHost::close);
        for (DelayingProxy proxy : proxies) {
            proxy.close();
        }
    }
}
