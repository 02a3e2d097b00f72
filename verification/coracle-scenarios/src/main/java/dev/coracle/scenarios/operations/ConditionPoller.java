package dev.coracle.scenarios.operations;

import dev.coracle.internal.foundation.world.World;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.Violation;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Lets the test's simulated operator wait for conditions and retry calls. Works in both simulated and real time. */
final class ConditionPoller implements AutoCloseable {
    private static final int PATIENCE_TICKS = 6_000;
    private static final int RETRY_TICKS = 5;

    private final TestClusterMachines site;
    private final Supplier<List<String>> findings;
    private final World.Worker timers;

    /**
     * Creates a poller that measures time on the test machines' clock.
     *
     * @param findings supplies the violations found so far; any violation aborts all waiting, because the awaited
     *     condition may then never hold
     */
    ConditionPoller(TestClusterMachines site, Supplier<List<String>> findings) {
        this.site = site;
        this.findings = findings;
        timers = site.world().threads().worker("operator");
    }

    void after(int ticks, Runnable task) {
        timers.schedule(task, ticks * site.tick().toNanos());
    }

    void pause(int ticks) {
        CompletableFuture<Boolean> over = new CompletableFuture<>();
        after(ticks, () -> over.complete(true));
        get(over);
        requireNone(findings.get());
    }

    static void requireNone(List<String> findings) {
        if (!findings.isEmpty()) {
            throw new Violation(
                    Invariant.LOSSES_ARE_REPORTED,
                    findings.stream().limit(5).collect(Collectors.joining("\n  ")),
                    null);
        }
    }

    <T extends @Nullable Object> T get(CompletableFuture<T> future) {
        try {
            site.world().threads().await(future);
        } catch (InterruptedException e) {
            throw new AssertionError("the run has ended", e);
        }
        return future.join();
    }

    /** Makes a call once, and returns whether it succeeded. */
    boolean attempt(String what, Supplier<CompletableFuture<?>> call) {
        try {
            get(call.get());
            site.note(what);
            return true;
        } catch (CompletionException e) {
            site.note(what + " fails: " + e.getCause());
            return false;
        }
    }

    /** Retries a call until it succeeds, and returns its result. */
    <T extends @Nullable Object> T call(String what, Supplier<CompletableFuture<T>> call) {
        return insist(what, () -> get(call.get()));
    }

    /** Retries a step until it completes without an exception, and returns its result. */
    <T extends @Nullable Object> T insist(String what, Callable<T> step) {
        long beginNanos = site.world().clock().nanoTime();
        String last = "";
        while (true) {
            try {
                return step.call();
            } catch (Exception e) {
                if (site.world().clock().nanoTime() - beginNanos
                        > PATIENCE_TICKS * site.tick().toNanos()) {
                    throw new Violation(Invariant.RECOVERY, what + " does not succeed: " + e, e);
                }
                if (!last.equals(e.toString())) {
                    last = e.toString();
                    site.note(what + " is repeated: " + e.getMessage());
                }
            }
            pause(RETRY_TICKS);
        }
    }

    /** Waits until {@code obstacles} returns an empty collection. */
    void untilNone(String what, Callable<Collection<?>> obstacles) {
        insist(what, () -> {
            Collection<?> found = obstacles.call();
            if (!found.isEmpty()) {
                throw new IOException(found.toString());
            }
            return true;
        });
    }

    @Override
    public void close() {
        timers.close();
    }
}
