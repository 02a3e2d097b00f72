package dev.coracle.testsupport;

import java.io.File;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Describes a JVM that a test starts. It has the test's Java and class path, and options for a short life.
 *
 * <p>The property {@code coracle.class.archive} may name a folder with this build's {@code coracle-cli.jar} and a
 * {@code classes.jsa} that this Java has made from it. The JVM then takes its classes from that archive for class data
 * sharing, which nearly halves the time of a start.
 */
public final class Jvm {
    private static final String CLASS_PATH = System.getProperty("java.class.path");

    /** Empty if there is no archive. */
    private static final String ARCHIVE = System.getProperty("coracle.class.archive", "");

    private final List<String> options = new ArrayList<>(List.of("-XX:TieredStopAtLevel=1", "-XX:MetaspaceSize=256m"));

    /** The classes that come before the test's and hide them. Empty if there are none. */
    private String classesFirst = "";

    private Jvm() {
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

    /** A JVM with a heap of 256 MiB and the serial collector. */
    public static Jvm small(String... options) {
        Jvm jvm = with("-XX:+UseSerialGC", "-Xmx256m");
        jvm.options.addAll(List.of(options));
        return jvm;
    }

    /** Puts classes before the test's, such as the jars of a release. The JVM then does without the archive. */
    public Jvm classesFirst(String classPath) {
        classesFirst = classPath;
        return this;
    }

    /** All options but the class path. */
    public List<String> options() {
        List<String> all = new ArrayList<>(options);
        if (usesArchive()) {
            all.add("-XX:SharedArchiveFile=" + Path.of(ARCHIVE, "classes.jsa"));
        }
        return all;
    }

    /** The class path. A JVM accepts an archive only if this begins with the jar from which it was made. */
    public String classPath() {
        String first = usesArchive() ? Path.of(ARCHIVE, "coracle-cli.jar").toString() : classesFirst;
        return first.isEmpty() ? CLASS_PATH : first + File.pathSeparator + CLASS_PATH;
    }

    /** The command that runs a class. More arguments may be added to the list. */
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
