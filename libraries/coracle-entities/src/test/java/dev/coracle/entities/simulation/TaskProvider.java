package dev.coracle.entities.simulation;

import dev.coracle.entities.TaskAttempt;
import dev.coracle.internal.foundation.world.World;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * The external system that the task handlers of one host call. It fails, hangs and responds late. A simulated handler
 * cannot block, so a slow attempt waits before its handler is called.
 *
 * <p>This object's lock serializes the host's turns, attempts and leadership changes, so that the checks of a
 * {@link TaskWitness} also hold on real threads.
 */
final class TaskProvider {
    /** The limit on attempts that never return. Many of them would rightly stop all tasks of the host. */
    private static final int MAX_HANGING = 3;

    /** The host's replicas that have taken a turn as the leader of their current term. */
    final Set<TaskWitness> leaders = new LinkedHashSet<>();

    private final Audit audit;
    private final Random random;
    private final World.Worker timers;
    private int hanging;

    /** Learns whether the running attempt's handler was interrupted. */
    private Consumer<Boolean> onHandlerCall;

    TaskProvider(Audit audit, Random random, World.Worker timers) {
        this.audit = audit;
        this.random = random;
        this.timers = timers;
    }

    /** Runs an attempt on the host's executor: immediately, within its timeout, after its timeout, or never. */
    synchronized void submit(Runnable attempt, Executor executor, Consumer<Boolean> listener) {
        Runnable observed = () -> {
            synchronized (this) {
                onHandlerCall = listener;
                attempt.run();
            }
        };
        long timeoutNanos = Account.TASK_TIMEOUT.toNanos();
        int choice = random.nextInt(20);
        if (choice == 0 && hanging < MAX_HANGING) {
            audit.saw("a hanging attempt");
            hanging++;
        } else if (choice < 10) {
            long delayNanos = random.nextLong(timeoutNanos) + (choice < 4 ? timeoutNanos : 0);
            timers.schedule(() -> executor.execute(observed), delayNanos);
        } else {
            executor.execute(observed);
        }
    }

    /** The handler of both task types. An interrupted attempt returns a command that the audit does not expect. */
    synchronized Step handle(long task, TaskAttempt attempt) throws IOException {
        boolean isInterrupted = Thread.currentThread().isInterrupted();
        onHandlerCall.accept(isInterrupted);
        audit.tasks.onHandlerCall(task, attempt.idempotencyKey());
        if (isInterrupted) {
            audit.saw("a late attempt");
            return new Step(task, Step.Kind.RESULT, 0, 0, 0, "late");
        }
        return switch (random.nextInt(16)) {
            case 0, 1 -> throw new IOException("the provider is down");
            case 2 -> throw new StackOverflowError(Rules.BUG);
            case 3 -> {
                audit.onRefusedOrDiscarded(Step.resultOf(task));
                yield null;
            }
            default -> Step.resultOf(task);
        };
    }
}
