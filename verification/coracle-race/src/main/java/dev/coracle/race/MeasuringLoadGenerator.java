package dev.coracle.race;

import dev.coracle.benchmarks.ClosedLoopLoadGenerator;
import dev.coracle.benchmarks.ConcurrentCallerSimulator;
import dev.coracle.benchmarks.DiskSyncBenchmark;
import dev.coracle.benchmarks.LoadGeneratorClock;
import dev.coracle.benchmarks.OpenLoopLoadGenerator;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/** Generates a load from one thread, and measures it as a {@link BenchmarkSample}. */
public final class MeasuringLoadGenerator {
    private static final int FIRST_ANSWER_SECONDS = 20;
    private static final int RETRY_MILLIS = 10;

    private final Supplier<CompletableFuture<?>> request;
    private @Nullable Throwable firstFailure;

    /** The latencies of all measurements so far in which requests arrived at random times (open loop). */
    private final Histogram latencies = new Histogram(3);

    /** Creates a meter that calls {@code request} to send each request. */
    public MeasuringLoadGenerator(Supplier<CompletableFuture<?>> request) {
        this.request = request;
    }

    /** Measures the rate and latency of raw disk syncs in a directory, without any system under test. */
    static BenchmarkSample measureDisk(Path folder) throws IOException {
        long processor = processorNanos();
        DiskSyncBenchmark.Syncs syncs = DiskSyncBenchmark.measure(folder);
        return BenchmarkSample.of(syncs.perSecond(), syncs.latencies(), processorNanos() - processor, 0, 0);
    }

    /** Runs a load for {@code millis} milliseconds, waits for all responses, and returns the measurement. */
    public BenchmarkSample measure(LoadProfile load, long millis) throws InterruptedException {
        awaitFirstAnswer();
        long nanos = TimeUnit.MILLISECONDS.toNanos(millis);
        BenchmarkSample sample = switch (load.arrival()) {
            case IN_FLIGHT -> measureInFlight(load.amount(), nanos);
            case RANDOM -> measureRandom(load.amount(), nanos);
        };
        if (sample.answered() == 0 && firstFailure != null) {
            throw new IllegalStateException("With " + load.text() + " all requests failed", firstFailure);
        }
        return sample;
    }

    /**
     * Runs a closed-loop load with a fixed number of concurrent callers. Each caller sends its next request as soon as
     * its own response arrives. Use this instead of {@link #measure} if responses may arrive out of order, because that
     * method always waits for the oldest request.
     */
    public BenchmarkSample measureIndependent(int callers, long millis) throws InterruptedException {
        awaitFirstAnswer();
        ConcurrentCallerSimulator loop = new ConcurrentCallerSimulator(callers, request, this::onFailure);
        long processor = processorNanos();
        ClosedLoopLoadGenerator.Result result = loop.run(TimeUnit.MILLISECONDS.toNanos(millis));
        processor = processorNanos() - processor;
        long failed = result.failed() + loop.drain();
        if (result.latencies().getTotalCount() == 0) {
            throw new IllegalStateException("With " + callers + " callers all requests failed", firstFailure);
        }
        return BenchmarkSample.of(result.perSecond(), result.latencies(), processor, failed, 0);
    }

    /** The 99th percentile of latency over all open-loop runs, in which requests arrive at random times. */
    public double p99Millis() {
        return latencies.getValueAtPercentile(99) / 1e6;
    }

    /** Sends requests until one succeeds, because a client may first have to connect and find the leader. */
    private void awaitFirstAnswer() throws InterruptedException {
        long begin = System.nanoTime();
        while (true) {
            try {
                request.get().join();
                return;
            } catch (CompletionException e) {
                if (System.nanoTime() - begin > TimeUnit.SECONDS.toNanos(FIRST_ANSWER_SECONDS)) {
                    throw new IllegalStateException("No request was answered in " + FIRST_ANSWER_SECONDS + " s", e);
                }
                Thread.sleep(RETRY_MILLIS);
            }
        }
    }

    private BenchmarkSample measureInFlight(int inFlight, long nanos) {
        ClosedLoopLoadGenerator loop = new ClosedLoopLoadGenerator(inFlight, request, failure -> {
            onFailure(failure);
            return false;
        });
        long processor = processorNanos();
        ClosedLoopLoadGenerator.Result result = loop.run(nanos);
        processor = processorNanos() - processor;
        loop.drain();
        return BenchmarkSample.of(result.perSecond(), result.latencies(), processor, result.failed(), 0);
    }

    private BenchmarkSample measureRandom(int perSecond, long nanos) throws InterruptedException {
        OpenLoopLoadGenerator loop = new OpenLoopLoadGenerator(
                OpenLoopLoadGenerator.poisson(perSecond, new SplittableRandom()),
                LoadProfile.MOST_IN_FLIGHT,
                request,
                this::onFailure,
                LoadGeneratorClock.REAL);
        long processor = processorNanos();
        OpenLoopLoadGenerator.Result result = loop.run(nanos);
        processor = processorNanos() - processor;
        latencies.add(result.latencies());
        return BenchmarkSample.of(result.perSecond(), result.latencies(), processor, result.failed(), result.unsent());
    }

    /** Remembers the first failure. Failures never abort a measurement. */
    private void onFailure(Throwable failure) {
        if (firstFailure == null) {
            firstFailure = failure;
        }
    }

    /**
     * Returns the total CPU time of this process and its siblings, that is, of all child processes of the benchmark.
     * Siblings that belong to other systems under test are suspended, so they add nothing during a measurement.
     */
    private static long processorNanos() {
        return ProcessHandle.current().parent().stream()
                .flatMap(ProcessHandle::children)
                .flatMap(process -> process.info().totalCpuDuration().stream())
                .mapToLong(Duration::toNanos)
                .sum();
    }
}
