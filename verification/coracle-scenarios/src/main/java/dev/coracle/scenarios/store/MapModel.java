package dev.coracle.scenarios.store;

import dev.coracle.store.StoreMap;
import dev.coracle.testkit.history.Model;

/**
 * Specifies the correct behavior of a {@link StoreMap} for the linearizability checker. Each key is checked separately,
 * so the model's state is the value of one key. The empty string means that the key is absent.
 */
public final class MapModel implements Model<String, MapModel.Input, String> {
    /**
     * The kinds of operations on a map. A call of {@code putIfAbsent} is recorded as a REPLACE that expects the key to
     * be absent. A call of {@code compute} is recorded as an APPEND, because the simulated clients call it only to
     * append text.
     */
    enum Kind {
        GET,
        PUT,
        REPLACE,
        APPEND,
        REMOVE
    }

    /** An operation on one key of the map. Only a REPLACE uses {@code expected}. */
    record Input(Kind kind, String key, String expected, String value) {}

    @Override
    public String initial() {
        return "";
    }

    @Override
    public Object partition(Input input) {
        return input.key;
    }

    @Override
    public Next<String, String> next(String state, Input input) {
        return switch (input.kind) {
            case GET -> new Next<>(state, state);
            case PUT -> new Next<>(input.value, "");
            case REPLACE -> state.equals(input.expected) ? new Next<>(input.value, "true") : new Next<>(state, "false");
            case APPEND -> new Next<>(state + input.value, state + input.value);
            case REMOVE -> new Next<>("", String.valueOf(!state.isEmpty()));
        };
    }

    @Override
    public boolean isRead(Input input, String output) {
        return input.kind == Kind.GET || output.equals("false");
    }
}
