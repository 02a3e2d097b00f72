package dev.coracle.scenarios;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.coracle.testkit.Fault;
import dev.coracle.testkit.SeedReport;
import dev.coracle.testkit.TestkitAccess;
import dev.coracle.testkit.Violation;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.slf4j.LoggerFactory;

/** Runs many seeds on two threads, and sums up their reports. */
final class SeedRange {
    /** Whether the profile {@code full} asks for more seeds than a quick build has time for. */
    static final boolean FULL = Boolean.getBoolean("coracle.full");

    private static final int THREADS = 2;

    /**
     * The totals of all runs. Each of the {@code failures} says how to repeat its run, and {@code hashes} has each
     * seed's hash.
     */
    record Sum(
            long seeds,
            long events,
            long operations,
            long done,
            long restored,
            SeedReport.Checkpoints checkpoints,
            Map<Fault, Long> faults,
            Set<String> calls,
            SortedMap<Long, String> hashes,
            List<String> failures) {}

    /** Returns a text that differs between any two runs that differ. */
    static String hash(SeedReport report) {
        return Long.toHexString(report.trace()) + " " + report.events();
    }

    private final boolean onDisk;
    private final List<String> failures = new ArrayList<>();
    private final Map<Fault, Long> faults = new EnumMap<>(Fault.class);
    private final SortedMap<Long, String> hashes = new TreeMap<>();
    private final Set<String> calls = ConcurrentHashMap.newKeySet();
    private long seeds;
    private long events;
    private long operations;
    private long done;
    private long restored;
    private SeedReport.Checkpoints checkpoints = SeedReport.Checkpoints.NONE;

    private SeedRange(boolean onDisk) {
        this.onDisk = onDisk;
    }

    /** Runs the seeds from {@code first} to {@code last}, inclusive. */
    static Sum run(boolean onDisk, long first, long last) {
        AtomicLong next = new AtomicLong(first);
        return run(onDisk, () -> {
            long seed = next.getAndIncrement();
            return seed <= last ? seed : -1;
        });
    }

    /** Runs the seeds that {@code next} returns, until it returns a negative one. */
    static Sum run(boolean onDisk, LongSupplier next) {
        ((Logger) LoggerFactory.getLogger("dev.coracle")).setLevel(Level.OFF);
        SeedRange range = new SeedRange(onDisk);
        List<Thread> threads = new ArrayList<>();
        for (int i = 0; i < THREADS; i++) {
            Thread thread = new Thread(
                    () -> {
                        for (long seed = next.getAsLong(); seed >= 0; seed = next.getAsLong()) {
                            range.runOne(seed);
                        }
                    },
                    "seeds " + i);
            threads.add(thread);
            thread.start();
        }
        for (Thread thread : threads) {
            try {
                thread.join();
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        }
        return new Sum(
                range.seeds,
                range.events,
                range.operations,
                range.done,
                range.restored,
                range.checkpoints,
                range.faults,
                range.calls,
                range.hashes,
                range.failures);
    }

    private void runOne(long seed) {
        try {
            add(
                    seed,
                    TestkitAccess.run(
                            onDisk ? Scenarios.ofRegistersOnDisk() : Scenarios.ofRegisters(), seed, calls::addAll));
        } catch (Violation broken) {
            fail(broken.getMessage() + "\nagain: ./coracle simulate --seed " + seed + " --seeds 1 --trace"
                    + (onDisk ? " --disk" : ""));
        } catch (RuntimeException | Error broken) {
            fail("seed " + seed + ": " + broken);
        }
    }

    private synchronized void fail(String text) {
        failures.add(text);
    }

    private synchronized void add(long seed, SeedReport report) {
        hashes.put(seed, hash(report));
        seeds++;
        events += report.events();
        operations += report.operations();
        done += report.done();
        restored += report.restored();
        checkpoints = checkpoints.plus(report.checkpoints());
        report.faults().forEach((fault, times) -> faults.merge(fault, (long) times, Long::sum));
    }
}
