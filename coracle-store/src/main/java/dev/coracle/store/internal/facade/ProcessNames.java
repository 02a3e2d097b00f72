package dev.coracle.store.internal.facade;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;

/** What a process is called unless the application names it. */
public final class ProcessNames {
    /** For a process in a simulated world, whose runs must not depend on the real host. */
    public static final String UNNAMED = "unnamed";

    private static final Path LINUX_HOST_NAME = Path.of("/proc/sys/kernel/hostname");

    private ProcessNames() {}

    /** This process's host and id. */
    public static String ofThisProcess() {
        return host() + " pid " + ProcessHandle.current().pid();
    }

    private static String host() {
        try {
            // The JDK looks the name up as well, which may take seconds or fail.
            return Files.isReadable(LINUX_HOST_NAME)
                    ? Files.readString(LINUX_HOST_NAME).strip()
                    : InetAddress.getLocalHost().getHostName();
        } catch (IOException e) {
            return "unknown host";
        }
    }
}
