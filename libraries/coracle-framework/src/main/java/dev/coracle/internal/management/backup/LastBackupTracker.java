package dev.coracle.internal.management.backup;

import dev.coracle.internal.foundation.bytes.WireFormat;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.requests.rpc.Rpc.Purpose;
import dev.coracle.internal.requests.rpc.Rpc.Role;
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

    /** Exchanges the time of the last backup, in milliseconds, or 0 for none. */
    Rpc<Long, Long> RPC = Rpc.of(
            127, Role.ADMINISTRATOR, Purpose.OPERATION, WireFormat.int64("timeMillis"), WireFormat.int64("timeMillis"));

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

    /** Records a backup that was found in storage, unless a later one is known. */
    void completedAt(Instant time);

    /**
     * Flushes a finished backup. Returns whether the caller should record its time. That is not so if the stream has
     * failed without throwing, as {@code System.out} does, or if a scheduled backup's target has yet to store it.
     */
    static boolean flush(OutputStream out) throws IOException {
        out.flush();
        if (out instanceof ScheduledBackupStream scheduled) {
            scheduled.complete = true;
            return false;
        }
        return !(out instanceof PrintStream printed && printed.checkError());
    }
}
