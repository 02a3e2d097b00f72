package dev.coracle.lab.integration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.server.testing.NeedsReleases;
import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A program that was compiled against a released version runs with this one. */
@Tag("slow")
class ReleasedProgramsTest {
    @ParameterizedTest
    @MethodSource("dev.coracle.server.testing.Released#newestStored")
    @NeedsReleases
    void aProgramCompiledAgainstTheReleaseRunsOnThisBuild(Path version, @TempDir Path folder) throws Exception {
        String classPath;
        try (Stream<Path> jars = Files.list(version)) {
            // The released classes come first and hide those of today; behind them are the libraries.
            classPath = Stream.concat(
                            jars.map(Path::toString).filter(name -> name.endsWith(".jar")),
                            Stream.of(System.getProperty("java.class.path")))
                    .collect(Collectors.joining(File.pathSeparator));
        }
        String source = Path.of(getClass().getResource("/released/Program.java").toURI())
                .toString();
        assertThat(ToolProvider.getSystemJavaCompiler()
                        .run(null, null, null, "-proc:none", "-d", folder.toString(), "-cp", classPath, source))
                .isZero();
        try (URLClassLoader loader =
                new URLClassLoader(new URL[] {folder.toUri().toURL()})) {
            Object answer =
                    loader.loadClass("Program").getMethod("run", Path.class).invoke(null, folder.resolve("data"));
            assertThat(answer).isEqualTo("proposed, 42 LEADER REFUSED");
        }
    }
}
