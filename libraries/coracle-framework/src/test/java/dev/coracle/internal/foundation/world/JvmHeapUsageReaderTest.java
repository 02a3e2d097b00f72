package dev.coracle.internal.foundation.world;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.lang.ref.Reference;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class JvmHeapUsageReaderTest {
    /** Fills half of its heap with live objects, and prints the percentage that is reported after young collections alone. */
    static final class Filler {
        private static volatile byte[] garbage = {};

        public static void main(String[] arguments) {
            List<byte[]> live = new ArrayList<>();
            for (long bytes = 0; bytes < JvmHeapUsageReader.HEAP.maxBytes(); bytes += garbage.length) {
                garbage = new byte[4 << 10];
                if (bytes < JvmHeapUsageReader.HEAP.maxBytes() / 2) {
                    live.add(garbage);
                }
            }
            System.out.println(100 * JvmHeapUsageReader.liveBytes() / JvmHeapUsageReader.HEAP.maxBytes());
            Reference.reachabilityFence(live);
        }
    }

    /** Fills three quarters of its heap, drops every second object, and prints the percentage in use after a collection. */
    static final class Litterer {
        public static void main(String[] arguments) {
            byte[][] chunks = new byte[(int) (JvmHeapUsageReader.USABLE_BYTES / 100 * 75 / 2_016)][];
            Arrays.setAll(chunks, i -> new byte[2_000]);
            JvmHeapUsageReader.collectGarbage();
            for (int i = 0; i < chunks.length; i += 2) {
                chunks[i] = null;
            }
            JvmHeapUsageReader.collectGarbage();
            System.out.println(100 * JvmHeapUsageReader.liveBytes() / JvmHeapUsageReader.USABLE_BYTES);
            Reference.reachabilityFence(chunks);
        }
    }

    @ParameterizedTest
    @Tag("slow")
    @Timeout(60)
    @ValueSource(
            strings = {
                "-XX:+UseSerialGC",
                "-XX:+UseParallelGC -XX:+DisableExplicitGC",
                "-XX:+UseG1GC",
                "-XX:+UseG1GC -XX:+DisableExplicitGC",
                "-XX:+UseG1GC -XX:+ExplicitGCInvokesConcurrent",
                "-XX:+UseZGC"
            })
    void aForcedCollectionLeavesNoGarbage(String options) throws Exception {
        assertThat(run(Litterer.class, "-Xmx128m " + options)).isBetween(35, 55);
    }

    @Test
    void theSurvivorSpacesOfTheParallelCollectorAreNotUsable() {
        Map<String, String> options = Map.of("UseParallelGC", "true", "MaxHeapSize", "900", "MaxNewSize", "300");
        assertThat(JvmHeapUsageReader.usableBytes(name -> options.getOrDefault(name, "")))
                .isEqualTo(700);
        assertThat(JvmHeapUsageReader.usableBytes(name -> "false")).isEqualTo(JvmHeapUsageReader.HEAP.maxBytes());
    }

    @Test
    @Tag("slow")
    @Timeout(60)
    void countsObjectsThatG1PromotedInYoungCollections() throws Exception {
        assertThat(run(Filler.class, "-Xms64m -Xmx64m -Xmn4m -XX:+UseG1GC -XX:InitiatingHeapOccupancyPercent=100"))
                .isBetween(50, 70);
    }

    private static int run(Class<?> program, String options) throws IOException {
        ProcessBuilder command = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-Xlog:disable");
        command.command().addAll(List.of(options.split(" ")));
        command.command().addAll(List.of("-cp", System.getProperty("java.class.path"), program.getName()));
        command.environment().remove("JAVA_TOOL_OPTIONS");
        try (BufferedReader output = command.start().inputReader()) {
            return Integer.parseInt(output.readLine());
        }
    }
}
