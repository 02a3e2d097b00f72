package dev.coracle.node.transport;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;

/** Counts how many more file descriptors this process may open. Sockets and log files count against the same limit. */
public final class FileDescriptorCounter {
    private FileDescriptorCounter() {}

    /**
     * Returns how many more files the process may open. Returns {@link Integer#MAX_VALUE} if that is unknown, as on
     * Windows or without the module {@code jdk.management}. The call takes time in proportion to the number of open
     * files.
     */
    public static int free() {
        try {
            if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system) {
                long limit = system.getMaxFileDescriptorCount();
                // The JDK returns -1 if there is no limit.
                if (limit >= 0 && limit < Integer.MAX_VALUE) {
                    return (int) Math.max(0, limit - used(system, limit));
                }
            }
            return Integer.MAX_VALUE;
        } catch (LinkageError | InternalError | RuntimeException e) {
            // The count is unknown: the module jdk.management is missing, or the JDK cannot read this container's
            // cgroups.
            return Integer.MAX_VALUE;
        }
    }

    private static long used(UnixOperatingSystemMXBean system, long limit) {
        try {
            return system.getOpenFileDescriptorCount();
        } catch (InternalError e) {
            // To count the open descriptors, the JDK needs /proc and one free descriptor. If /proc exists, the count
            // must have failed because all descriptors are in use. Without /proc, as in a chroot, assume that half are
            // in use.
            return Files.isDirectory(Path.of("/proc/self/fd")) ? limit : limit / 2;
        }
    }
}
