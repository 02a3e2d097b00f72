package dev.coracle.internal.state.directory;

import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.node.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes a directory's {@link NodeStartHistory}. It has a lock of its own, so that a write that hangs blocks no other user of the directory. */
final class NodeStartHistoryWriter {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    /** The disk, or null for an in-memory node. */
    private final @Nullable Disk disk;

    private final Path path;

    /**
     * The history of this node's starts, as last written. Null if the write failed or this writer is closed. Guarded by
     * {@code this}.
     */
    private @Nullable NodeStartHistory starts;

    /** Whether this object has been closed. Guarded by {@code this}. */
    private boolean closed;

    NodeStartHistoryWriter(@Nullable Disk disk, Path path) {
        this.disk = disk;
        this.path = path;
    }

    synchronized List<Long> recordStart(long random) {
        if (disk == null || closed) {
            return List.of();
        }
        try {
            NodeStartHistory before = NodeStartHistory.read(disk, path);
            NodeStartHistory history = before.with(before.nextId(random));
            history.write(disk, path);
            starts = history;
            return history.ids();
        } catch (IOException e) {
            LOG.warn(
                    "{} cannot be written, so that the other members cannot tell this directory from a copy: {}",
                    path.resolve(NodeStartHistory.NAME),
                    e.toString());
            return List.of();
        }
    }

    synchronized void startAdmitted() {
        if (disk == null || starts == null || starts.admitted() == starts.ids().size()) {
            return;
        }
        try {
            starts = starts.withAdmitted();
            starts.write(disk, path);
        } catch (IOException e) {
            // Only log the failure. The write merely records that another member has seen this startup, which protects
            // the startup from being evicted from the history. That matters only if the node then restarts many times
            // without reaching any member.
            LOG.debug("{} cannot be written", path.resolve(NodeStartHistory.NAME), e);
        }
    }

    /** Waits for a write in progress, and prevents further ones. */
    synchronized void close() {
        closed = true;
        starts = null;
    }
}
