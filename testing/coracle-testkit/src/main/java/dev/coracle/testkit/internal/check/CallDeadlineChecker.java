package dev.coracle.testkit.internal.check;

import dev.coracle.RaftException;
import dev.coracle.node.StorageException;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.base.SimulatedBugError;
import dev.coracle.testkit.internal.base.SimulatedBugException;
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
 * Calls Coracle's public API inside simulated processes, and checks that each call ends by its deadline. Each call is
 * recorded under a name such as {@code Raft.read/3}, which gives the class, the method and the number of parameters.
 */
public final class CallDeadlineChecker {
    /**
     * The extra time that a call gets after its deadline, before the call is reported as hanging. Time during which the
     * calling process is paused does not count.
     */
    private static final long GRACE_NANOS = 100_000_000;

    /** A call that blocks its thread. */
    public interface Blocking<T> {
        T call() throws IOException, StorageException;
    }

    private record Pending(SimProcess process, String name, CompletableFuture<?> outcome) {}

    private final ViolationSink violations;
    private final Set<String> made = new TreeSet<>();
    private final Set<Pending> pending = new LinkedHashSet<>();

    public CallDeadlineChecker(ViolationSink violations) {
        this.violations = violations;
    }

    /** Returns the names of all API methods that were called so far, such as {@code Raft.read/3}. */
    public Set<String> made() {
        return new TreeSet<>(made);
    }

    /** Returns the names of the calls that are still pending in live processes. */
    public List<String> pending() {
        pending.removeIf(call -> call.process.hasEnded());
        return pending.stream().map(Pending::name).toList();
    }

    /**
     * Schedules an asynchronous API call in {@code process}, and checks that the call ends within {@code timeout}. The
     * returned future gets the call's outcome. That future never completes if the process ends before the call does.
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
            } catch (SimulatedBugException | SimulatedBugError e) {
                // The call threw instead of returning a future. Commands are validated on the calling thread, so this
                // happens when a simulated bug makes the validation throw.
                outcome.completeExceptionally(e);
            }
        });
        return outcome;
    }

    /** Makes a blocking API call on a new thread of {@code process}, and checks that the call ends in time. */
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

    /**
     * Schedules an API call in {@code process}, and records {@code name} for test coverage. Use this for calls that
     * neither block nor return a result.
     */
    public void run(SimProcess process, String name, Runnable call) {
        made.add(name);
        process.after(0, call);
    }

    /**
     * When {@code call} completes, passes its result to {@code done} or its exception to {@code failed}. If either
     * callback throws, this method reports an invariant violation. A plain {@code whenComplete} would hide that
     * exception.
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

    /**
     * Records that the named API method was called, so that tests can check which methods a simulation has covered. The
     * call's deadline is not checked.
     */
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
        // Wait an eighth longer than the timeout. The call measures its timeout on its host's clock, which may run up
        // to 10% slow.
        call.process.after(timeout.toNanos() * 9 / 8, () -> call.process.afterUnpaused(GRACE_NANOS, check));
    }
}
