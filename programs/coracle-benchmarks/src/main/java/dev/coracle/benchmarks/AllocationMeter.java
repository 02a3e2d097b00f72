package dev.coracle.benchmarks;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.util.HashMap;
import java.util.Map;

/**
 * Measures the heap allocation of all threads in this process. A thread that has ended still counts with its last
 * measured value.
 */
final class AllocationMeter {
    private static final ThreadMXBean THREADS = ManagementFactory.getPlatformMXBean(ThreadMXBean.class);

    private final Map<Long, Long> bytesByThread = new HashMap<>();

    /** Returns the bytes that the calling thread has allocated. This method itself allocates nothing. */
    static long threadBytes() {
        return THREADS.getCurrentThreadAllocatedBytes();
    }

    /** Returns the bytes that all threads have allocated so far. */
    long totalBytes() {
        long[] ids = THREADS.getAllThreadIds();
        long[] bytes = THREADS.getThreadAllocatedBytes(ids);
        for (int i = 0; i < ids.length; i++) {
            // The JVM reports a negative byte count for a thread that ended after its ID was listed.
            if (bytes[i] >= 0) {
                bytesByThread.put(ids[i], bytes[i]);
            }
        }
        long total = 0;
        for (long each : bytesByThread.values()) {
            total += each;
        }
        return total;
    }
}
