package dev.coracle.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.testkit.OwnStateMachineTest.GuestList;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that a cluster with the default settings runs in a JVM with 256 MB of heap. */
@Tag("slow")
class SmallHeapTest {
    private static final int HOSTS = 5;
    private static final String COMMAND = "x".repeat(1_000);

    @Test
    void aClusterRunsWith256Megabytes() throws IOException, InterruptedException {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx256m",
                        "-cp",
                        System.getProperty("java.class.path"),
                        SmallHeapTest.class.getName())
                .redirectErrorStream(true)
                .start();
        try {
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertThat(process.waitFor()).as(output).isZero();
        } finally {
            process.destroyForcibly();
        }
    }

    /** Runs the cluster. The test starts this method in a JVM with a small heap. */
    public static void main(String[] arguments) {
        try (SimulatedCluster<String, Void> cluster =
                new SimulatedCluster<>(1, GuestList::new, Codec.utf8(), Codec.nothing(), builder -> builder)) {
            for (int i = 0; i < HOSTS; i++) {
                cluster.addHost();
            }
            for (int i = 0; i < HOSTS; i++) {
                cluster.startFirst(i, HOSTS);
            }
            assertThat(cluster.runUntil(() -> cluster.member(0) != null, Duration.ofMinutes(1)))
                    .isTrue();
            for (int i = 0; i < 1_000; i++) {
                cluster.member(0).propose(COMMAND).join();
            }
        }
    }
}
