package dev.coracle.server.testing;

import static org.junit.jupiter.api.Assumptions.assumeFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.coracle.testsupport.Jvm;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The releases in {@code shared/released}: a folder each, with the data that its members wrote, and possibly its jars. A method
 * that selects releases skips the calling test if it finds none. Annotate such a test with {@link NeedsReleases}.
 */
public final class Released {
    /** The releases in their order. One that is not listed counts as newer than these. */
    private static final List<String> ORDER = readOrder();

    private static final String JAR = "coracle-0.1.0-SNAPSHOT.jar";
    private static final Path FOLDER = Path.of(System.getProperty("coracle.shared", "."), "released");

    private Released() {}

    public static boolean exist() {
        return Files.isDirectory(FOLDER);
    }

    private static List<String> readOrder() {
        try (Stream<String> lines = Files.lines(Path.of("../../.ci/releases"))) {
            return lines.filter(line -> !line.startsWith("#")).toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the folders of all releases, oldest first. */
    public static List<Path> versions() throws IOException {
        return matching(version -> true);
    }

    /** Returns the folders of the releases that meet a condition, oldest first. */
    public static List<Path> matching(Predicate<Path> condition) throws IOException {
        String missing = "the releases for this test are not in " + FOLDER + " (property coracle.shared)";
        assumeTrue(exist(), missing);
        try (Stream<Path> entries = Files.list(FOLDER)) {
            List<Path> found = entries.filter(Files::isDirectory)
                    .filter(condition)
                    .sorted(Comparator.comparingInt(Released::rank).thenComparing(Comparator.naturalOrder()))
                    .toList();
            assumeFalse(found.isEmpty(), missing);
            return found;
        }
    }

    private static int rank(Path version) {
        int rank = ORDER.indexOf(version.getFileName().toString());
        return rank < 0 ? ORDER.size() : rank;
    }

    /**
     * Returns the folder with the jars that run beside this build. CI builds the newest release, and names its jars in the
     * property {@code coracle.release.jars}. Without that property, the test is skipped.
     */
    public static List<Path> newest() throws IOException {
        String jars = System.getProperty("coracle.release.jars");
        assumeTrue(jars != null, "run by .ci/run long, which builds the newest release");
        return List.of(Path.of(jars));
    }

    /** Returns the newest release whose jars are stored with its data. */
    public static List<Path> newestStored() throws IOException {
        List<Path> versions = versionsWith(JAR);
        return List.of(versions.get(versions.size() - 1));
    }

    /** Returns the last release below level 10, whose processes are refused. */
    public static List<Path> belowLevel10() throws IOException {
        return matching(version -> version.endsWith("ead0210e") && has(version, JAR));
    }

    /** Returns a file that belongs to no release's folder. */
    public static Path file(String name) {
        return FOLDER.resolve(name);
    }

    /** Unpacks the directories {@code name} of a version to a folder and returns the text of what they must contain. */
    public static Map<String, String> unpack(Path version, String name, Path folder) throws Exception {
        String archive = version.resolve(name + ".tar.gz").toString();
        Process tar = new ProcessBuilder("tar", "-xzf", archive, "-C", folder.toString())
                .inheritIO()
                .start();
        if (tar.waitFor() != 0) {
            throw new IOException("tar cannot unpack " + archive);
        }
        return contents(version, name);
    }

    /** Whether a version left a file such as {@code native.backup}, and so has the feature that writes it. */
    public static boolean has(Path version, String file) {
        return Files.exists(version.resolve(file));
    }

    /** The versions that left a file. */
    public static List<Path> versionsWith(String file) throws IOException {
        return matching(version -> has(version, file));
    }

    /** What the cluster {@code name} of a version must contain. */
    public static Map<String, String> contents(Path version, String name) throws IOException {
        Map<String, String> contents = new LinkedHashMap<>();
        for (String line : Files.readAllLines(version.resolve(name + ".txt"))) {
            if (!line.startsWith("#")) {
                String[] parts = line.split(" = ", 2);
                boolean quoted = parts[1].startsWith("\"");
                contents.put(parts[0], quoted ? new ObjectMapper().readValue(parts[1], String.class) : parts[1]);
            }
        }
        return contents;
    }

    /** Runs a class of the tests in a process of its own, on the jars of a version. */
    public static Process start(Path version, Class<?> main, String... arguments) throws IOException {
        String classPath;
        try (Stream<Path> jars = Files.list(version)) {
            // The released classes come first and hide those of today; behind them are the libraries.
            classPath = jars.map(Path::toString)
                    .filter(name -> name.endsWith(".jar"))
                    .collect(Collectors.joining(File.pathSeparator));
        }
        return new ProcessBuilder(Jvm.small().classesFirst(classPath).command(main, arguments))
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }
}
