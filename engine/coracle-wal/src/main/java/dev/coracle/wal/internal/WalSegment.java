package dev.coracle.wal.internal;

import dev.coracle.node.DiskFile;
import java.nio.file.Path;

/**
 * An open segment file of the log. The process must not open the file a second time, because closing the second handle
 * would release the lock.
 */
public record WalSegment(SegmentName name, Path path, DiskFile file) {
    /**
     * Checks whether this segment's file has been deleted or renamed. If so, its contents are unreliable, because a
     * running node may be reusing the file for a new segment.
     */
    public boolean isGone() {
        return !file.isAt(path);
    }
}
