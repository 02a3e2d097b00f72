package dev.coracle;

import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * Details of a {@link PlacementStatus}: host capacity, group sizes, the progress of replica moves, and zone risks. The
 * maps have no entries for hosts that are unresponsive or too old to report. Only Coracle implements this interface and
 * its nested interfaces, and later versions may add methods.
 */
public interface PlacementDetails {
    /** The heap and disk capacity of one host. */
    interface Room {
        /** Returns the host's maximum heap size in bytes, or 0 if it is unknown. */
        long heapBytes();

        /** Returns the bytes in the host's heap that have survived garbage collections. They may include garbage, so placement ignores this figure. */
        long usedHeapBytes();

        /** Returns the host's free disk space in bytes, or -1 if it is unknown. */
        long freeDiskBytes();
    }

    /** The disk and heap usage of one replica of a group. */
    interface Size {
        /**
         * Returns the size of the replica's snapshot plus the log after it, which is roughly the amount that a move
         * copies.
         */
        long bytes();

        /** Returns the replica's estimated heap usage in bytes, or 0 for a {@link DiskStateMachine}. */
        long heapBytes();
    }

    /** The progress of moving a replica to another host. */
    interface Progress {
        /** Returns the number of bytes that the target host has received, out of the group's {@link Size#bytes}. */
        long bytes();

        /** Returns how long the reporting host has known about the move. */
        Duration age();

        /** Returns a description of the move's most recent failure, or an empty string if there has been none. */
        String lastFailure();
    }

    /** Returns the heap and disk capacity of each host, keyed by host ID. */
    Map<Long, Room> rooms();

    /** Returns the size of one replica of each group, keyed by group name. */
    Map<String, Size> sizes();

    /** Returns the progress of each replica move that has started and has a target host, keyed by group name. */
    Map<String, Progress> progress();

    /**
     * Returns the zones whose failure would cause an outage, each with the names of the groups that would lose their
     * majority. A zone's list is empty if only the cluster of hosts itself would lose its majority.
     */
    Map<String, List<String>> zonesAtRisk();

    /**
     * Returns warnings about zones at risk and about zone settings that look wrong, one sentence each. Warnings do not
     * prevent a placement from being {@linkplain PlacementStatus#isSettled settled}.
     */
    List<String> warnings();
}
