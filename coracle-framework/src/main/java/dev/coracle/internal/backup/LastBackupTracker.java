package dev.coracle.internal.backup;

import dev.coracle.internal.bytes.ByteWriter;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.time.Instant;
import java.util.Optional;

/** Tracks when the cluster's last complete backup was written. Implementations are thread-safe. */
public interface LastBackupTracker {
    /**
     * A special timestamp in a request, which means that the caller has just completed a backup. The receiver
     * substitutes its own wall-clock time.
     */
    long NOW = -1;

    /**
     * Returns the time of the last backup that this process knows of, without blocking. The result may be stale, in
     * which case it is updated in the background soon after this call.
     */
    Optional<Instant> time();

    /**
     * Records the current time as the time of the last backup. Runs {@code next} once all members have stored that
     * time, or after an election timeout at the latest.
     */
    void completed(Runnable next);

    /** Flushes a finished backup. Returns false if the stream has failed without throwing, as {@code System.out} does. */
    static boolean flush(OutputStream out) throws IOException {
        out.flush();
        return !(out instanceof PrintStream printed && printed.checkError());
    }

    /** Returns the request with which a client reports that it has completed a backup. */
    static byte[] completion() {
        return new ByteWriter().int64(NOW).toByteArray();
    }
}
