package dev.coracle.entities.internal.format;

import dev.coracle.Codec;
import java.util.List;

/** The rows that one shard contributes to a page of a paginated listing, sorted by row key. */
public record ShardRowPage(List<Item> items, boolean hasMore) {
    public static final Codec<ShardRowPage> CODEC = Codec.records(ShardRowPage.class);

    /**
     * The size in bytes at which a shard stops adding items to a listing. It is kept small because a caller holds one
     * listing per shard in memory.
     */
    public static final int FULL_BYTES = 256 << 10;

    public record Item(byte[] row, byte[] value) {}
}
