package dev.coracle.scenarios.store;

import dev.coracle.Codec;
import dev.coracle.RaftException;
import dev.coracle.store.Span;
import dev.coracle.store.StoreException;
import dev.coracle.store.StoreMap;
import dev.coracle.store.internal.model.Keyspace;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.history.Counter;
import dev.coracle.testkit.history.History;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * Performs random client operations on a map and a counter in the store, and records the operations in histories for
 * the linearizability checker.
 */
final class MapOperations {
    private static final int KEYS = 3;

    /**
     * The {@code StoreMap} methods that may take up to three request timeouts. These methods retry for up to one
     * timeout. The last attempt's read and write may then each take another timeout.
     */
    private static final Set<String> RETRYING = Set.of("StoreMap.replace/3", "StoreMap.compute/2");

    private final SimulatedClientContext context;
    private final History<MapModel.Input, String> history = new History<>();
    private int values;

    MapOperations(SimulatedClientContext context) {
        this.context = context;
    }

    History<MapModel.Input, String> history() {
        return history;
    }

    List<SimulatedClientThread.Operation> all() {
        return List.of(
                this::useKey,
                this::useKey,
                this::useKey,
                this::useKey,
                this::useKey,
                this::readWhole,
                this::add,
                this::add,
                this::add,
                (user, random) -> readCounter(user, random.nextBoolean()));
    }

    static StoreMap<String> mapOf(SimulatedClientThread user, String name) {
        return user.local("Store.map/2", user.store.map(name, Codec.utf8()));
    }

    private void useKey(SimulatedClientThread user, SplittableRandom random) throws InterruptedException {
        StoreMap<String> map = mapOf(user, user.generation.name);
        String key = user.generation.name + "-" + random.nextInt(KEYS);
        String value = "<" + ++values + ">";
        boolean async = random.nextBoolean();
        switch (random.nextInt(7)) {
            case 0 ->
                record(user, "StoreMap.put/2", async, new MapModel.Input(MapModel.Kind.PUT, key, "", value), () -> {
                    if (async) {
                        user.resultOf(map.putAsync(key, value));
                    } else {
                        map.put(key, value);
                    }
                    return "";
                });
            case 1 ->
                record(
                        user,
                        "StoreMap.putIfAbsent/2",
                        async,
                        new MapModel.Input(MapModel.Kind.REPLACE, key, "", value),
                        () -> Boolean.toString(
                                async ? user.resultOf(map.putIfAbsentAsync(key, value)) : map.putIfAbsent(key, value)));
            case 2 -> {
                String expected = StoreRevisionLog.content(user.journal.keys(), user.generation.mapSpan())
                        .getOrDefault(key, "other");
                record(
                        user,
                        "StoreMap.replace/3",
                        async,
                        new MapModel.Input(MapModel.Kind.REPLACE, key, expected, value),
                        () -> Boolean.toString(
                                async
                                        ? user.resultOf(map.replaceAsync(key, expected, value))
                                        : map.replace(key, expected, value)));
            }
            case 3 -> {
                UnaryOperator<Optional<String>> append = old -> Optional.of(old.orElse("") + value);
                record(
                        user,
                        "StoreMap.compute/2",
                        async,
                        new MapModel.Input(MapModel.Kind.APPEND, key, "", value),
                        () -> (async ? user.resultOf(map.computeAsync(key, append)) : map.compute(key, append))
                                .orElseThrow());
            }
            case 4 ->
                record(
                        user,
                        "StoreMap.remove/1",
                        async,
                        new MapModel.Input(MapModel.Kind.REMOVE, key, "", ""),
                        () -> Boolean.toString(async ? user.resultOf(map.removeAsync(key)) : map.remove(key)));
            default ->
                record(
                        user,
                        "StoreMap.get/1",
                        async,
                        new MapModel.Input(MapModel.Kind.GET, key, "", ""),
                        () -> (async ? user.resultOf(map.getAsync(key)) : map.get(key)).orElse(""));
        }
    }

    /**
     * Reads the map's size or whole content, and checks the result. The linearizability checker cannot check reads of
     * several keys. Instead, the result must match a revision that the store had at some time during the read.
     */
    private void readWhole(SimulatedClientThread user, SplittableRandom random) throws InterruptedException {
        StoreMap<String> map = mapOf(user, user.generation.name);
        Span span = user.generation.mapSpan();
        int from = user.journal.newest();
        boolean counts = random.nextBoolean();
        Object seen;
        if (random.nextBoolean()) {
            seen = counts ? user.request("StoreMap.size/0", map::size) : user.request("StoreMap.toMap/0", map::toMap);
        } else {
            seen = counts
                    ? user.join("StoreMap.sizeAsync/0", map.sizeAsync())
                    : user.join("StoreMap.toMapAsync/0", map.toMapAsync());
        }
        Predicate<Keyspace> fits = keys -> seen.equals(
                counts ? (Object) (long) keys.ascending(span).size() : StoreRevisionLog.content(keys, span));
        if (user.journal.where(from, fits).findAny().isEmpty()) {
            context.violated(
                    Invariant.LINEARIZABILITY,
                    user + " has read " + seen + ", which the map did not have during the call");
        }
    }

    private void add(SimulatedClientThread user, SplittableRandom random) throws InterruptedException {
        long delta = 1L + random.nextInt(1_000_000);
        boolean async = random.nextBoolean();
        var counter = user.local("Store.counter/1", user.store.counter(user.generation.name));
        record(
                user.generation.counterHistory,
                user,
                "Counter.add/1",
                async,
                Counter.add(delta),
                () -> async ? user.resultOf(counter.addAsync(delta)) : counter.add(delta));
    }

    void readCounter(SimulatedClientThread user, boolean async) throws InterruptedException {
        var counter = user.store.counter(user.generation.name);
        record(
                user.generation.counterHistory,
                user,
                "Counter.get/0",
                async,
                Counter.read(),
                () -> async ? user.resultOf(counter.getAsync()) : counter.get());
    }

    private void record(
            SimulatedClientThread user,
            String name,
            boolean async,
            MapModel.Input input,
            SimulatedClientThread.Call<String> call)
            throws InterruptedException {
        record(history, user, name, async, input, call);
    }

    /**
     * Makes a call, and records its invocation and outcome in a history for the linearizability check.
     *
     * @param name the name of the blocking method; if {@code async} is true, the call uses the variant that returns a
     *     future
     */
    private <I, O> void record(
            History<I, O> into,
            SimulatedClientThread user,
            String name,
            boolean async,
            I input,
            SimulatedClientThread.Call<O> call)
            throws InterruptedException {
        int operation = into.invoke(user.toString(), input, context.nowNanos());
        try {
            O output = user.request(async ? name.replace("/", "Async/") : name, RETRYING.contains(name) ? 3 : 1, call);
            if (!user.generation.isOver) {
                into.ok(operation, output, context.nowNanos());
            }
        } catch (RaftException | StoreException e) {
            if (e instanceof RaftException failure && failure.certainty().mayHaveTakenEffect()) {
                into.unknown(operation, context.nowNanos());
            } else {
                into.failed(operation, context.nowNanos());
            }
            throw e;
        }
    }
}
