package dev.coracle.examples;

import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Builds the command lines that start child JVMs of this program. */
public final class ChildJvmCommandBuilder {
    /** JVM options for a small process that starts quickly alongside several others. */
    public static final List<String> SMALL = List.of("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xmx256m");

    private ChildJvmCommandBuilder() {}

    /**
     * Returns the command that runs {@code mainClass} with this process's JVM and class path. Program arguments may be
     * appended.
     *
     * @param jvmOptions additional JVM options
     */
    public static List<String> command(List<String> jvmOptions, String mainClass) {
        return command(jvmOptions, System.getProperty("java.class.path"), mainClass);
    }

    /** The command that runs {@code mainClass} on another class path, such as the jar of another version. */
    public static List<String> command(List<String> jvmOptions, String classPath, String mainClass) {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(jvmOptions);
        for (String option : ManagementFactory.getRuntimeMXBean().getInputArguments()) {
            // Pass on only the JVM option that restricts sun.misc.Unsafe. Other options could break the child process;
            // for example, a debugger's port is already in use.
            if (option.startsWith("--sun-misc-unsafe")) {
                command.add(option);
            }
        }
        command.addAll(List.of("-cp", classPath, mainClass));
        return command;
    }
}
