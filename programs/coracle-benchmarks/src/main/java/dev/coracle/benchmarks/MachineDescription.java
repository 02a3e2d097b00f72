package dev.coracle.benchmarks;

import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Describes the machine on which a benchmark ran.
 *
 * @param cores the number of processors available to the JVM
 * @param maxHeapBytes the JVM's maximum heap size
 * @param jvm the JVM's name and version
 * @param system the operating system, its version and architecture
 * @param fileSystem the type of the file system that holds the logs
 * @param device the device of that file system
 */
public record MachineDescription(
        int cores, long maxHeapBytes, String jvm, String system, String fileSystem, String device) {
    /** Returns a description of this machine and of the file system that contains {@code directory}. */
    public static MachineDescription here(Path directory) throws IOException {
        FileStore store = Files.getFileStore(directory);
        return new MachineDescription(
                Runtime.getRuntime().availableProcessors(),
                Runtime.getRuntime().maxMemory(),
                property("java.vm.name") + " " + property("java.vm.version"),
                property("os.name") + " " + property("os.version") + " " + property("os.arch"),
                store.type(),
                store.name());
    }

    /** Checks whether the file system is in memory, so that syncs cost nothing. */
    public boolean isInMemory() {
        return fileSystem.equals("tmpfs") || fileSystem.equals("ramfs");
    }

    private static String property(String name) {
        return System.getProperty(name, "unknown");
    }
}
