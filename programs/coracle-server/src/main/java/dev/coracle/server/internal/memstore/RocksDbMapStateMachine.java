package dev.coracle.server.internal.memstore;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.coracle.rocksdb.RocksDbStateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The state machine for {@code --on-disk}: a map from unsigned 64-bit integers to strings, stored in RocksDB. */
final class RocksDbMapStateMachine extends RocksDbStateMachine<MapCommand, Boolean> implements MapStateMachine {
    @Override
    public Boolean apply(MapCommand command) {
        if (command instanceof PutOrDeleteCommand change && !change.fits(get(change.key()))) {
            return false;
        }
        String value = command.value();
        if (value == null) {
            delete(bytes(command.key()));
        } else {
            put(bytes(command.key()), value.getBytes(UTF_8));
        }
        return true;
    }

    @Override
    public @Nullable String get(long key) {
        byte[] value = get(bytes(key));
        return value == null ? null : new String(value, UTF_8);
    }

    @Override
    public List<Map.Entry<Long, String>> after(@Nullable Long key, int most, long mostCharacters) {
        List<Map.Entry<Long, String>> page = new ArrayList<>();
        long[] characters = {0};
        // Append a zero byte to start the scan immediately after the key.
        scan(key == null ? new byte[0] : ByteBuffer.allocate(9).putLong(key).array(), (found, value) -> {
            String text = new String(value, UTF_8);
            page.add(Map.entry(number(found), text));
            characters[0] += text.length();
            return page.size() < most && characters[0] < mostCharacters;
        });
        return page;
    }

    /**
     * Captures a snapshot in the same format that the in-memory state machine uses. Because {@link #restore} reads that
     * format too, a cluster can migrate from the heap to disk one member at a time.
     */
    @Override
    public PinnedState snapshot() {
        return pin((rows, out) -> {
            long count = 0;
            for (; rows.isValid(); rows.next()) {
                count++;
            }
            out.writeLong(Long.reverseBytes(count));
            for (rows.seekToFirst(); rows.isValid(); rows.next()) {
                InMemoryMapStateMachine.writeEntry(out, number(rows.key()), rows.value());
            }
        });
    }

    @Override
    public void restore(InputStream in) throws IOException {
        InMemoryMapStateMachine.read(in, (key, value) -> apply(new InsertCommand(key, value)));
    }

    /** Encodes a key in big-endian order, so that RocksDB sorts keys numerically. */
    private static byte[] bytes(long key) {
        return ByteBuffer.allocate(8).putLong(key).array();
    }

    private static long number(byte[] key) {
        return ByteBuffer.wrap(key).getLong();
    }
}
