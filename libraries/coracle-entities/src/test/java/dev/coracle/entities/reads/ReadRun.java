package dev.coracle.entities.reads;

import dev.coracle.Consistency;
import dev.coracle.GroupRestore;
import dev.coracle.RaftException;
import dev.coracle.entities.Entities;
import dev.coracle.entities.EntityAdmin;
import dev.coracle.entities.EntityRef;
import dev.coracle.entities.EntityTransfer;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.reads.Orders.Customer;
import dev.coracle.entities.reads.Orders.Data;
import dev.coracle.entities.reads.Orders.Status;
import dev.coracle.entities.reads.Orders.Stored;
import dev.coracle.testkit.internal.base.LogOutputSuppressor;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/** One seed of the simulation of searches, waits and stale reads, which are compared with a map of the orders. */
public final class ReadRun {
    enum Promise {
        /** A search equals the filtered model. */
        SEARCH,
        /** A wait ends with a lasting change, and never with a state from before the wait. */
        WAIT,
        /** A stale read needs no majority, and returns a committed state. Other reads are never stale. */
        STALE
    }

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private final Random random;
    private final OrderCluster cluster;
    private final int keys;
    private final NavigableMap<String, Data> model = new TreeMap<>();
    private final Set<Data> committed = new HashSet<>();
    private int release = 1;
    private long stamp;
    private EntityType<Stored> type;
    private Entities<Stored> orders;

    private ReadRun(long seed) {
        random = new Random(new SplittableRandom(seed).nextLong());
        // With many keys, scans and index builds take several steps.
        keys = random.nextInt(4) == 0 ? 700 : 20;
        type = withRandomIndexes();
        cluster = new OrderCluster(seed, 3 + random.nextInt(2), 1 + random.nextInt(2), type);
    }

    /** Runs a seed, and returns the violation, or the empty string. */
    public static String failureOf(long seed) {
        return LogOutputSuppressor.during(() -> {
            ReadRun run = new ReadRun(seed);
            try {
                run.run();
                return "";
            } catch (AssertionError violation) {
                return violation.getMessage();
            } catch (CompletionException e) {
                if (e.getCause() instanceof AssertionError violation) {
                    return violation.getMessage();
                }
                throw e;
            } finally {
                run.cluster.close();
            }
        });
    }

    private void run() {
        connect();
        Map<String, Data> all = new TreeMap<>();
        IntStream.range(0, keys).forEach(number -> all.put("k" + number, newData()));
        write(all, () -> {});
        for (int step = 0; step < 5; step++) {
            switch (random.nextInt(8)) {
                case 0 -> waitDuring(this::move);
                case 1 -> waitDuring(this::isolateLeader);
                case 2 -> waitDuring(this::exportAndImport);
                case 3 -> backUpAndRestore();
                case 4 ->
                    waitDuring(() -> cluster.operate(() -> EntityAdmin.of(cluster.client, Orders.NAME)
                            .migrate(progress -> {})
                            .join()));
                default -> deploy();
            }
            search();
            writeDuring(() -> {});
            search();
            if (random.nextInt(3) == 0) {
                searchConcurrently();
            }
        }
    }

    private void connect() {
        orders = cluster.operate(() -> Entities.of(cluster.client, type)).withTimeout(PATIENCE);
    }

    private EntityType<Stored> withRandomIndexes() {
        EntityType<Stored> next = Orders.type(release);
        for (String field : List.of("status", "customer.id", "amount")) {
            next = random.nextInt(3) == 0 ? next : next.index(field);
        }
        return next;
    }

    private String anyKey() {
        return "k" + random.nextInt(keys);
    }

    private Data newData() {
        return new Data(
                Status.values()[random.nextInt(3)],
                random.nextInt(4) == 0 ? Optional.empty() : Optional.of(new Customer("c" + random.nextInt(keys / 5))),
                random.nextInt(4),
                ++stamp);
    }

    private void writeDuring(Runnable operation) {
        Map<String, Data> changes = new TreeMap<>();
        IntStream.range(0, 8).forEach(i -> changes.put(anyKey(), random.nextInt(4) == 0 ? null : newData()));
        write(changes, operation);
    }

    private void write(Map<String, Data> changes, Runnable meanwhile) {
        Map<String, CompletableFuture<?>> calls = new TreeMap<>();
        changes.forEach((key, data) -> calls.put(key, orders.of(key).call(Orders.put(release, data))));
        meanwhile.run();
        changes.forEach((key, data) -> {
            if (!cluster.succeeds(calls.get(key))) {
                cluster.await("a write", () -> cluster.succeeds(orders.of(key).call(Orders.put(release, data))));
            }
            model.compute(key, (same, before) -> data);
            committed.add(data);
        });
    }

    private void search() {
        startSearches().forEach(cluster::join);
    }

    /** Fills the shards' queues of scans, and changes or pauses a leader meanwhile. Only a refusal may fail a search. */
    private void searchConcurrently() {
        var searches = IntStream.range(0, keys > 100 ? 30 : 300)
                .mapToObj(i -> startSearches())
                .flatMap(List::stream)
                .toList();
        cluster.join(CompletableFuture.anyOf(searches.toArray(CompletableFuture[]::new))
                .handle((done, failure) -> true));
        switch (random.nextInt(3)) {
            case 0 -> cluster.succeeds(cluster.client.transferLeadership(anyShard(), anyHostId()));
            case 1 -> cluster.processes.pause(cluster.leaderOf(anyKey()), Duration.ofSeconds(5));
            default -> {}
        }
        for (CompletableFuture<?> search : searches) {
            Throwable failure = cluster.join(search.handle((done, thrown) -> thrown));
            if (failure != null && RaftException.of(failure).kind() != RaftException.Kind.OVERLOADED) {
                cluster.join(search);
            }
        }
        cluster.processes.run(Duration.ofSeconds(6));
        cluster.awaitHealthy();
    }

    /** Starts a search by each field. A future fails with an {@code AssertionError} if its page is wrong. */
    private List<CompletableFuture<?>> startSearches() {
        Data like = newData();
        return List.of(
                compare("status", like.status(), data -> data.status() == like.status()),
                compare(
                        "customer.id",
                        like.customer().map(Customer::id),
                        data -> data.customer().equals(like.customer())),
                compare("amount", like.euros() * (release == 3 ? 100 : 1), data -> data.euros() == like.euros()));
    }

    private CompletableFuture<?> compare(String field, Object value, Predicate<Data> filter) {
        String after = random.nextBoolean() ? "" : anyKey();
        int limit = 1 + random.nextInt(keys / 2);
        var expected = model.tailMap(after, false).entrySet().stream()
                .filter(entry -> filter.test(entry.getValue()))
                .toList();
        return orders.withConsistency(Consistency.values()[random.nextInt(3)])
                .where(field, value)
                .list(after, limit)
                .thenAccept(page -> {
                    var found = page.entries().stream()
                            .map(entry -> Map.entry(entry.key(), entry.value().data()))
                            .toList();
                    require(
                            found.equals(expected.stream().limit(limit).toList())
                                    && page.hasMore() == (expected.size() > limit),
                            Promise.SEARCH,
                            field + " = " + value + " finds " + page.keys());
                });
    }

    /** Starts a wait before an operation, and makes its condition true afterwards. */
    private void waitDuring(Runnable operation) {
        String key = anyKey();
        Data wanted = newData();
        CompletableFuture<Stored> wait =
                orders.of(key).await(order -> order.data().equals(wanted), Duration.ofHours(1));
        cluster.processes.run(Duration.ofMillis(random.nextInt(100)));
        operation.run();
        if (random.nextBoolean()) {
            cluster.succeeds(cluster.client.transferLeadership(anyShard(), anyHostId()));
        }
        write(Map.of(key, wanted), () -> {});
        if (random.nextBoolean()) {
            require(
                    cluster.join(orders.of(key).await(order -> true, PATIENCE))
                            .data()
                            .equals(wanted),
                    Promise.WAIT,
                    "a wait returns an outdated state");
        }
        require(
                cluster.processes.runUntilDone(wait, PATIENCE)
                        && wait.join().data().equals(wanted),
                Promise.WAIT,
                "a wait misses " + wanted);
    }

    /** Upgrades, rolls back, or changes only the indexes. Hosts of both releases lead in turn. */
    private void deploy() {
        EntityType<Stored> previous = type;
        release = release == 3 ? 3 : 1 + random.nextInt(release + 1);
        type = withRandomIndexes();
        connect();
        waitDuring(() -> IntStream.range(0, cluster.hosts.length).forEach(host -> {
            writeDuring(() -> cluster.restart(host, type, random.nextInt(4) == 0));
            cluster.succeeds(cluster.client.transferLeadership(anyShard(), anyHostId()));
            writeDuring(() -> {});
            search();
            searchLocally(host, type, true);
            if (host + 1 < cluster.hosts.length) {
                searchLocally(host + 1, previous, release < 3);
            }
        }));
    }

    /** Searches a host's own replicas. A release from before the conversion may refuse the converted states. */
    private void searchLocally(int host, EntityType<Stored> hostType, boolean mustSucceed) {
        var page = Entities.of(cluster.hosts[host], hostType)
                .withConsistency(Consistency.STALE)
                .withTimeout(mustSucceed ? PATIENCE : Duration.ofMillis(100))
                .where("status", Status.COOKING)
                .list("", 20);
        if (mustSucceed || cluster.succeeds(page)) {
            for (Stored order : cluster.join(page).values()) {
                require(committed.contains(order.data()), Promise.STALE, "a stale search returns " + order);
            }
        }
    }

    private void move() {
        for (int tries = 0; tries < 10; tries++) {
            cluster.succeeds(cluster.client.move(anyShard(), anyHostId(), anyHostId()));
        }
        writeDuring(cluster::awaitHealthy);
    }

    private void isolateLeader() {
        String key = anyKey();
        write(Map.of(key, newData()), () -> {});
        int leader = cluster.leaderOf(key);
        Entities<Stored> local = Entities.of(cluster.hosts[leader], type).withTimeout(Duration.ofMillis(300));
        EntityRef<Stored> leased = local.withConsistency(Consistency.LEASE).of(key);
        cluster.succeeds(leased.find());
        cluster.processes.isolate(leader);
        cluster.succeeds(local.of(key).call(Orders.put(release, newData())));
        var stale = local.withConsistency(Consistency.STALE).of(key).find();
        require(
                cluster.succeeds(stale)
                        && committed.contains(stale.join().orElseThrow().data()),
                Promise.STALE,
                "a stale read fails, or returns an uncommitted state");
        write(Map.of(key, newData()), () -> {});
        require(!cluster.succeeds(leased.find()), Promise.STALE, "a deposed leader serves a lease read");
        cluster.processes.mend();
        cluster.awaitHealthy();
    }

    private void exportAndImport() {
        EntityTransfer transfer = EntityTransfer.of(cluster.client);
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        cluster.operate(() -> transfer.exportTo(Orders.NAME, file, items -> {}));
        Map<String, Data> exported = new TreeMap<>(model);
        Map<String, Data> deletions = new TreeMap<>();
        model.keySet().forEach(key -> deletions.put(key, null));
        write(deletions, () -> {});
        search();
        cluster.operate(() ->
                transfer.importFrom(Orders.NAME, new ByteArrayInputStream(file.toByteArray()), true, items -> {}));
        model.putAll(exported);
    }

    private void backUpAndRestore() {
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        cluster.operate(() -> {
            cluster.client.backup(file);
            return true;
        });
        Map<String, Data> saved = new TreeMap<>(model);
        if (random.nextBoolean()) {
            deploy();
        }
        writeDuring(() -> {});
        waitDuring(() -> {
            restore(file.toByteArray());
            cluster.awaitHealthy();
            model.clear();
            model.putAll(saved);
        });
    }

    private void restore(byte[] backup) {
        Callable<?> restore = () -> cluster.client.restore(GroupRestore.ofHosts(new ByteArrayInputStream(backup))
                .replacing()
                .publishing());
        try {
            cluster.operate(restore);
        } catch (CompletionException e) {
            // The planner remembers for a few seconds that a host was down. The refused request probes it again.
            if (!e.getMessage().contains("may still run on the hosts")) {
                throw e;
            }
            cluster.processes.run(Duration.ofMillis(200));
            cluster.operate(restore);
        }
    }

    private String anyShard() {
        return Orders.NAME + "/" + random.nextInt(cluster.shards);
    }

    private long anyHostId() {
        return 1L + random.nextInt(cluster.hosts.length);
    }

    private static void require(boolean holds, Promise promise, String text) {
        if (!holds) {
            throw new AssertionError(promise + ": " + text);
        }
    }
}
