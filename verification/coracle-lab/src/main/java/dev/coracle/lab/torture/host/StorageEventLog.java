package dev.coracle.lab.torture.host;

import dev.coracle.node.StorageObserver;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Collections;

/**
 * Appends the hosts' storage events, such as snapshots, to a file, so that they can be counted after the hosts are
 * killed.
 */
public final class StorageEventLog implements StorageObserver {
    /** The kinds of storage event. Each occurrence is one line of the file. */
    public enum Event {
        /** A log segment was deleted, which shows that log compaction has run. */
        SEGMENT_FREED,
        /** A replica has written a snapshot. */
        SNAPSHOT_WRITTEN,
        /** A replica has received a snapshot from its leader. */
        SNAPSHOT_RECEIVED
    }

    private final Path file;

    /** Creates an event log in {@code file}, which all hosts share. */
    public StorageEventLog(Path file) {
        this.file = file;
    }

    /** Returns how often an event has been recorded. */
    public int count(Event event) throws IOException {
        return Files.exists(file) ? Collections.frequency(Files.readAllLines(file), event.name()) : 0;
    }

    @Override
    public void onSegmentPurged() {
        note(Event.SEGMENT_FREED);
    }

    @Override
    public void onSnapshotWritten(long nanos, long bytes, boolean failed) {
        if (!failed) {
            note(Event.SNAPSHOT_WRITTEN);
        }
    }

    @Override
    public void onSnapshotReceived(long from) {
        note(Event.SNAPSHOT_RECEIVED);
    }

    private void note(Event event) {
        try {
            Files.writeString(file, event + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
