package dev.coracle.testkit.internal.store;

import dev.coracle.store.StoreMap;
import dev.coracle.testkit.history.Model;

/** What a {@link StoreMap} does with one key. The empty text stands for no value. */
public final class MapModel implements Model<String, MapModel.Input, String> {
    /** The methods of a map. {@code putIfAbsent} is a replacement of no value, and {@code compute} appends. */
    enum Kind {
        GET,
        PUT,
        REPLACE,
        APPEND,
        REMOVE
    }

    /** A call. */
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
