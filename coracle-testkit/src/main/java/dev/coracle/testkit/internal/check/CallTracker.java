package dev.coracle.testkit.internal.check;

import dev.coracle.RaftException;
import dev.coracle.node.StorageException;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.base.BugError;
import dev.coracle.testkit.internal.base.BugException;
import dev.coracle.testkit.internal.base.ViolationSink;
import dev.coracle.testkit.internal.world.SimProcess;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Makes calls of the public API inside simulated processes, and checks that each call ends by its deadline. A call's
 * name consists of its class, its method and its number of parameters, such as {@code Raft.read/3}.
 */
public final class CallTracker {
    /** How long after its deadline a call may still take to fail, not counting pauses of its process. */
    private static final long GRACE_NANOS = 100_000_000;

    /** A call that blocks its thread. */
    public interface Blocking<T> {
        T call() throws IOException, StorageException;
    }

    private record Pending(SimProcess process, String name, CompletableFuture<?> outcome) {}

    private final ViolationSink violations;
    private final Set<String> made = new TreeSet<>();
    private final Set<Pending> pending = new LinkedHashSet<>();

    public CallTracker(ViolationSink violations) {
        this.violations = violations;
    }

    /** Returns the names of all calls that were made so far. */
    public Set<String> made() {
        return new TreeSet<>(made);
    }

    /** Returns the names of the calls that are still pending in live processes. */
    public List<String> pending() {
        pending.removeIf(call -> call.process.hasEnded());
        return pending.stream().map(Pending::name).toList();
    }

    /**
     * Schedules an asynchronous call in the process, and checks that it ends within its timeout. The returned future
     * never completes if the process ends first.
     */
    public <T extends @Nullable Object> CompletableFuture<T> make(
            SimProcess process,
            String name,
            Duration timeout,
            Supplier<? extends CompletableFuture<? extends T>> call) {
        CompletableFuture<T> outcome = new CompletableFuture<>();
        process.after(0, () -> {
            watch(new Pending(process, name, outcome), timeout);
            try {
                var unused = call.get().whenComplete((result, failure) -> {
                    if (failure == null) {
                        outcome.complete(result);
                    } else {
                        outcome.completeExceptionally(failure);
                    }
                });
            } catch (BugException | BugError e) {
                // The application's validation of the command threw on the calling thread, so no future was returned.
                outcome.completeExceptionally(e);
            }
        });
        return outcome;
    }

    /** Makes a blocking call on a new thread of the process, and checks that it ends within its timeout. */
    public <T> CompletableFuture<T> block(SimProcess process, String name, Duration timeout, Blocking<T> call) {
        CompletableFuture<T> outcome = new CompletableFuture<>();
        process.start(() -> {
            watch(new Pending(process, name, outcome), timeout);
            try {
                outcome.complete(call.call());
            } catch (IOException | StorageException | RaftException e) {
                outcome.completeExceptionally(e);
            }
        });
        return outcome;
    }

    /** Schedules a non-blocking call without a result in the process, and records the call's name. */
    public void run(SimProcess process, String name, Runnable call) {
        made.add(name);
        process.after(0, call);
    }

    /**
     * Passes the outcome of a call to {@code done} or {@code failed}. Unlike with {@code whenComplete}, an exception
     * from these callbacks is reported as a violation.
     */
    public <T extends @Nullable Object> void onEnd(
            CompletableFuture<T> call, Consumer<T> done, Consumer<RaftException> failed) {
        var unused = call.whenComplete((result, failure) -> {
            try {
                if (failure == null) {
                    done.accept(result);
                } else {
                    failed.accept(RaftException.of(failure));
                }
            } catch (ClassCastException e) {
                violations.report(
                        Invariant.CERTAINTY, "a call ended with the result of another one: " + e.getMessage());
            } catch (RuntimeException e) {
                violations.report(Invariant.SIMULATION, "checking the outcome of a call failed: " + e);
            }
        });
    }

    /** Records that an API method was called, for test coverage. Unlike {@code watch}, it checks no deadline. */
    public void note(String name) {
        made.add(name);
    }

    /** Checks that {@code outcome}, the future of a call that was already made, completes within {@code timeout}. */
    public void watch(SimProcess process, String name, Duration timeout, CompletableFuture<?> outcome) {
        watch(new Pending(process, name, outcome), timeout);
    }

    private void watch(Pending call, Duration timeout) {
        made.add(call.name);
        pending.add(call);
        var unused = call.outcome.whenComplete((result, failure) -> pending.remove(call));
        Runnable check = () -> {
            if (!call.outcome.isDone()) {
                violations.report(
                        Invariant.EVERY_REQUEST_ENDS,
                        call.name + " at " + call.process.host().address() + " has outlived its timeout of " + timeout);
            }
        };
        // Wait an eighth longer than the timeout, because the host's clock may be slow by a tenth.
        call.process.after(timeout.toNanos() * 9 / 8, () -> call.process.afterUnpaused(GRACE_NANOS, check));
    }
}
