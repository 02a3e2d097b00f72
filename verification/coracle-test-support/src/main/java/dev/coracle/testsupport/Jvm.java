package dev.coracle.testsupport;

import java.io.File;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Builds the command line for a JVM that a test starts. The JVM uses the test's Java installation and class path, and
 * options tuned for short runs.
 *
 * <p>The property {@code coracle.class.archive} may name a directory that contains this build's {@code coracle-cli.jar}
 * and a {@code classes.jsa} created from it by the same Java version. The JVM then uses that class data sharing
 * archive, which nearly halves its startup time.
 */
public final class Jvm {
    private static final String CLASS_PATH = System.getProperty("java.class.path");

    /** The directory of the class data sharing archive, or the empty string if there is none. */
    private static final String ARCHIVE = System.getProperty("coracle.class.archive", "");

    private final List<String> options = new ArrayList<>(List.of("-XX:TieredStopAtLevel=1", "-XX:MetaspaceSize=256m"));

    /** The class path entries that precede, and so override, the test's class path. Empty if there are none. */
    private String classesFirst = "";

    private Jvm() {
        options.add("-D" + Ports.UNUSED_HOST + "=127.0.0.1");
        ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
                .filter(option -> option.startsWith("--sun-misc-unsafe"))
                .forEach(options::add);
    }

    /** A JVM with the default heap and collector, unless the options choose others. */
    public static Jvm with(String... options) {
        Jvm jvm = new Jvm();
        jvm.options.addAll(List.of(options));
        return jvm;
    }

    /** A JVM with a heap of 256 MiB and the serial collector. It skips bytecode verification to start faster. */
    public static Jvm small(String... options) {
        Jvm jvm = with(
                "-XX:+UseSerialGC", "-Xmx256m", "-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote");
        jvm.options.addAll(List.of(options));
        return jvm;
    }

    /**
     * Prepends entries to the class path, such as the jars of a release. This disables the class data sharing archive.
     */
    public Jvm classesFirst(String classPath) {
        classesFirst = classPath;
        return this;
    }

    /** Returns all JVM options except the class path. */
    public List<String> options() {
        List<String> all = new ArrayList<>(options);
        if (usesArchive()) {
            all.add("-XX:SharedArchiveFile=" + Path.of(ARCHIVE, "classes.jsa"));
        }
        return all;
    }

    /**
     * Returns the class path. If a class data sharing archive is used, the JVM requires the path to begin with the jar
     * from which the archive was made.
     */
    public String classPath() {
        String first = usesArchive() ? Path.of(ARCHIVE, "coracle-cli.jar").toString() : classesFirst;
        return first.isEmpty() ? CLASS_PATH : first + File.pathSeparator + CLASS_PATH;
    }

    /** Returns the command that runs a main class, as a list to which more arguments can be added. */
    public List<String> command(Class<?> main, String... arguments) {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(options());
        command.addAll(List.of("-cp", classPath(), main.getName()));
        command.addAll(List.of(arguments));
        return command;
    }

    private boolean usesArchive() {
        return !ARCHIVE.isEmpty() && classesFirst.isEmpty();
    }
}
