package dev.coracle;

import dev.coracle.internal.foundation.base.GroupNames;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The clients for a set of shards, which are the groups {@code NAME/0} to {@code NAME/(count - 1)}. A key's shard is
 * the unsigned CRC32C of the key's bytes modulo the number of shards. The number of shards is fixed, so a key always
 * maps to the same shard. Operations are not atomic across shards. This class is thread-safe.
 *
 * @param <C> the type of the commands
 * @param <R> the type of the results
 */
public final class Shards<C, R extends @Nullable Object> {
    private final String name;
    private final List<RaftClient<C, R>> clients;

    /** Creates the clients for a set of shards, by calling {@code clientOfGroup} with the group name of each shard. */
    Shards(String name, int count, Function<String, RaftClient<C, R>> clientOfGroup) {
        this.name = name;
        clients = IntStream.range(0, count)
                .mapToObj(index -> clientOfGroup.apply(GroupNames.shard(name, index)))
                .toList();
    }

    /** Returns the client for the shard that owns the given key. The key is hashed as UTF-8. */
    public RaftClient<C, R> of(String key) {
        return clients.get(indexOf(key));
    }

    /** Returns the client for the shard that owns the given binary key. */
    public RaftClient<C, R> of(byte[] key) {
        return clients.get(indexOf(key));
    }

    /**
     * Returns the client for the shard that owns the given key. The key is hashed as eight bytes in big-endian order.
     */
    public RaftClient<C, R> of(long key) {
        return clients.get(indexOf(key));
    }

    /** Returns the index of the shard that owns the given key, which is the shard that {@link #of(String)} selects. */
    public int indexOf(String key) {
        return indexOf(key.getBytes(StandardCharsets.UTF_8));
    }

    /** Returns the index of the shard that owns the given key, which is the shard that {@link #of(byte[])} selects. */
    public int indexOf(byte[] key) {
        CRC32C checksum = new CRC32C();
        checksum.update(key);
        return (int) (checksum.getValue() % clients.size());
    }

    /** Returns the index of the shard that owns the given key, which is the shard that {@link #of(long)} selects. */
    public int indexOf(long key) {
        return indexOf(ByteBuffer.allocate(Long.BYTES).putLong(key).array());
    }

    /** Returns the clients of all shards, ordered by shard index. */
    public List<RaftClient<C, R>> all() {
        return clients;
    }

    /**
     * Returns the group name of the shard with the given index, which can be passed to {@link RaftHost#replica}.
     *
     * @throws IndexOutOfBoundsException if there is no shard with this index
     */
    public String groupName(int index) {
        return GroupNames.shard(name, Objects.checkIndex(index, clients.size()));
    }
}
