package dev.coracle.store.internal.facade;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;

/** Provides the default name under which a process appears as a lock's holder or waiter. */
public final class DefaultProcessNameProvider {
    /** The name of a simulated process, since simulations must not depend on the real host name. */
    public static final String UNNAMED = "unnamed";

    private static final Path LINUX_HOST_NAME = Path.of("/proc/sys/kernel/hostname");

    private DefaultProcessNameProvider() {}

    /** Returns a name that consists of the host name and the process ID. */
    public static String ofThisProcess() {
        return host() + " pid " + ProcessHandle.current().pid();
    }

    private static String host() {
        try {
            // Prefer reading the host name from Linux's file, because asking the JDK involves a DNS lookup, which may
            // take seconds or fail.
            return Files.isReadable(LINUX_HOST_NAME)
                    ? Files.readString(LINUX_HOST_NAME).strip()
                    : InetAddress.getLocalHost().getHostName();
        } catch (IOException e) {
            return "unknown host";
        }
    }
}
