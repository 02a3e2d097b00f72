package dev.coracle.spring;

import static dev.coracle.spring.DrillApplication.ACCOUNTS_PER_BRANCH;
import static dev.coracle.spring.DrillMachine.FAILED;
import static dev.coracle.spring.DrillMachine.UNREACHABLE;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.errorprone.annotations.FormatMethod;
import dev.coracle.testsupport.Await;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.LocalTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.zip.CRC32C;

/** The users of {@link DrillApplication}. They know what each account must contain, and measure what they notice. */
final class DrillLoad implements AutoCloseable {
    static final int SHARDS = 6;
    static final String HEADER = """
            | step | duration | longest time without a write | slowest call | calls retried | searches failed | searches scanned |
            | --- | ---: | ---: | ---: | ---: | ---: | ---: |""";

    /** Divides the rate of all requests, for a machine that is busy with other work. */
    private static final long SLOWDOWN = Long.getLong("coracle.drill.slowdown", 1);

    /** The failures that the manual does not allow. */
    final Queue<String> faults = new ConcurrentLinkedQueue<>();

    /** The IDs of all deposits and payments. Each must be published as an event. */
    final Set<String> bookings = ConcurrentHashMap.newKeySet();

    /** Whether a release with a migration function is rolling out. */
    volatile boolean converting;

    private final int accounts;
    private final Random random;
    private final AtomicLongArray cents;
    private final AtomicLongArray payments;
    private final AtomicLong ids = new AtomicLong();
    private final Queue<String> retries = new ConcurrentLinkedQueue<>();
    private final AtomicInteger unfinished = new AtomicInteger();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private volatile boolean running;
    private volatile Measurement measurement = new Measurement();

    private static final class Measurement {
        final long start = System.nanoTime();
        final AtomicLongArray lastWrites = new AtomicLongArray(
                LongStream.generate(() -> start).limit(SHARDS).toArray());
        final AtomicLong longestGap = new AtomicLong();
        final AtomicLong slowestCall = new AtomicLong();
        final AtomicLong retriedCalls = new AtomicLong();
        final Set<Long> secondsWithFailures = ConcurrentHashMap.newKeySet();
        final Set<Long> secondsWithScans = ConcurrentHashMap.newKeySet();

        synchronized void endGap(int shard) {
            long now = System.nanoTime();
            long gap = now - lastWrites.getAndSet(shard, now);
            longestGap.accumulateAndGet(gap, Math::max);
            if (gap > 1e9 * SLOWDOWN) {
                log("accounts/%d had no write for %.2f s", shard, gap / 1e9);
            }
        }
    }

    DrillLoad(int accounts, long seed) {
        this.accounts = accounts;
        random = new Random(seed);
        cents = new AtomicLongArray(accounts);
        payments = new AtomicLongArray(accounts);
    }

    /** Probes a machine, and sends it requests whenever it is ready. */
    void add(DrillMachine machine) {
        repeat(250, machine::probe);
        AtomicLong scanSteps = new AtomicLong();
        repeat(250, () -> {
            String steps = machine.ready ? machine.get("scans") : FAILED;
            if (!steps.startsWith(FAILED) && scanSteps.getAndSet(Long.parseLong(steps)) < scanSteps.get()) {
                measurement.secondsWithScans.add(second());
            }
        });
        IntStream.range(0, SHARDS).forEach(shard -> addUser(machine, 150, () -> deposit(machine, shard)));
        addUser(machine, 300, () -> pay(machine));
        addUser(machine, 300, () -> search(machine));
        repeat(20, () -> {
            String request = machine.ready && !machine.cutOff ? retries.poll() : null;
            if (request != null) {
                send(machine, request);
                unfinished.decrementAndGet();
            }
        });
    }

    void start() {
        running = true;
    }

    /** Sends no more new requests, and waits until all earlier ones have succeeded. */
    void stop() {
        running = false;
        Await.until("all requests have succeeded", () -> unfinished.get() == 0);
    }

    /** Runs an operation, and returns its row of the report. */
    String measure(String name, Runnable operation) {
        log("%s", name);
        Measurement step = new Measurement();
        measurement = step;
        operation.run();
        IntStream.range(0, SHARDS).forEach(step::endGap);
        return String.format(
                Locale.ROOT,
                "| %s | %.0f s | %.2f s | %.2f s | %s | %d s | %d s |",
                name,
                (System.nanoTime() - step.start) / 1e9,
                step.longestGap.get() / 1e9,
                step.slowestCall.get() / 1e9,
                step.retriedCalls,
                step.secondsWithFailures.size(),
                step.secondsWithScans.size());
    }

    void assertExactAccounts(DrillMachine machine) {
        List<String> expected = IntStream.range(0, accounts)
                .mapToObj(i -> i + " " + cents.get(i) + " " + payments.get(i))
                .sorted()
                .toList();
        List<String> listed = machine.get("list").lines().toList();
        List<String> wrong = new ArrayList<>(listed);
        wrong.removeAll(Set.copyOf(expected));
        assertThat(wrong).as("accounts with wrong sums").isEmpty();
        assertThat(listed.equals(expected)).as("every account is listed once").isTrue();
    }

    private void deposit(DrillMachine machine, int shard) {
        int account = IntStream.generate(() -> random.nextInt(accounts))
                .filter(number -> shardOf("" + number) == shard)
                .findFirst()
                .orElseThrow();
        int amount = 1 + random.nextInt(10_000);
        cents.addAndGet(account, amount);
        call(machine, "deposit/" + account + "/" + newBooking() + "/" + amount);
    }

    private void pay(DrillMachine machine) {
        int account = random.nextInt(accounts);
        payments.incrementAndGet(account);
        String count = call(machine, "pay/" + account + "/" + newBooking());
        if (!count.startsWith(FAILED) && machine.ready) {
            String response = send(machine, "await/" + account + "/" + count);
            if (response.startsWith(FAILED)) {
                log("%s, wait for account %d: %s", machine, account, response);
            }
        }
    }

    private void search(DrillMachine machine) {
        int branch = random.nextInt(accounts / ACCOUNTS_PER_BRANCH);
        int first = branch * ACCOUNTS_PER_BRANCH;
        List<String> expected = IntStream.range(first, first + ACCOUNTS_PER_BRANCH)
                .mapToObj(String::valueOf)
                .sorted()
                .toList();
        long start = second();
        String found = machine.get("search/" + branch);
        if (!found.startsWith(FAILED) && !found.equals(expected.toString())) {
            faults.add("the search for branch " + branch + " found " + found);
        } else if (found.startsWith(FAILED) && !found.startsWith(UNREACHABLE) && !machine.cutOff) {
            log("%s, search: %s", machine, found);
            LongStream.rangeClosed(start, second()).forEach(measurement.secondsWithFailures::add);
        }
    }

    private String newBooking() {
        String id = "booking-" + ids.incrementAndGet();
        bookings.add(id);
        return id;
    }

    private String call(DrillMachine machine, String request) {
        long start = System.nanoTime();
        String response = send(machine, request);
        if (!machine.cutOff) {
            measurement.slowestCall.accumulateAndGet(System.nanoTime() - start, Math::max);
        }
        if (response.startsWith(FAILED) && !response.startsWith(UNREACHABLE)) {
            log("%s, %s: %s", machine, request, response);
            measurement.retriedCalls.incrementAndGet();
        }
        return response;
    }

    /** Sends a request. If it fails, any machine retries it later, with the same idempotency key. */
    private String send(DrillMachine machine, String request) {
        int epoch = machine.epoch;
        boolean wasConverting = converting;
        String response = machine.get(request);
        boolean isWait = request.startsWith("await");
        if (response.startsWith(FAILED)) {
            boolean stopped = response.startsWith(UNREACHABLE) && (epoch % 2 == 0 || epoch != machine.epoch);
            boolean unreadable =
                    (wasConverting || converting) && (isWait || response.startsWith(FAILED + "REFUSED RETRY"));
            if (!stopped && !unreadable && !machine.cutOff) {
                faults.add(LocalTime.now() + " " + machine + ", " + request + ": " + response);
            }
            unfinished.incrementAndGet();
            retries.add(request);
        } else if (!isWait) {
            measurement.endGap(shardOf(request.split("/", -1)[1]));
        }
        return response;
    }

    private void addUser(DrillMachine machine, int pauseMillis, Runnable request) {
        repeat(pauseMillis, () -> {
            unfinished.incrementAndGet();
            if (running && machine.ready) {
                request.run();
            }
            unfinished.decrementAndGet();
        });
    }

    private void repeat(int pauseMillis, Runnable task) {
        var unused = CompletableFuture.runAsync(
                        () -> {
                            while (!threads.isShutdown()) {
                                task.run();
                                pause(Duration.ofMillis(pauseMillis * SLOWDOWN));
                            }
                        },
                        threads)
                .exceptionally(failure -> {
                    faults.add(failure.toString());
                    return null;
                });
    }

    private static int shardOf(String key) {
        CRC32C checksum = new CRC32C();
        checksum.update(key.getBytes(StandardCharsets.UTF_8));
        return (int) (checksum.getValue() % SHARDS);
    }

    private static long second() {
        return TimeUnit.NANOSECONDS.toSeconds(System.nanoTime());
    }

    /** Lets time pass where that is part of the load or of a procedure. */
    static void pause(Duration time) {
        new CompletableFuture<Boolean>()
                .completeOnTimeout(true, time.toMillis(), TimeUnit.MILLISECONDS)
                .join();
    }

    @FormatMethod
    static void log(String format, Object... arguments) {
        System.out.printf("%1$tT.%1$tL %2$s%n", LocalTime.now(), format.formatted(arguments));
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
