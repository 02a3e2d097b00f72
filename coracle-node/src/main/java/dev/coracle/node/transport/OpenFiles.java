package dev.coracle.node.transport;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;

/** The file descriptors of this process, which its sockets share with the log's files. */
public final class OpenFiles {
    private OpenFiles() {}

    /**
     * How many more files the process may open, or {@link Integer#MAX_VALUE} if that is unknown, as on Windows and
     * without the module {@code jdk.management}. Takes time in proportion to the number of open files.
     */
    public static int free() {
        try {
            if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system) {
                long limit = system.getMaxFileDescriptorCount();
                // No limit is reported as -1.
                if (limit >= 0 && limit < Integer.MAX_VALUE) {
                    return (int) Math.max(0, limit - used(system, limit));
                }
            }
            return Integer.MAX_VALUE;
        } catch (LinkageError | InternalError | RuntimeException e) {
            // The module is missing, or the JDK cannot read the control groups of this container.
            return Integer.MAX_VALUE;
        }
    }

    private static long used(UnixOperatingSystemMXBean system, long limit) {
        try {
            return system.getOpenFileDescriptorCount();
        } catch (InternalError e) {
            // Counting needs a free descriptor and /proc. Without /proc, as in a chroot, assume that half are used.
            return Files.isDirectory(Path.of("/proc/self/fd")) ? limit : limit / 2;
        }
    }
}
