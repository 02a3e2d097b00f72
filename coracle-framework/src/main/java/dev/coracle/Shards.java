package dev.coracle;

import dev.coracle.internal.catalogue.GroupNames;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The clients of the groups {@code NAME/0} to {@code NAME/(count - 1)}, chosen by a key. A key's shard is the unsigned CRC32C
 * of its bytes modulo the number of shards, which never changes. Nothing is atomic across shards. Thread-safe.
 *
 * @param <C> the commands
 * @param <R> the results
 */
public final class Shards<C, R extends @Nullable Object> {
    private final String name;
    private final List<RaftClient<C, R>> clients;

    /** Gets each shard's client by its group's name. */
    Shards(String name, int count, Function<String, RaftClient<C, R>> clientOfGroup) {
        this.name = name;
        clients = IntStream.range(0, count)
                .mapToObj(index -> clientOfGroup.apply(GroupNames.shard(name, index)))
                .toList();
    }

    /** The client of a key's shard. The key's bytes are its UTF-8. */
    public RaftClient<C, R> of(String key) {
        return clients.get(indexOf(key));
    }

    /** The client of a key's shard. */
    public RaftClient<C, R> of(byte[] key) {
        return clients.get(indexOf(key));
    }

    /** The client of a key's shard. The key has eight bytes, the most significant first. */
    public RaftClient<C, R> of(long key) {
        return clients.get(indexOf(key));
    }

    /** The index of the shard that {@link #of(String)} chooses. */
    public int indexOf(String key) {
        return indexOf(key.getBytes(StandardCharsets.UTF_8));
    }

    /** The index of the shard that {@link #of(byte[])} chooses. */
    public int indexOf(byte[] key) {
        CRC32C checksum = new CRC32C();
        checksum.update(key);
        return (int) (checksum.getValue() % clients.size());
    }

    /** The index of the shard that {@link #of(long)} chooses. */
    public int indexOf(long key) {
        return indexOf(ByteBuffer.allocate(Long.BYTES).putLong(key).array());
    }

    /** The clients of all shards, by index. */
    public List<RaftClient<C, R>> all() {
        return clients;
    }

    /**
     * The name of a shard's group, as {@link RaftHost#replica} takes it.
     *
     * @throws IndexOutOfBoundsException if there is no such shard
     */
    public String groupName(int index) {
        return GroupNames.shard(name, Objects.checkIndex(index, clients.size()));
    }
}
