package dev.coracle.commands;

import java.io.BufferedOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.util.concurrent.TimeUnit;

/** A stream that tells now and then how much has gone through it. */
final class Progress extends FilterOutputStream {
    private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final PrintWriter listener;
    private long written;
    private boolean intact;
    private long toldNanos = System.nanoTime();

    Progress(OutputStream target, PrintWriter listener) {
        super(new BufferedOutputStream(target));
        this.listener = listener;
    }

    long writtenBytes() {
        return written;
    }

    /** Tells whether something was written, and the last write has succeeded. */
    boolean isIntactAndNotEmpty() {
        return intact;
    }

    @Override
    public void write(int value) throws IOException {
        write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        intact = false;
        out.write(bytes, offset, length);
        intact = true;
        written += length;
        if (System.nanoTime() - toldNanos >= PAUSE_NANOS) {
            toldNanos = System.nanoTime();
            listener.println("coracle: " + ClusterTable.bytes(written) + " so far");
        }
    }
}
