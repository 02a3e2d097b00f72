package dev.coracle.entities.internal.format;

import dev.coracle.Codec;
import java.util.List;

/** One shard's part of a page, in the order of the rows. */
public record Listing(List<Item> items, boolean hasMore) {
    public static final Codec<Listing> CODEC = Codec.records(Listing.class);

    /** It ends with the item that reaches this size. A caller holds one for each shard. */
    public static final int FULL_BYTES = 256 << 10;

    public record Item(byte[] row, byte[] value) {}
}
