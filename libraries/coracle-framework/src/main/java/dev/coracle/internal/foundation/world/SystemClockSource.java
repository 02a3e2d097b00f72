package dev.coracle.internal.foundation.world;

import dev.coracle.node.Clock;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import org.jspecify.annotations.Nullable;

/** A {@link Clock} backed by the system's monotonic clock and wall clock. */
public final class SystemClockSource implements Clock {
    /** Null if a custom runtime image omits the module, or if the JVM does not measure CPU time. */
    private static final @Nullable ThreadMXBean THREADS =
            ModuleLayer.boot().findModule("jdk.management").isPresent()
                            && ManagementFactory.getThreadMXBean().isCurrentThreadCpuTimeSupported()
                    ? ManagementFactory.getThreadMXBean()
                    : null;

    @Override
    public long nanoTime() {
        return System.nanoTime();
    }

    @Override
    public long timeMillis() {
        return System.currentTimeMillis();
    }

    @Override
    public long threadCpuNanos() {
        return THREADS == null ? nanoTime() : THREADS.getCurrentThreadCpuTime();
    }
}
