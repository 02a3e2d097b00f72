package dev.coracle.cli;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;
import picocli.CommandLine;

/**
 * Halts the process when it runs out of memory. Continuing is unsafe, because other threads may already have lost work,
 * which would leave the process alive but unresponsive. This class reacts both to an uncaught {@link OutOfMemoryError}
 * and to a logged one, because web servers and gRPC catch and log the errors of the code that they call.
 */
final class OutOfMemoryHandler extends TurboFilter implements Thread.UncaughtExceptionHandler {
    /** The error message, encoded in advance because no memory may be available when it is needed. */
    private static final byte[] LAST_WORDS =
            "coracle: out of memory. Start it again with a larger heap, for example with JAVA_TOOL_OPTIONS=-Xmx2g\n"
                    .getBytes(StandardCharsets.US_ASCII);

    private static final FileOutputStream STANDARD_ERROR = new FileOutputStream(FileDescriptor.err);
    private static final int DEEPEST_CAUSE = 20;

    @Override
    public void uncaughtException(Thread thread, Throwable failure) {
        endIfExhausted(failure);
        LoggerFactory.getLogger(OutOfMemoryHandler.class).error("{} has ended", thread.getName(), failure);
    }

    @Override
    public FilterReply decide(
            @Nullable Marker marker,
            Logger logger,
            Level level,
            @Nullable String format,
            Object @Nullable [] arguments,
            @Nullable Throwable failure) {
        endIfExhausted(failure);
        if (arguments != null && arguments.length > 0 && arguments[arguments.length - 1] instanceof Throwable last) {
            endIfExhausted(last);
        }
        return FilterReply.NEUTRAL;
    }

    private static void endIfExhausted(@Nullable Throwable failure) {
        Throwable cause = failure;
        for (int depth = 0; cause != null && depth < DEEPEST_CAUSE; depth++) {
            if (cause instanceof OutOfMemoryError) {
                try {
                    STANDARD_ERROR.write(LAST_WORDS);
                } catch (IOException e) {
                    // Standard error cannot be written. The exit status still reports the failure.
                }
                // Halt instead of exiting, because shutdown hooks and other threads may never finish without memory.
                Runtime.getRuntime().halt(CommandLine.ExitCode.SOFTWARE);
            }
            cause = cause.getCause();
        }
    }
}
