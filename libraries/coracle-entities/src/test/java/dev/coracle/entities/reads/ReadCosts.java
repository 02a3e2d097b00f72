package dev.coracle.entities.reads;

import dev.coracle.RaftHost;
import dev.coracle.entities.Entities;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.reads.Orders.Data;
import dev.coracle.entities.reads.Orders.Status;
import dev.coracle.entities.reads.Orders.Stored;
import dev.coracle.testsupport.Ports;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** Prints the processor time of idle waits and of indexed pages on one real host. Takes an empty data directory, and {@code waits} or {@code pages}. */
public final class ReadCosts {
    private static final int PAGES = 150;
    private static final int IDLE_SECONDS = 4;

    private ReadCosts() {}

    public static void main(String[] arguments) throws Exception {
        EntityType<Stored> type = Orders.type(1).index("amount");
        try (RaftHost host = type.addTo(RaftHost.builder(), 16)
                .raftAddress(Ports.address())
                .dataDirectory(Path.of(arguments[0]))
                .requestTimeout(Duration.ofMinutes(1))
                .start()) {
            Entities<Stored> orders = Entities.of(host, type);
            if (arguments[1].equals("waits")) {
                measureWaits(orders);
                return;
            }
            fill(orders, 0, 100_000);
            measurePages(orders, 100_000);
            fill(orders, 100_000, 1_000_000);
            measurePages(orders, 1_000_000);
        }
    }

    private static void measureWaits(Entities<Stored> orders) throws InterruptedException {
        fill(orders, 0, 10_000);
        microsPerCommand(orders, 1, 3000);
        for (int count : new int[] {0, 10_000, 0, 10_000, 0, 10_000}) {
            var waits = IntStream.range(0, count)
                    .mapToObj(i -> orders.of("k" + i).await(order -> false, Duration.ofHours(1)))
                    .toList();
            System.out.printf(
                    "%,d waits: %.3f cores while idle, %d us per single command, %d us per command in bursts of 64%n",
                    count, idleCores(), microsPerCommand(orders, 1, 1500), microsPerCommand(orders, 64, 200));
            waits.forEach(wait -> wait.cancel(false));
        }
    }

    /** Writes entities that nobody awaits. */
    private static long microsPerCommand(Entities<Stored> orders, int burst, int bursts) {
        long before = cpuMillis();
        for (int first = 0; first < burst * bursts; first += burst) {
            IntStream.range(first, first + burst)
                    .mapToObj(i ->
                            orders.of("w" + i % 2000).call(Orders.put(1, Data.of(Status.PAYING, (int) before + i))))
                    .toList()
                    .forEach(CompletableFuture::join);
        }
        return 1000 * (cpuMillis() - before) / burst / bursts;
    }

    /** Stores orders, of which each 100 have the same amount. */
    private static void fill(Entities<Stored> orders, int from, int end) {
        for (int first = from; first < end; first += 5000) {
            IntStream.range(first, first + 5000)
                    .mapToObj(i -> orders.of("k" + i)
                            .call(Orders.put(1, Data.of(Status.PAYING, from + i % ((end - from) / 100)))))
                    .toList()
                    .forEach(CompletableFuture::join);
        }
    }

    private static void measurePages(Entities<Stored> orders, int entities) {
        for (int round = 0; round < 5; round++) {
            long before = cpuMillis();
            int found = 0;
            for (int page = 0; page < PAGES; page++) {
                int amount = (entities > 100_000 ? 100_000 : 0) + round * PAGES + page;
                found += orders.where("amount", amount)
                        .list("", 100)
                        .join()
                        .entries()
                        .size();
            }
            System.out.printf(
                    "%,d entities: %.1f ms per page of %d%n",
                    entities, (cpuMillis() - before) / (double) PAGES, found / PAGES);
        }
    }

    private static double idleCores() throws InterruptedException {
        TimeUnit.SECONDS.sleep(IDLE_SECONDS);
        long before = cpuMillis();
        TimeUnit.SECONDS.sleep(IDLE_SECONDS);
        return (cpuMillis() - before) / (1000.0 * IDLE_SECONDS);
    }

    private static long cpuMillis() {
        return ProcessHandle.current().info().totalCpuDuration().orElseThrow().toMillis();
    }
}
