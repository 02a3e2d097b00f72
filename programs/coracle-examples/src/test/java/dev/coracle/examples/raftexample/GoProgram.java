package dev.coracle.examples.raftexample;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Assumptions;

/**
 * Go's {@code raftexample}. The property {@code coracle.raftexample} names a binary. Without it, the program is built
 * from Debian's packages of etcd 3.4.23, and a test is skipped if those are missing.
 */
final class GoProgram {
    private static final Path GO = Path.of("/usr/lib/go-1.19/bin/go");
    private static final Path SOURCES = Path.of("/usr/share/gocode");
    private static final String PACKAGE = "go.etcd.io/etcd/contrib/raftexample";

    private static Path built;

    private GoProgram() {}

    /** The program, built at the first call. Its cache is in GOCACHE, or else in {@code target}. */
    static synchronized Path binary() throws IOException, InterruptedException {
        String named = System.getProperty("coracle.raftexample");
        if (named != null) {
            assertThat(Path.of(named)).as("coracle.raftexample").isExecutable();
            return Path.of(named).toAbsolutePath();
        }
        if (built != null) {
            return built;
        }
        if (!Files.isExecutable(GO) || !Files.isDirectory(SOURCES.resolve("src").resolve(PACKAGE))) {
            String skipped = "SKIPPED, NOT TESTED: mixed clusters with Go's raftexample. They need " + GO + " and "
                    + SOURCES.resolve("src").resolve(PACKAGE)
                    + " (apt-get install golang-1.19-go golang-etcd-server-dev), or run .ci/run go";
            System.err.println(skipped);
            Assumptions.abort(skipped);
        }
        Path directory = Files.createDirectories(Path.of("target", "go").toAbsolutePath());
        Path binary = directory.resolve("raftexample");
        Path log = directory.resolve("build.log");
        ProcessBuilder builder = new ProcessBuilder(GO.toString(), "build", "-o", binary.toString(), PACKAGE)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        builder.environment().put("GO111MODULE", "off");
        builder.environment().put("GOPATH", SOURCES.toString());
        builder.environment().putIfAbsent("GOCACHE", directory.resolve("cache").toString());
        Process build = builder.start();
        try {
            if (!build.waitFor(5, TimeUnit.MINUTES) || build.exitValue() != 0) {
                throw new AssertionError(PACKAGE + " could not be built:\n" + Files.readString(log));
            }
        } finally {
            build.destroyForcibly();
        }
        built = binary;
        return binary;
    }
}
