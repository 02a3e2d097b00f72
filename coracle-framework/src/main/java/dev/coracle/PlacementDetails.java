package dev.coracle;

import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * The sizes, the progress of moves, and the risks behind a {@link PlacementStatus}. What an older or a silent host does not report is
 * missing from the maps. Only Coracle implements these interfaces, and later versions may add methods.
 */
public interface PlacementDetails {
    /** The heap and the disk of one host. */
    interface Room {
        /** The most that its heap can hold; 0 if that is not known. */
        long heapBytes();

        /** An estimate of the live objects in its heap, by the last garbage collection. */
        long usedHeapBytes();

        /** The free space of its disk; -1 if that is not known. */
        long freeDiskBytes();
    }

    /** What one replica of a group takes. */
    interface Size {
        /** Its snapshot and the log behind it, which is about what a move copies. */
        long bytes();

        /** An estimate of its share of the heap; 0 for a {@link DiskStateMachine}. */
        long heapBytes();
    }

    /** How far a move has come. */
    interface Progress {
        /** What the target has received of the group's {@link Size#bytes}. */
        long bytes();

        /** For how long the answering host has known of the move. */
        Duration age();

        /** What has gone wrong last; empty if nothing has. */
        String lastFailure();
    }

    /** The room of each host, by its id. */
    Map<Long, Room> rooms();

    /** The size of each group, by its name. */
    Map<String, Size> sizes();

    /** The progress of each move that has begun and has a target, by the name of its group. */
    Map<String, Progress> progress();

    /** The zones whose loss would stop groups, each with their names. The list is empty if only the hosts would lose their majority. */
    Map<String, List<String>> zonesAtRisk();

    /** The zones at risk, and settings of zones that look mistaken, a sentence each. A placement with warnings can be settled. */
    List<String> warnings();
}
