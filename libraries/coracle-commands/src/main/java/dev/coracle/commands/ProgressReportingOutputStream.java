package dev.coracle.commands;

import java.io.BufferedOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** An output stream that prints the number of bytes written so far, at most once every five seconds. */
final class ProgressReportingOutputStream extends FilterOutputStream {
    private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final PrintWriter listener;
    private long written;
    private @Nullable IOException failure;
    private long toldNanos = System.nanoTime();

    ProgressReportingOutputStream(OutputStream target, PrintWriter listener) {
        super(new BufferedOutputStream(target));
        this.listener = listener;
    }

    long writtenBytes() {
        return written;
    }

    /** Returns whether at least one byte was written and no write has failed. */
    boolean isIntactAndNotEmpty() {
        return written > 0 && failure == null;
    }

    /**
     * Returns the exception of a failed write to this stream, or {@code reported} if no write has failed. The write
     * error takes precedence because the code that produces the data may misreport it as a failure to read its source.
     */
    IOException failureOr(IOException reported) {
        return failure == null ? reported : failure;
    }

    @Override
    public void write(int value) throws IOException {
        write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        try {
            out.write(bytes, offset, length);
        } catch (IOException e) {
            failure = e;
            throw e;
        }
        written += length;
        if (System.nanoTime() - toldNanos >= PAUSE_NANOS) {
            toldNanos = System.nanoTime();
            listener.println("coracle: " + ClusterStatusFormatter.bytes(written) + " so far");
        }
    }
}
