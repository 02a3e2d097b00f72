package dev.coracle.internal.hosts.planner;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.status.SerializablePlacementDetails.GroupSize;
import dev.coracle.internal.hosts.status.SerializablePlacementDetails.HostRoom;
import dev.coracle.wal.WalOptions;
import java.util.HashMap;
import java.util.Map;

/**
 * Computes the free heap and disk space that each host will have after the replica moves that are in progress or
 * planned. A replica that is leaving a host still uses space there until it is gone. Heap usage is the sum of the
 * replicas' sizes, because the JVM's own figures include garbage.
 */
public final class HostFreeCapacityCalculator {
    /** The disk space that must stay free: 1.5 times the amount below which the log refuses commands. */
    public static final long MIN_DISK_BYTES = WalOptions.DEFAULTS.lowSpaceBytes() * 3 / 2;

    public static final int MAX_HEAP_PERCENT = 80;

    private final HostZonesAndCapacities hostInfo;
    private final Map<Long, Long> usedHeapBytes = new HashMap<>();
    private final Map<Long, Long> reservedHeapBytes = new HashMap<>();
    private final Map<Long, Long> reservedDiskBytes = new HashMap<>();
    private final Map<Long, GroupSize> sizes = new HashMap<>();

    HostFreeCapacityCalculator(GroupCatalogueState state, HostZonesAndCapacities hostInfo) {
        this.hostInfo = hostInfo;
        for (GroupMetadata group : state.groups().values()) {
            for (long host : group.hosts()) {
                if (host == group.target()) {
                    reserve(group, host);
                } else if (hostInfo.figuresOf(host).restoring().contains(group.id())) {
                    reservedHeapBytes.merge(host, needed(group, host).heapBytes(), Long::sum);
                }
            }
        }
    }

    void reserve(GroupMetadata group, long host) {
        GroupSize needed = needed(group, host);
        reservedHeapBytes.merge(host, needed.heapBytes(), Long::sum);
        reservedDiskBytes.merge(host, needed.bytes(), Long::sum);
    }

    boolean fits(GroupMetadata group, long host) {
        return fitsHeap(group, host) && fitsDisk(group, host);
    }

    boolean fitsHeap(GroupMetadata group, long host) {
        return hostInfo.figuresOf(host).room().heapBytes() == 0
                || needed(group, host).heapBytes() <= heapLeft(host);
    }

    private boolean fitsDisk(GroupMetadata group, long host) {
        return hostInfo.figuresOf(host).room().freeDiskBytes() < 0
                || needed(group, host).bytes() <= diskLeft(host);
    }

    /** Returns a message that explains why a replica does not fit on a host, including the sizes involved. */
    String shortage(GroupMetadata group, long host) {
        HostRoom room = hostInfo.figuresOf(host).room();
        GroupSize needed = needed(group, host);
        boolean ofDisk = !fitsDisk(group, host);
        long reservedBytes = (ofDisk ? reservedDiskBytes : reservedHeapBytes).getOrDefault(host, 0L);
        return MemberIds.hostNameOf(host) + " has no capacity for "
                + (ofDisk
                        ? text(needed.bytes()) + " on its disk: " + text(room.freeDiskBytes()) + " are free, and "
                                + text(MIN_DISK_BYTES) + " must remain free"
                        : text(needed.heapBytes()) + " in its heap: its replicas take " + text(replicaHeapBytes(host))
                                + " of " + text(room.heapBytes()) + ", and the limit is " + MAX_HEAP_PERCENT + " %")
                + (reservedBytes == 0 ? "" : ", while incoming replicas need " + text(reservedBytes));
    }

    private long heapLeft(long host) {
        HostRoom room = hostInfo.figuresOf(host).room();
        return room.heapBytes() / 100 * MAX_HEAP_PERCENT
                - replicaHeapBytes(host)
                - reservedHeapBytes.getOrDefault(host, 0L);
    }

    private long replicaHeapBytes(long host) {
        return usedHeapBytes.computeIfAbsent(
                host,
                id -> hostInfo.figuresOf(id).sizes().values().stream()
                        .mapToLong(GroupSize::heapBytes)
                        .sum());
    }

    private long diskLeft(long host) {
        return hostInfo.figuresOf(host).room().freeDiskBytes()
                - MIN_DISK_BYTES
                - reservedDiskBytes.getOrDefault(host, 0L);
    }

    /**
     * Returns how much more disk space and heap a group's replica will need on a host. This is the replica's full size
     * minus the part that the host has already reported as used.
     */
    private GroupSize needed(GroupMetadata group, long host) {
        GroupSize whole = sizes.computeIfAbsent(group.id(), id -> hostInfo.sizeOf(group));
        GroupSize loaded = hostInfo.figuresOf(host).sizes().getOrDefault(group.id(), new GroupSize(0, 0));
        HostResourceReport.Arrival arrival = hostInfo.figuresOf(host).arrivals().get(group.id());
        return new GroupSize(
                Math.max(0, whole.bytes() - (arrival == null ? loaded.bytes() : arrival.bytes())),
                Math.max(0, whole.heapBytes() - loaded.heapBytes()));
    }

    /** Formats a size for messages. */
    public static String text(long bytes) {
        return bytes >= 10 << 20 ? (bytes >> 20) + " MiB" : ((bytes + 1023) >> 10) + " KiB";
    }
}
