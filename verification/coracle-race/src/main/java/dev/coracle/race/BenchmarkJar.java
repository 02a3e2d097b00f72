package dev.coracle.race;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.jar.Attributes;
import java.util.jar.JarFile;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The jar from which a benchmarked system's processes are started. Its manifest lists the libraries in the adjacent
 * {@code lib} directory. SOFAJRaft has a separate jar, because it is incompatible with the other systems' libraries.
 */
public record BenchmarkJar(Path jar) {
    /** The heap options for a process that runs all nodes. They are the same for every system under test. */
    public static final List<String> SHARED_HEAP = List.of("-Xms1g", "-Xmx2g");

    private static final List<String> OWN_HEAP = List.of("-Xms512m", "-Xmx1g");

    private static final List<String> OPENS_FOR_AERON = List.of(
            "--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED", "--add-opens=java.base/java.util.zip=ALL-UNNAMED");

    /** Returns the jar that runs the given system under test, at the location where the build puts it. */
    public static BenchmarkJar of(SystemUnderTest contestant) {
        Path own = ownJar();
        return new BenchmarkJar(
                contestant == SystemUnderTest.JRAFT
                        ? own.resolveSibling("../../coracle-race-jraft/target/coracle-race-jraft.jar")
                                .normalize()
                        : own);
    }

    /** Returns the jar of the Spring Boot services. */
    public static BenchmarkJar ofSpringServices() {
        return new BenchmarkJar(ownJar().resolveSibling("../../coracle-race-spring/target/coracle-race-spring.jar")
                .normalize());
    }

    /** Returns the checkout's {@code coracle} script. */
    public static Path launcher() {
        return ownJar().resolveSibling("../../../coracle").normalize();
    }

    /** Returns the libraries that the jar's manifest lists. */
    public List<Path> libraries() {
        return Stream.of(manifestClassPath().split(" "))
                .map(jar::resolveSibling)
                .toList();
    }

    private static Path ownJar() {
        try {
            return Path.of(BenchmarkJar.class
                    .getProtectionDomain()
                    .getCodeSource()
                    .getLocation()
                    .toURI());
        } catch (URISyntaxException e) {
            throw new IllegalStateException("The place of this program is not a file", e);
        }
    }

    /**
     * Returns the command line that starts a {@link BenchmarkProcessMain} process.
     *
     * @param nodes the numbers of the nodes that the process runs, separated by commas
     */
    List<String> command(SystemUnderTest contestant, String nodes, BenchmarkPlan plan, BenchmarkClusterConfig site) {
        List<String> options = new ArrayList<>(plan.processes() ? OWN_HEAP : SHARED_HEAP);
        if (contestant == SystemUnderTest.AERON) {
            options.addAll(OPENS_FOR_AERON);
        }
        return command(
                options,
                BenchmarkProcessMain.class,
                List.of(contestant.name(), nodes, String.valueOf(plan.size())),
                site);
    }

    /**
     * Returns the command line that starts a JVM with the given main class. The cluster settings in {@code site} are
     * appended to the program's {@code arguments}.
     */
    public List<String> command(
            List<String> jvmOptions, Class<?> main, List<String> arguments, BenchmarkClusterConfig site) {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(jvmOptions);
        // Use the run's directory for temporary files, because some native libraries are unpacked again at every start.
        command.add("-Djava.io.tmpdir=" + site.folder());
        command.addAll(List.of("-cp", jar.toString(), main.getName()));
        command.addAll(arguments);
        command.addAll(site.toArguments());
        return command;
    }

    /**
     * Returns the version of a library as listed in the jar's manifest. The files in the lib directory are not used for
     * this, because earlier builds may have left other versions there.
     */
    public String version(String artifact) {
        Matcher library = Pattern.compile("lib/" + Pattern.quote(artifact) + "-([0-9]\\S*)\\.jar")
                .matcher(manifestClassPath());
        return library.find() ? library.group(1) : "(unknown version)";
    }

    private String manifestClassPath() {
        try (JarFile file = new JarFile(jar.toFile())) {
            return file.getManifest().getMainAttributes().getValue(Attributes.Name.CLASS_PATH);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
