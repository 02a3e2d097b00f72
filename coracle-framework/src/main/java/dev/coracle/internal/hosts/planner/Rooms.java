package dev.coracle.internal.hosts.planner;

import dev.coracle.internal.base.Ids;
import dev.coracle.internal.catalogue.CatalogueState;
import dev.coracle.internal.catalogue.GroupRow;
import dev.coracle.internal.status.PlacementFigures.GroupSize;
import dev.coracle.internal.status.PlacementFigures.HostRoom;
import dev.coracle.wal.WalOptions;
import java.util.HashMap;
import java.util.Map;

/** What is left of each host's heap and disk beside the moves that are under way or planned. A replica that leaves counts until it is gone. */
public final class Rooms {
    /** Half as much again as the free space below which the log takes no more commands. */
    public static final long MIN_DISK_BYTES = WalOptions.DEFAULTS.lowSpaceBytes() * 3 / 2;

    public static final int MAX_HEAP_PERCENT = 80;

    private final Survey survey;
    private final Map<Long, Long> reservedHeapBytes = new HashMap<>();
    private final Map<Long, Long> reservedDiskBytes = new HashMap<>();
    private final Map<Long, GroupSize> sizes = new HashMap<>();

    Rooms(CatalogueState state, Survey survey) {
        this.survey = survey;
        for (GroupRow row : state.groups().values()) {
            for (long host : row.hosts()) {
                if (host == row.target()) {
                    reserve(row, host);
                } else if (survey.figuresOf(host).restoring().contains(row.id())) {
                    reservedHeapBytes.merge(host, needed(row, host).heapBytes(), Long::sum);
                }
            }
        }
    }

    void reserve(GroupRow row, long host) {
        GroupSize needed = needed(row, host);
        reservedHeapBytes.merge(host, needed.heapBytes(), Long::sum);
        reservedDiskBytes.merge(host, needed.bytes(), Long::sum);
    }

    boolean fits(GroupRow row, long host) {
        return fitsHeap(row, host) && fitsDisk(row, host);
    }

    boolean fitsHeap(GroupRow row, long host) {
        return survey.figuresOf(host).room().heapBytes() == 0
                || needed(row, host).heapBytes() <= heapLeft(host);
    }

    private boolean fitsDisk(GroupRow row, long host) {
        return survey.figuresOf(host).room().freeDiskBytes() < 0
                || needed(row, host).bytes() <= diskLeft(host);
    }

    /** The figures by which a replica does not fit. */
    String shortage(GroupRow row, long host) {
        HostRoom room = survey.figuresOf(host).room();
        GroupSize needed = needed(row, host);
        boolean ofDisk = !fitsDisk(row, host);
        long reservedBytes = (ofDisk ? reservedDiskBytes : reservedHeapBytes).getOrDefault(host, 0L);
        return Ids.nameOf(host) + " has no room for "
                + (ofDisk
                        ? text(needed.bytes()) + " on its disk: " + text(room.freeDiskBytes()) + " are free, and "
                                + text(MIN_DISK_BYTES) + " must stay so"
                        : text(needed.heapBytes()) + " in its heap: " + text(room.usedHeapBytes()) + " of "
                                + text(room.heapBytes()) + " are in use, and " + MAX_HEAP_PERCENT + " % may be")
                + (reservedBytes == 0 ? "" : ", while other replicas bring " + text(reservedBytes));
    }

    private long heapLeft(long host) {
        HostRoom room = survey.figuresOf(host).room();
        return room.heapBytes() / 100 * MAX_HEAP_PERCENT
                - room.usedHeapBytes()
                - reservedHeapBytes.getOrDefault(host, 0L);
    }

    private long diskLeft(long host) {
        return survey.figuresOf(host).room().freeDiskBytes()
                - MIN_DISK_BYTES
                - reservedDiskBytes.getOrDefault(host, 0L);
    }

    /** The part of a replica that a host's own figures do not include yet. */
    private GroupSize needed(GroupRow row, long host) {
        GroupSize whole = sizes.computeIfAbsent(row.id(), id -> survey.sizeOf(row));
        GroupSize loaded = survey.figuresOf(host).sizes().getOrDefault(row.id(), new GroupSize(0, 0));
        HostFigures.Arrival arrival = survey.figuresOf(host).arrivals().get(row.id());
        return new GroupSize(
                Math.max(0, whole.bytes() - (arrival == null ? loaded.bytes() : arrival.bytes())),
                Math.max(0, whole.heapBytes() - loaded.heapBytes()));
    }

    /** A size for operators. */
    public static String text(long bytes) {
        return bytes >= 10 << 20 ? (bytes >> 20) + " MiB" : ((bytes + 1023) >> 10) + " KiB";
    }
}
