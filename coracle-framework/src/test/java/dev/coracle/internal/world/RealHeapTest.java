package dev.coracle.internal.world;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.lang.ref.Reference;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class RealHeapTest {
    /** Fills half of its heap with live objects, and prints the percentage that is reported after young collections alone. */
    static final class Filler {
        private static volatile byte[] garbage = {};

        public static void main(String[] arguments) {
            List<byte[]> live = new ArrayList<>();
            for (long bytes = 0; bytes < RealHeap.HEAP.maxBytes(); bytes += garbage.length) {
                garbage = new byte[4 << 10];
                if (bytes < RealHeap.HEAP.maxBytes() / 2) {
                    live.add(garbage);
                }
            }
            System.out.println(100 * RealHeap.liveBytes() / RealHeap.HEAP.maxBytes());
            Reference.reachabilityFence(live);
        }
    }

    @Test
    void theSurvivorSpacesOfTheParallelCollectorAreNotUsable() {
        Map<String, String> options = Map.of("UseParallelGC", "true", "MaxHeapSize", "900", "MaxNewSize", "300");
        assertThat(RealHeap.usableBytes(name -> options.getOrDefault(name, ""))).isEqualTo(700);
        assertThat(RealHeap.usableBytes(name -> "false")).isEqualTo(RealHeap.HEAP.maxBytes());
    }

    @Test
    @Tag("slow")
    @Timeout(60)
    void whatYoungCollectionsOfG1HavePromotedCounts() throws Exception {
        ProcessBuilder command = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xms64m",
                "-Xmx64m",
                "-Xmn4m",
                "-XX:+UseG1GC",
                "-XX:InitiatingHeapOccupancyPercent=100",
                "-Xlog:disable",
                "-cp",
                System.getProperty("java.class.path"),
                Filler.class.getName());
        command.environment().remove("JAVA_TOOL_OPTIONS");
        try (BufferedReader output = command.start().inputReader()) {
            assertThat(Integer.parseInt(output.readLine())).isBetween(50, 70);
        }
    }
}
