package dev.coracle.entities;

import dev.coracle.RaftHost;
import dev.coracle.effects.Once;
import dev.coracle.rocksdb.RocksDbResources;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.Random;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.LongAdder;

/**
 * Measures the resident memory and open files of one host under writes, on Linux. The arguments are an empty data directory, the
 * number of shards and the duration in seconds. The method is in {@code docs/internals/benchmarks.md}.
 */
final class HostFootprint {
    private static final int ENTITIES = 50_000;
    private static final int STATE_BYTES = 10_000;
    private static final int CONCURRENT_CALLS = 512;
    private static final int SAMPLE_SECONDS = 20;

    sealed interface Request {}

    /** Reads the entity and replaces its state. */
    record Write(String text) implements Request, Command<String, Boolean> {
        @Override
        public Boolean run(Entity<String> entity) {
            boolean existed = entity.exists();
            entity.set(text);
            return existed;
        }
    }

    private HostFootprint() {}

    public static void main(String[] arguments) throws Exception {
        EntityType<String> type = EntityType.of("texts", String.class, Request.class);
        try (RaftHost host = type.addTo(RaftHost.builder(), Integer.parseInt(arguments[1]))
                .raftAddress("127.0.0.1:0")
                .dataDirectory(Path.of(arguments[0]))
                .requestTimeout(Duration.ofMinutes(1))
                .start()) {
            host.awaitLeaders(Duration.ofMinutes(2)).join();
            Entities<String> texts = Entities.of(host, type);
            Random random = new Random(1);
            // Slices of a long random text do not compress within a block.
            byte[] noise = new byte[1 << 20];
            random.nextBytes(noise);
            String pool = Base64.getEncoder().encodeToString(noise);
            Semaphore window = new Semaphore(CONCURRENT_CALLS);
            LongAdder written = new LongAdder();
            long start = System.nanoTime();
            for (int second = 0; second <= Integer.parseInt(arguments[2]); second += SAMPLE_SECONDS) {
                while (System.nanoTime() - start < second * 1_000_000_000L) {
                    window.acquire();
                    int offset = random.nextInt(pool.length() - STATE_BYTES);
                    var unused = texts.of("e" + random.nextInt(ENTITIES))
                            .call(
                                    new Write(pool.substring(offset, offset + STATE_BYTES)),
                                    Once.key("k" + random.nextLong()))
                            .whenComplete((existed, failure) -> {
                                written.add(failure == null ? 1 : 0);
                                window.release();
                            });
                }
                System.out.printf(
                        "%d s: %d writes, %d open files, tables %d MiB, cache %d MiB, %d stalls, %s%n",
                        second,
                        written.sum(),
                        Path.of("/proc/self/fd").toFile().list().length,
                        RocksDbResources.diskBytes() >> 20,
                        RocksDbResources.cacheBytes() >> 20,
                        RocksDbResources.writeStalls(),
                        Files.readAllLines(Path.of("/proc/self/status")).stream()
                                .filter(line -> line.matches("(VmRSS|VmHWM|Threads):.*"))
                                .map(line -> line.replaceAll("\\s+", " "))
                                .toList());
            }
        }
    }
}
