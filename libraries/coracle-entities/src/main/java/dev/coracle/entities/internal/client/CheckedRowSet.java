package dev.coracle.entities.internal.client;

import dev.coracle.entities.internal.conversion.ValueSchema;
import dev.coracle.entities.internal.format.ExportLine;
import dev.coracle.entities.internal.format.RowKeys;

/**
 * The keys of the rows that a dry run would have stored in one shard. They are kept as 64-bit hashes in a table with
 * linear probing, because a file can have too many items for a {@code HashSet}.
 */
final class CheckedRowSet {
    /** No hash is 0, which marks a free slot. */
    private long[] hashes = new long[16];

    private int size;

    /** Adds the row of an item, and returns why an import would refuse the item, or the empty string. */
    String add(byte[] row, ExportLine.Item item) {
        if (row[0] == RowKeys.OWNED && hashes[slotOf(ValueSchema.hash(RowKeys.state(item.key())))] == 0) {
            return item.missingStateProblem();
        }
        long hash = ValueSchema.hash(row);
        int slot = slotOf(hash);
        if (hashes[slot] != 0) {
            return item.duplicateProblem();
        }
        hashes[slot] = hash;
        if (++size > hashes.length / 4 * 3) {
            grow();
        }
        return "";
    }

    private int slotOf(long hash) {
        int slot = Math.floorMod(hash, hashes.length);
        while (hashes[slot] != 0 && hashes[slot] != hash) {
            slot = (slot + 1) % hashes.length;
        }
        return slot;
    }

    private void grow() {
        long[] old = hashes;
        hashes = new long[2 * old.length];
        for (long hash : old) {
            if (hash != 0) {
                hashes[slotOf(hash)] = hash;
            }
        }
    }
}
