package dev.coracle.cli.torture.host;

import dev.coracle.node.StorageObserver;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Collections;

/** Notes the hosts' housekeeping in a file, so that it can be counted after they were killed. */
public final class Events implements StorageObserver {
    /** What is noted, a line each time. */
    public enum Event {
        /** Only a round of housekeeping frees a segment. */
        SEGMENT_FREED,
        /** A replica has written a snapshot. */
        SNAPSHOT_WRITTEN,
        /** A replica has got its leader's snapshot. */
        SNAPSHOT_RECEIVED
    }

    private final Path file;

    /** The events in a file, which all hosts share. */
    public Events(Path file) {
        this.file = file;
    }

    /** How often an event was noted. */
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
