package dev.coracle.internal.management.backup;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;

/** Passes a scheduled backup to its target, and tracks the outcome. */
final class ScheduledBackupStream extends FilterOutputStream {
    private final Runnable beforeWrite;

    /** Set by {@link LastBackupTracker#flush} once a backup of the whole cluster has been written. */
    boolean complete;

    /** Whether the last call of the target's stream has thrown. */
    boolean targetFailed;

    ScheduledBackupStream(OutputStream out, Runnable beforeWrite) {
        super(out);
        this.beforeWrite = beforeWrite;
    }

    @Override
    public void write(int value) throws IOException {
        write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        beforeWrite.run();
        targetFailed = true;
        out.write(bytes, offset, length);
        targetFailed = false;
    }

    @Override
    public void flush() throws IOException {
        targetFailed = true;
        if (!LastBackupTracker.flush(out)) {
            throw new IOException("the target's stream has failed");
        }
        targetFailed = false;
    }
}
