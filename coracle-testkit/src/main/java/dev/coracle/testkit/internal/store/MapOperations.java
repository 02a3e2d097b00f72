package dev.coracle.testkit.internal.store;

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

    private final UserContext context;
    private final History<MapModel.Input, String> history = new History<>();
    private int values;

    MapOperations(UserContext context) {
        this.context = context;
    }

    History<MapModel.Input, String> history() {
        return history;
    }

    List<User.Operation> all() {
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
                (user, random) -> readCounter(user));
    }

    static StoreMap<String> mapOf(User user, String name) {
        return user.local("Store.map/2", user.store.map(name, Codec.utf8()));
    }

    private void useKey(User user, SplittableRandom random) throws InterruptedException {
        StoreMap<String> map = mapOf(user, user.generation.name);
        String key = user.generation.name + "-" + random.nextInt(KEYS);
        String value = "<" + ++values + ">";
        switch (random.nextInt(7)) {
            case 0 ->
                record(user, "StoreMap.put/2", new MapModel.Input(MapModel.Kind.PUT, key, "", value), () -> {
                    map.put(key, value);
                    return "";
                });
            case 1 ->
                record(
                        user,
                        "StoreMap.putIfAbsent/2",
                        new MapModel.Input(MapModel.Kind.REPLACE, key, "", value),
                        () -> String.valueOf(map.putIfAbsent(key, value)));
            case 2 -> {
                String expected = Journal.content(user.journal.keys(), user.generation.mapSpan())
                        .getOrDefault(key, "other");
                record(
                        user,
                        "StoreMap.replace/3",
                        new MapModel.Input(MapModel.Kind.REPLACE, key, expected, value),
                        () -> String.valueOf(map.replace(key, expected, value)));
            }
            case 3 ->
                record(
                        user,
                        "StoreMap.compute/2",
                        new MapModel.Input(MapModel.Kind.APPEND, key, "", value),
                        () -> map.compute(key, old -> Optional.of(old.orElse("") + value))
                                .orElseThrow());
            case 4 ->
                record(
                        user,
                        "StoreMap.remove/1",
                        new MapModel.Input(MapModel.Kind.REMOVE, key, "", ""),
                        () -> String.valueOf(map.remove(key)));
            default ->
                record(
                        user,
                        "StoreMap.get/1",
                        new MapModel.Input(MapModel.Kind.GET, key, "", ""),
                        () -> map.get(key).orElse(""));
        }
    }

    /**
     * Reads the map's size or whole content, and checks the result. The linearizability checker cannot check reads of
     * several keys. Instead, the result must match a revision that the store had at some time during the read.
     */
    private void readWhole(User user, SplittableRandom random) throws InterruptedException {
        StoreMap<String> map = mapOf(user, user.generation.name);
        Span span = user.generation.mapSpan();
        int from = user.journal.newest();
        boolean counts = random.nextBoolean();
        Object seen =
                counts ? user.request("StoreMap.size/0", map::size) : user.request("StoreMap.toMap/0", map::toMap);
        Predicate<Keyspace> fits = keys ->
                seen.equals(counts ? (Object) (long) keys.ascending(span).size() : Journal.content(keys, span));
        if (user.journal.where(from, fits).findAny().isEmpty()) {
            context.violated(
                    Invariant.LINEARIZABILITY,
                    user + " has read " + seen + ", which the map did not have during the call");
        }
    }

    private void add(User user, SplittableRandom random) throws InterruptedException {
        long delta = 1L + random.nextInt(1_000_000);
        record(
                user.generation.counterHistory,
                user,
                "Counter.add/1",
                Counter.add(delta),
                () -> user.local("Store.counter/1", user.store.counter(user.generation.name))
                        .add(delta));
    }

    void readCounter(User user) throws InterruptedException {
        record(
                user.generation.counterHistory,
                user,
                "Counter.get/0",
                Counter.read(),
                user.store.counter(user.generation.name)::get);
    }

    private void record(User user, String name, MapModel.Input input, User.Call<String> call)
            throws InterruptedException {
        record(history, user, name, input, call);
    }

    private <I, O> void record(History<I, O> into, User user, String name, I input, User.Call<O> call)
            throws InterruptedException {
        int operation = into.invoke(user.toString(), input, context.nowNanos());
        try {
            O output = user.request(name, RETRYING.contains(name) ? 3 : 1, call);
            if (!user.generation.isOver) {
                into.ok(operation, output, context.nowNanos());
            }
        } catch (RaftException | StoreException e) {
            if (e instanceof RaftException failure && failure.certainty() == RaftException.Certainty.UNKNOWN) {
                into.unknown(operation, context.nowNanos());
            } else {
                into.failed(operation, context.nowNanos());
            }
            throw e;
        }
    }
}
