package dev.coracle;

import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * Details of a {@link PlacementStatus}: host capacity, group sizes, the progress of replica moves, and the availability
 * zones whose failure would cause an outage. The maps have no entries for unresponsive hosts. Only Coracle
 * implements this interface and its nested interfaces, and later versions may add methods.
 */
public interface PlacementDetails {
    /** The heap and disk capacity of one host. */
    interface Room {
        /** Returns the host's maximum heap size in bytes, or 0 if it is unknown. */
        long heapBytes();

        /**
         * Returns the number of bytes in the host's heap that have survived garbage collections. This figure may
         * include garbage that has not been collected yet, so it is not used to decide where replicas are placed.
         */
        long usedHeapBytes();

        /** Returns the host's free disk space in bytes, or -1 if it is unknown. */
        long freeDiskBytes();
    }

    /** The disk and heap usage of one replica of a group. */
    interface Size {
        /**
         * Returns the size in bytes of the replica's snapshot plus the log entries after it. Moving the replica to
         * another host copies roughly this amount of data.
         */
        long bytes();

        /** Returns the replica's estimated heap usage in bytes, or 0 for a {@link DiskStateMachine}. */
        long heapBytes();
    }

    /** The progress of moving a replica to another host. */
    interface Progress {
        /**
         * Returns the number of bytes that the target host has received so far. {@link Size#bytes} gives the
         * approximate total.
         */
        long bytes();

        /** Returns the age of the move, measured from when the host that produced this report first learned of it. */
        Duration age();

        /** Returns a description of the move's most recent failure, or an empty string if there has been none. */
        String lastFailure();
    }

    /** Returns the heap and disk capacity of each host, keyed by host ID. */
    Map<Long, Room> rooms();

    /** Returns the size of one replica of each group, keyed by group name. */
    Map<String, Size> sizes();

    /**
     * Returns the progress of each running replica move, keyed by group name. Moves that only remove a replica are not
     * included.
     */
    Map<String, Progress> progress();

    /**
     * Returns the availability zones that are single points of failure. Each key is a zone, and its value names the
     * application's groups that would lose their majority if that zone failed.
     *
     * <p>The hosts also form an internal Raft group, which creates, deletes and moves the application's groups. An
     * empty list means that only this internal group would lose its majority.
     */
    Map<String, List<String>> zonesAtRisk();

    /**
     * Returns warnings about availability zones whose failure would cause an outage, and about zone settings that look
     * wrong. Each warning is one sentence. Warnings have no influence on {@link PlacementStatus#isSettled}.
     */
    List<String> warnings();
}
