package dev.coracle.server.internal.memstore;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The in-memory state machine: a map from unsigned 64-bit integers to strings.
 *
 * <p>Its snapshots use the bincode format of raftify's memstore: the number of entries, and then each
 * entry's key, value length in bytes and value. Numbers are little-endian u64. Entries are sorted by key, so that equal
 * states produce equal bytes.
 */
public final class InMemoryMapStateMachine implements MapStateMachine {
    /** The current state. Written by the thread that applies commands, and read by any thread. */
    private volatile ImmutableLongToStringMap map = ImmutableLongToStringMap.EMPTY;

    @Override
    public Boolean apply(MapCommand command) {
        if (command instanceof PutOrDeleteCommand change && !change.fits(map.get(change.key()))) {
            return false;
        }
        String value = command.value();
        map = value == null ? map.remove(command.key()) : map.put(command.key(), value);
        return true;
    }

    @Override
    public @Nullable String get(long key) {
        return map.get(key);
    }

    @Override
    public List<Map.Entry<Long, String>> after(@Nullable Long key, int most, long mostCharacters) {
        return map.after(key, most, mostCharacters);
    }

    @Override
    public void registerMetrics(MeterRegistry registry) {
        Gauge.builder("memstore_state_bytes", this, state -> state.pin().heapBytes())
                .description("About how much memory the entries take; --max-state-bytes limits it")
                .register(registry);
    }

    /** Returns the current state as an immutable map. */
    ImmutableLongToStringMap pin() {
        return map;
    }

    @Override
    public PinnedState snapshot() {
        ImmutableLongToStringMap pinned = map;
        return out -> write(pinned, out);
    }

    /** Writes {@code map} in the snapshot format. */
    static void write(ImmutableLongToStringMap map, OutputStream out) throws IOException {
        DataOutputStream data = new DataOutputStream(new BufferedOutputStream(out));
        data.writeLong(Long.reverseBytes(map.size()));
        map.forEach((key, value) -> writeEntry(data, key, value.getBytes(StandardCharsets.UTF_8)));
        data.flush();
    }

    static void writeEntry(DataOutputStream out, long key, byte[] value) throws IOException {
        out.writeLong(Long.reverseBytes(key));
        out.writeLong(Long.reverseBytes(value.length));
        out.write(value);
    }

    @Override
    public void restore(InputStream in) throws IOException {
        ImmutableLongToStringMap[] restored = {ImmutableLongToStringMap.EMPTY};
        read(in, (key, value) -> restored[0] = restored[0].put(key, value));
        map = restored[0];
    }

    /** Visits the entries of a snapshot. */
    static void read(InputStream in, ImmutableLongToStringMap.Visitor visitor) throws IOException {
        DataInputStream data = new DataInputStream(in);
        long count = u64(data);
        for (long i = 0; Long.compareUnsigned(i, count) < 0; i++) {
            long key = u64(data);
            visitor.visit(key, text(data, key));
        }
        if (data.read() >= 0) {
            throw new IOException("snapshot: there are bytes after its " + Long.toUnsignedString(count) + " entries");
        }
    }

    private static long u64(DataInputStream in) throws IOException {
        return Long.reverseBytes(in.readLong());
    }

    private static String text(DataInputStream in, long key) throws IOException {
        String field = "snapshot: the value at " + Long.toUnsignedString(key);
        long length = u64(in);
        if (length < 0 || length > Integer.MAX_VALUE) {
            throw new IOException(
                    field + " has " + Long.toUnsignedString(length) + " bytes, must not exceed " + Integer.MAX_VALUE);
        }
        // readNBytes reads in chunks, so a corrupt length cannot allocate more memory than the stream has data.
        byte[] bytes = in.readNBytes((int) length);
        if (bytes.length < length) {
            throw new EOFException(field + " ends after " + bytes.length + " of " + length + " bytes");
        }
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes))
                    .toString();
        } catch (CharacterCodingException e) {
            throw new IOException(field + " is not valid UTF-8", e);
        }
    }
}
