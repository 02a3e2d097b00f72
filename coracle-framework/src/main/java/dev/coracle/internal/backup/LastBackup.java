package dev.coracle.internal.backup;

import dev.coracle.internal.bytes.ByteWriter;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.time.Instant;
import java.util.Optional;

/** When the last complete backup of the cluster was written. Thread-safe. */
public interface LastBackup {
    /** In a call, in place of a time: the caller has just completed a backup, and the receiver's calendar says when. */
    long NOW = -1;

    /** Does not wait. A process that has missed a backup learns of it soon after this call. */
    Optional<Instant> time();

    /** Records a backup, and runs {@code next} when all members have stored that, or after an election timeout. */
    void completed(Runnable next);

    /** Flushes a finished backup. Returns false if the stream has failed without throwing, as {@code System.out} does. */
    static boolean flush(OutputStream out) throws IOException {
        out.flush();
        return !(out instanceof PrintStream printed && printed.checkError());
    }

    /** The request of a client that has completed a backup. */
    static byte[] completion() {
        return new ByteWriter().int64(NOW).toByteArray();
    }
}
