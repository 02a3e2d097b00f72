package dev.coracle.examples.memstore;

import dev.coracle.StateMachine;
import dev.coracle.codec.Bincode;
import dev.coracle.codec.CodecException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The state machine. It needs no lock: the member runs commands and reads on one thread. */
final class HashStore implements StateMachine<Insert, @Nullable Void> {
    /** The stored entries. They are sorted, so that members with equal states write equal snapshots. */
    private final SortedMap<Long, String> map = new TreeMap<>(Long::compareUnsigned);

    Optional<String> get(long key) {
        return Optional.ofNullable(map.get(key));
    }

    @Override
    @SuppressWarnings("NullAway") // Suppresses a false warning: the null checker misses the nullable result type.
    public @Nullable Void apply(Insert insert) {
        map.put(insert.key(), insert.value());
        return null;
    }

    /**
     * Captures a snapshot in raftify's format. The map is copied, because another thread writes the snapshot while
     * further commands are applied.
     */
    @Override
    public PinnedState snapshot() {
        SortedMap<Long, String> copy = new TreeMap<>(map);
        return out -> {
            Bincode.Writer snapshot = new Bincode.Writer().u64(copy.size());
            copy.forEach((key, value) -> snapshot.u64(key).string(value));
            out.write(snapshot.toByteArray());
        };
    }

    @Override
    public void restore(InputStream in) throws IOException {
        Bincode.Reader snapshot = new Bincode.Reader(in.readAllBytes());
        map.clear();
        try {
            for (long left = snapshot.u64("entries"); left != 0; left--) {
                map.put(snapshot.u64("key"), snapshot.string("value"));
            }
        } catch (CodecException e) {
            throw new IOException("snapshot: " + e.getMessage(), e);
        }
    }
}
