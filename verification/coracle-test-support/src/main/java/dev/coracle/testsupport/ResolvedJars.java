package dev.coracle.testsupport;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The jars that an application gets with one of Coracle's modules, as Maven has recorded them in its phase {@code package}. */
public final class ResolvedJars {
    private static final Pattern JAR = Pattern.compile(":(?:compile|runtime):(.+?\\.jar)");

    private ResolvedJars() {}

    /**
     * Returns a module's own jar and those of its required runtime dependencies. Skips the calling test if the module
     * has not been packaged.
     *
     * @param folder the module's folder, such as {@code libraries/coracle-store}
     */
    public static List<Path> of(String folder) throws IOException {
        Path target = Path.of(System.getProperty("coracle.root"), folder, "target");
        Path recorded = target.resolve("runtime-dependencies");
        assumeTrue(Files.exists(recorded), folder + " has not been packaged; run mvn verify");
        try (Stream<Path> files = Files.list(target)) {
            Path own = files.filter(file -> file.toString().matches(".*(?<!-tests|-sources|-javadoc)\\.jar"))
                    .max(Comparator.comparingLong(file -> file.toFile().lastModified()))
                    .orElseThrow();
            Stream<Path> required = Files.readAllLines(recorded).stream()
                    .filter(line -> !line.contains("(optional)"))
                    .map(JAR::matcher)
                    .filter(Matcher::find)
                    .map(jar -> Path.of(jar.group(1)));
            return Stream.concat(Stream.of(own), required).toList();
        }
    }

    /** Returns the class path of an application that depends only on the given modules. */
    public static String classPath(String... folders) throws IOException {
        Set<String> jars = new LinkedHashSet<>();
        for (String folder : folders) {
            of(folder).forEach(jar -> jars.add(jar.toString()));
        }
        return String.join(File.pathSeparator, jars);
    }

    /** Returns the command that runs a class of the tests with only the given modules. The class must use no test library. */
    public static List<String> command(Class<?> main, String... folders) throws IOException {
        Path tests = Path.of(URI.create(
                main.getProtectionDomain().getCodeSource().getLocation().toString()));
        List<String> command = Jvm.small().classesFirst(tests.toString()).command(main);
        command.set(command.indexOf("-cp") + 1, classPath(folders) + File.pathSeparator + tests);
        return command;
    }
}
