package dev.coracle.race;

import dev.coracle.benchmarks.ClosedLoop;
import dev.coracle.benchmarks.DiskProbe;
import dev.coracle.benchmarks.IndependentCallers;
import dev.coracle.benchmarks.LatencyHistogram;
import dev.coracle.benchmarks.OpenLoop;
import dev.coracle.benchmarks.Waiter;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Generates a load from one thread, and measures it as a {@link Sample}. */
public final class Meter {
    private static final int FIRST_ANSWER_SECONDS = 20;
    private static final int RETRY_MILLIS = 10;

    private final Supplier<CompletableFuture<?>> request;
    private @Nullable Throwable firstFailure;

    /** The latencies of all open-loop runs so far. */
    private final LatencyHistogram latencies = new LatencyHistogram();

    /** Creates a meter that calls {@code request} to send each request. */
    public Meter(Supplier<CompletableFuture<?>> request) {
        this.request = request;
    }

    /** Measures the rate and latency of raw disk syncs in a directory, without any system under test. */
    static Sample measureDisk(Path folder) throws IOException {
        long processor = processorNanos();
        DiskProbe.Syncs syncs = DiskProbe.measure(folder);
        return Sample.of(syncs.perSecond(), syncs.latencies(), processorNanos() - processor, 0, 0);
    }

    /** Runs a load for {@code millis} milliseconds, waits for all responses, and returns the measurement. */
    public Sample measure(Load load, long millis) throws InterruptedException {
        awaitFirstAnswer();
        long nanos = TimeUnit.MILLISECONDS.toNanos(millis);
        Sample sample = switch (load.arrival()) {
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
     * its own response arrives. In contrast, the closed loop of {@link #measure} always waits for the response to the
     * oldest request.
     */
    public Sample measureIndependent(int callers, long millis) throws InterruptedException {
        awaitFirstAnswer();
        IndependentCallers loop = new IndependentCallers(callers, request, this::onFailure);
        long processor = processorNanos();
        ClosedLoop.Result result = loop.run(TimeUnit.MILLISECONDS.toNanos(millis));
        processor = processorNanos() - processor;
        long failed = result.failed() + loop.drain();
        if (result.latencies().count() == 0) {
            throw new IllegalStateException("With " + callers + " callers all requests failed", firstFailure);
        }
        return Sample.of(result.perSecond(), result.latencies(), processor, failed, 0);
    }

    /** The 99th percentile of latency over all open-loop runs, in which requests arrive at random times. */
    public double p99Millis() {
        return latencies.quantile(0.99) / 1e6;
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

    private Sample measureInFlight(int inFlight, long nanos) {
        ClosedLoop loop = new ClosedLoop(inFlight, request, failure -> {
            onFailure(failure);
            return false;
        });
        long processor = processorNanos();
        ClosedLoop.Result result = loop.run(nanos);
        processor = processorNanos() - processor;
        loop.drain();
        return Sample.of(result.perSecond(), result.latencies(), processor, result.failed(), 0);
    }

    private Sample measureRandom(int perSecond, long nanos) throws InterruptedException {
        OpenLoop loop = new OpenLoop(
                OpenLoop.poisson(perSecond, new SplittableRandom()),
                Load.MOST_IN_FLIGHT,
                request,
                this::onFailure,
                Waiter.REAL);
        long processor = processorNanos();
        OpenLoop.Result result = loop.run(nanos);
        processor = processorNanos() - processor;
        latencies.add(result.latencies());
        return Sample.of(result.perSecond(), result.latencies(), processor, result.failed(), result.unsent());
    }

    /** Remembers the first failure. Failures never abort a measurement. */
    private void onFailure(Throwable failure) {
        if (firstFailure == null) {
            firstFailure = failure;
        }
    }

    /**
     * Returns the total CPU time of all child processes of this process's parent, which include this process. The
     * processes of other systems under test are among them. They are suspended, so their CPU time does not grow during
     * a measurement.
     */
    private static long processorNanos() {
        return ProcessHandle.current().parent().stream()
                .flatMap(ProcessHandle::children)
                .flatMap(process -> process.info().totalCpuDuration().stream())
                .mapToLong(Duration::toNanos)
                .sum();
    }
}
