package dev.coracle.race.entities;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** Reads CPU time and thread wake-ups from {@code /proc}. */
final class LinuxCounters {
    static final Path STAT = Path.of("/proc/stat");

    private static final long MICROS_PER_TICK = 10_000;
    private static final Pattern CORACLE_THREAD =
            Pattern.compile("Name:\\s+coracle-([a-z]+).*\\nvoluntary_ctxt_switches:\\s+(\\d+)", Pattern.DOTALL);

    /** A thread, identified by its directory in {@code /proc}. Linux truncates the pool's name to seven letters. */
    record PoolThread(String pool, Path directory) {}

    private LinuxCounters() {}

    /** Returns the CPU time that the whole machine has used. */
    static long busyMicros() throws IOException {
        String[] ticks = Files.readAllLines(STAT).get(0).split(" +", -1);
        // The columns user, nice, system, irq and softirq.
        return MICROS_PER_TICK
                * IntStream.of(1, 2, 3, 6, 7)
                        .mapToLong(column -> Long.parseLong(ticks[column]))
                        .sum();
    }

    /** Returns the voluntary context switches of each of Coracle's threads in these processes. */
    static Map<PoolThread, Long> wakeUps(List<Long> pids) throws IOException {
        Map<PoolThread, Long> counts = new HashMap<>();
        for (long pid : pids) {
            try (DirectoryStream<Path> threads = Files.newDirectoryStream(Path.of("/proc/" + pid + "/task"))) {
                for (Path thread : threads) {
                    Matcher status = CORACLE_THREAD.matcher(statusOf(thread));
                    if (status.lookingAt()) {
                        counts.put(new PoolThread(status.group(1), thread), Long.valueOf(status.group(2)));
                    }
                }
            }
        }
        return counts;
    }

    private static String statusOf(Path thread) {
        try {
            return Files.readString(thread.resolve("status"));
        } catch (IOException exited) {
            return "";
        }
    }
}
