package dev.coracle.internal.foundation.world;

import com.sun.management.HotSpotDiagnosticMXBean;
import dev.coracle.Heap;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;
import java.util.function.UnaryOperator;
import javax.management.MBeanServer;
import javax.management.ObjectName;
import org.jspecify.annotations.Nullable;

/** Reads the size and usage of the JVM's heap. */
final class JvmHeapUsageReader {
    /**
     * The heap region size to assume for an unknown garbage collector. This is G1's smallest region size, which is the
     * worst case for wasted space.
     */
    private static final long SMALL_REGION_BYTES = 1 << 20;

    static final Heap HEAP = read();
    static final long USABLE_BYTES = readUsableBytes();

    private JvmHeapUsageReader() {}

    private static Heap read() {
        long maxBytes = Runtime.getRuntime().maxMemory();
        try {
            HotSpotDiagnosticMXBean vm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
            long regionBytes = SMALL_REGION_BYTES;
            if (isOn(vm, "UseSerialGC") || isOn(vm, "UseParallelGC")) {
                regionBytes = 0;
            } else if (isOn(vm, "UseG1GC")) {
                regionBytes = Long.parseLong(vm.getVMOption("G1HeapRegionSize").getValue());
            }
            return new Heap(maxBytes, isOn(vm, "UseCompressedOops"), regionBytes);
        } catch (LinkageError | InternalError | RuntimeException e) {
            // The module jdk.management is missing, or this is not HotSpot.
            return new Heap(maxBytes, false, SMALL_REGION_BYTES);
        }
    }

    private static long readUsableBytes() {
        try {
            HotSpotDiagnosticMXBean vm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
            return usableBytes(option -> vm.getVMOption(option).getValue());
        } catch (LinkageError | InternalError | RuntimeException e) {
            // Fall back to the maximum heap size, because the jdk.management module is missing or the JVM is not
            // HotSpot.
            return HEAP.maxBytes();
        }
    }

    /**
     * Returns the number of heap bytes that long-lived objects can use. For the parallel collector, this excludes the
     * two survivor spaces. As the live data grows, that collector enlarges each of them to a third of the young
     * generation.
     */
    static long usableBytes(UnaryOperator<String> options) {
        return Boolean.parseBoolean(options.apply("UseParallelGC"))
                ? Long.parseLong(options.apply("MaxHeapSize")) - Long.parseLong(options.apply("MaxNewSize")) / 3 * 2
                : HEAP.maxBytes();
    }

    /**
     * Estimates the size of the live objects. Each memory pool counts with its usage after the last collection, or its
     * current usage if that is lower.
     */
    static long liveBytes() {
        try {
            long bytes = 0;
            for (MemoryPoolMXBean pool : ManagementFactory.getMemoryPoolMXBeans()) {
                MemoryUsage collected = pool.getType() == MemoryType.HEAP ? afterLastCollection(pool) : null;
                bytes += collected == null
                        ? 0
                        : Math.min(collected.getUsed(), pool.getUsage().getUsed());
            }
            return bytes;
        } catch (LinkageError | InternalError | RuntimeException e) {
            // The usage cannot be measured, because the java.management module is missing.
            return 0;
        }
    }

    /**
     * Returns a memory pool's usage after its last garbage collection. For G1's old generation, returns the current
     * usage instead. On Java 17, young collections promote objects into that pool without updating its usage after
     * collection.
     */
    private static @Nullable MemoryUsage afterLastCollection(MemoryPoolMXBean pool) {
        return pool.getName().equals("G1 Old Gen") ? pool.getUsage() : pool.getCollectionUsage();
    }

    /**
     * Collects all garbage. {@code System.gc()} does nothing under {@code DisableExplicitGC}, and leaves the garbage in G1's
     * old generation under {@code ExplicitGCInvokesConcurrent}. The JVM's diagnostic commands are not affected by these options.
     */
    static void collectGarbage() {
        try {
            HotSpotDiagnosticMXBean vm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
            boolean concurrent = isOn(vm, "UseG1GC") && isOn(vm, "ExplicitGCInvokesConcurrent");
            if (concurrent || isOn(vm, "DisableExplicitGC")) {
                MBeanServer server = ManagementFactory.getPlatformMBeanServer();
                ObjectName commands = new ObjectName("com.sun.management:type=DiagnosticCommand");
                if (concurrent) {
                    // Request a class histogram only for its side effect: the JVM runs a full collection first.
                    String[] signature = {String[].class.getName()};
                    server.invoke(commands, "gcClassHistogram", new Object[] {new String[0]}, signature);
                } else {
                    server.invoke(commands, "gcRun", null, null);
                }
                return;
            }
        } catch (Exception | LinkageError | InternalError e) {
            // Fall back to System.gc(), because the jdk.management module is missing or the JVM is not HotSpot.
        }
        System.gc();
    }

    private static boolean isOn(HotSpotDiagnosticMXBean vm, String option) {
        return Boolean.parseBoolean(vm.getVMOption(option).getValue());
    }
}
