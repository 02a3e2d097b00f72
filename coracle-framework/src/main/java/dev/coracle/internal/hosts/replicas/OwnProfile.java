package dev.coracle.internal.hosts.replicas;

import dev.coracle.Heap;
import dev.coracle.World;
import dev.coracle.internal.catalogue.Declaration;
import dev.coracle.internal.catalogue.GroupRow;
import dev.coracle.internal.hosts.planner.HostProfile;
import dev.coracle.wal.WalOptions;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Describes this host to the planner. Thread-safe.
 *
 * @param types the number of replicas of each type, by its name; 0 for one on every host
 */
public record OwnProfile(
        long id,
        String zone,
        String leaderZone,
        Map<String, Integer> types,
        List<Declaration> declarations,
        Supplier<List<ReplicaSlot>> slots,
        HostFiles files,
        World.Threads threads) {
    /** Half as much again as the free space below which the log takes no more commands. */
    private static final long MIN_DISK_BYTES = WalOptions.DEFAULTS.lowSpaceBytes() * 3 / 2;

    private static final int MAX_HEAP_PERCENT = 80;

    public HostProfile get() {
        Set<Long> leading = new HashSet<>();
        Set<Long> stopped = new HashSet<>();
        for (ReplicaSlot slot : slots.get()) {
            GroupRow row = slot.row();
            if (row != null && slot.leads()) {
                leading.add(row.id());
            } else if (row != null && slot.status().whyStopped() != null) {
                stopped.add(row.id());
            }
        }
        return new HostProfile(id, zone, leaderZone, types, shortage(), leading, stopped, declarations);
    }

    private String shortage() {
        long usableBytes = files.usableBytes();
        if (usableBytes >= 0 && usableBytes < MIN_DISK_BYTES) {
            return "less than " + (MIN_DISK_BYTES >> 20) + " MiB of its disk are free";
        }
        Heap heap = threads.heap();
        return heap.isKnown() && threads.liveHeapBytes() > heap.maxBytes() / 100 * MAX_HEAP_PERCENT
                ? "more than " + MAX_HEAP_PERCENT + " % of its heap are in use"
                : "";
    }
}
