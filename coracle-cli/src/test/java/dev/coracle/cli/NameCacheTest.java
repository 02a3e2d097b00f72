package dev.coracle.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.testsupport.Jvm;
import java.security.Security;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class NameCacheTest {
    /** Runs the command line, and prints the JVM's settings when it exits. */
    public static void main(String[] arguments) {
        Runtime.getRuntime()
                .addShutdownHook(new Thread(() -> System.out.println("found: "
                        + Security.getProperty("networkaddress.cache.ttl") + ", failed: "
                        + Security.getProperty("networkaddress.cache.negative.ttl"))));
        Main.main(arguments);
    }

    @Test
    void theCommandLineCachesAllLookupsForTwoSeconds() throws Exception {
        Process process = new ProcessBuilder(Jvm.small().command(NameCacheTest.class, "--version"))
                .redirectErrorStream(true)
                .start();
        assertThat(new String(process.getInputStream().readAllBytes(), UTF_8)).contains("found: 2, failed: 2");
        assertThat(process.waitFor()).isZero();
    }
}
