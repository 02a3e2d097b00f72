package dev.coracle.sim;

import dev.coracle.node.LogStore;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import java.util.Random;

/** The storage of a simulated node, which holds its log and snapshots and survives its crashes. */
public interface SimStorage {
    /** The argument of {@link #crashAfter} that cancels a scheduled crash. */
    int NEVER = -1;

    /**
     * Opens the log, as a starting process does. Any previously opened log becomes unusable.
     *
     * @throws StorageException if the stored log is rejected, or if the power fails while it is being opened
     */
    LogStore openLog() throws StorageException;

    /** Returns the snapshot store that belongs to the most recently opened log. */
    SnapshotStore snapshots();

    /** Schedules a power cut after the given number of disk operations. {@link #NEVER} cancels it. */
    void crashAfter(int operations);

    /** Checks whether the power has failed, after which the node's actions no longer affect the disk. */
    boolean hasLostPower();

    /**
     * Cuts the power, unless it has already failed, and restores it. All synced data survives, along with a random part
     * of the unsynced data.
     */
    void crash(Random random);
}
