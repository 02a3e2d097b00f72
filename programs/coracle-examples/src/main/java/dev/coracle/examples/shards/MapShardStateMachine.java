package dev.coracle.examples.shards;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.QueryableStateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.TreeMap;

/**
 * The state machine of one shard of the map. It is an ordinary state machine, which needs no knowledge of the other
 * shards.
 */
final class MapShardStateMachine implements QueryableStateMachine<MapShardStateMachine.Request, String> {
    sealed interface Request {}

    /**
     * A command that sets the value of a key. Its result is the previous value, or the empty string if there was none.
     */
    record Put(String key, String value) implements Request {}

    /** A query for the value of a key. Its result is the empty string if the key has no value. */
    record Get(String key) implements Request {}

    record State(Map<String, String> entries) {}

    private static final Codec<State> STATE = Codec.records(State.class);

    static final GroupType<Request, String, MapShardStateMachine> TYPE = GroupType.of(
                    "map", groupName -> new MapShardStateMachine(), Codec.records(Request.class), Codec.utf8())
            .stateCodec(STATE);

    /** The shard's entries. They are sorted, so that replicas with equal states write equal snapshots. */
    private final Map<String, String> entries = new TreeMap<>();

    @Override
    public String apply(Request request) {
        if (request instanceof Put put) {
            String previous = entries.put(put.key(), put.value());
            return previous == null ? "" : previous;
        }
        return query(request);
    }

    @Override
    public String query(Request request) {
        if (request instanceof Get get) {
            return entries.getOrDefault(get.key(), "");
        }
        throw new IllegalArgumentException("a Put is a command: propose it");
    }

    /** Copies the map, because another thread writes the snapshot while commands are applied. */
    @Override
    public PinnedState snapshot() {
        State copy = new State(new TreeMap<>(entries));
        return out -> out.write(STATE.encode(copy));
    }

    @Override
    public void restore(InputStream in) throws IOException {
        entries.clear();
        entries.putAll(STATE.decode(in.readAllBytes()).entries());
    }
}
