package dev.coracle.lab.torture.host;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.coracle.Codec;
import dev.coracle.QueryableStateMachine;
import dev.coracle.rocksdb.RocksDbStateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.util.HexFormat;
import java.util.Map;
import java.util.TreeMap;

/**
 * The state machine of one shard, which maps strings to strings. Each result is a value, or the empty string if there
 * is none.
 */
interface KeyValueStateMachine extends QueryableStateMachine<KeyValueStateMachine.Request, String> {
    /** A command or a query. */
    sealed interface Request {}

    /** A command that sets a key. The padding exists only to make the log grow faster. */
    record Put(String key, String value, String padding) implements Request {}

    /** A query for the value of a key. */
    record Get(String key) implements Request {}

    /** A query for the number of entries and their hash, as returned by {@link #summary}. */
    record Summary() implements Request {}

    /** Returns the value of a key, or the empty string if it has none. */
    String value(String key);

    /** Sets the value at a key. */
    void set(String key, String value);

    /** Returns a copy of all entries in this shard, sorted by key. */
    Map<String, String> entries();

    @Override
    default String apply(Request command) {
        Put put = (Put) command;
        set(put.key(), put.value());
        return put.value();
    }

    @Override
    default String query(Request query) {
        return query instanceof Get get ? value(get.key()) : summary();
    }

    /** Returns the number of entries and their hash, separated by a space. */
    default String summary() {
        Map<String, String> entries = entries();
        return entries.size() + " "
                + HexFormat.of().toHexDigits(entries.toString().hashCode());
    }

    /** A shard that keeps its entries in memory. */
    final class OnHeap implements KeyValueStateMachine {
        record State(Map<String, String> entries) {}

        private static final Codec<State> STATE = Codec.records(State.class);

        private Map<String, String> entries = new TreeMap<>();

        @Override
        public String value(String key) {
            return entries.getOrDefault(key, "");
        }

        @Override
        public void set(String key, String value) {
            entries.put(key, value);
        }

        @Override
        public Map<String, String> entries() {
            return new TreeMap<>(entries);
        }

        @Override
        public PinnedState snapshot() {
            State copy = new State(entries());
            return out -> out.write(STATE.encode(copy));
        }

        @Override
        public void restore(InputStream in) throws IOException {
            entries = new TreeMap<>(STATE.decode(in.readAllBytes()).entries());
        }
    }

    /** A shard in RocksDB. */
    final class OnDisk extends RocksDbStateMachine<Request, String> implements KeyValueStateMachine {
        @Override
        public String value(String key) {
            byte[] value = get(key.getBytes(UTF_8));
            return value == null ? "" : new String(value, UTF_8);
        }

        @Override
        public void set(String key, String value) {
            put(key.getBytes(UTF_8), value.getBytes(UTF_8));
        }

        @Override
        public Map<String, String> entries() {
            Map<String, String> entries = new TreeMap<>();
            scan(new byte[0], (key, value) -> {
                entries.put(new String(key, UTF_8), new String(value, UTF_8));
                return true;
            });
            return entries;
        }
    }
}
