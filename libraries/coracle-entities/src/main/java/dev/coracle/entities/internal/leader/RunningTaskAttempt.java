package dev.coracle.entities.internal.leader;

import dev.coracle.RequestObserver;
import dev.coracle.entities.Command;
import dev.coracle.entities.TaskAttempt;
import dev.coracle.entities.TaskHandler;
import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.EntityStringValidator;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.StoredTask;
import dev.coracle.entities.internal.schema.ShardSchemas;
import dev.coracle.entities.internal.schema.TaskDefinition;
import dev.coracle.entities.internal.services.TaskConcurrencyLimit;
import dev.coracle.internal.foundation.extension.DecidingStateMachine.Environment;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One attempt to run a task, from its start until the shard has committed its outcome. Until it has an outcome, the
 * attempt counts toward the concurrency limit of its task type. Thread-safe.
 */
final class RunningTaskAttempt<S, I> implements Runnable {
    /**
     * The outcome of an attempt to run a task.
     *
     * @param command the encoded command that the handler returned, or null
     * @param failure the reason why the attempt failed, or null if it succeeded
     * @param cause the exception behind the failure, or null
     */
    record Outcome(
            Kind kind,
            byte @Nullable [] command,
            @Nullable String failure,
            @Nullable Throwable cause) {
        enum Kind {
            SUCCEEDED,
            FAILED,
            /** The handler could not be called, so this failure does not count toward giving up. */
            NOT_CALLED,
            /** The handler's command cannot be stored, so a retry would only repeat the work. */
            TOO_LARGE,
            /** The task was not started, because it may be crashing its leaders. */
            SUSPENDED
        }

        /** A generic failure. It is preallocated so that an attempt can end even if the heap is full. */
        static final Outcome UNEXPLAINED = failed("the handler failed");

        static Outcome failed(String reason) {
            return failed(Kind.FAILED, reason, null);
        }

        static Outcome failed(Kind kind, String reason, @Nullable Throwable cause) {
            return new Outcome(
                    kind, null, EntityStringValidator.shortened(reason, EntityStringValidator.MAX_REASON_CHARS), cause);
        }
    }

    final byte[] row;
    final StoredTask task;
    final TaskDefinition<S, I> type;
    private final TaskHandler<S, I> handler;
    private final ShardSchemas schemas;
    private final Environment environment;
    private final TaskConcurrencyLimit limit;

    // Guarded by this.
    private @Nullable Thread thread;
    private @Nullable Outcome outcome;

    /**
     * Whether the leader has tried to add this attempt's outcome to a batch of changes. Used only on the applier
     * thread.
     */
    boolean wasOffered;

    /** Whether the start must be committed before the handler is called. Used only on the applier thread. */
    boolean recordsStart;

    volatile boolean hasStarted;

    /** Set by {@link #start}, and used only on the applier thread. */
    long deadlineNanos;

    RunningTaskAttempt(
            byte[] row,
            StoredTask task,
            TaskDefinition<S, I> type,
            TaskHandler<S, I> handler,
            ShardSchemas schemas,
            Environment environment,
            TaskConcurrencyLimit limit) {
        this.row = row;
        this.task = task;
        this.type = type;
        this.handler = handler;
        this.schemas = schemas;
        this.environment = environment;
        this.limit = limit;
    }

    /** Ends this attempt before it has taken a slot. */
    synchronized void suspend() {
        outcome = new Outcome(Outcome.Kind.SUSPENDED, null, null, null);
    }

    /**
     * Returns the number of unfinished starts that the task's row should have. A planned handover takes this start back,
     * unless the handler itself has caused the handover, by calling {@code System.exit}.
     */
    int unfinishedStarts(boolean isHandingOver) {
        return task.unfinishedStarts() + (!isHandingOver || isExiting() ? 1 : 0);
    }

    /** Fails this attempt, unless its handler is exiting the JVM. That must count as a crash, however long it takes. */
    void onTimeout() {
        if (isExiting()) {
            deadlineNanos = environment.nanoTime() + type.timeout().toNanos();
        } else {
            abandon("the attempt timed out after " + type.timeout().toMillis() + " ms");
        }
    }

    private synchronized boolean isExiting() {
        return thread != null
                && Stream.of(thread.getStackTrace())
                        .anyMatch(frame -> frame.getClassName().equals("java.lang.Runtime")
                                && frame.getMethodName().equals("exit"));
    }

    void start() {
        hasStarted = true;
        deadlineNanos = environment.nanoTime() + type.timeout().toNanos();
        if (limit.isStillHanging(task.idempotencyKey())) {
            finish(Outcome.failed("an earlier attempt has timed out and has not returned yet"));
            return;
        }
        try {
            environment.blockingExecutor().execute(this);
        } catch (RejectedExecutionException | OutOfMemoryError noThread) {
            finish(Outcome.failed(Outcome.Kind.NOT_CALLED, StoredTask.NO_THREAD + noThread, noThread));
        }
    }

    synchronized @Nullable Outcome outcome() {
        return outcome;
    }

    @Override
    public void run() {
        synchronized (this) {
            thread = Thread.currentThread();
            if (outcome != null) {
                thread.interrupt();
            }
        }
        Outcome result = Outcome.UNEXPLAINED;
        RequestObserver.Trace trace = null;
        try {
            trace = environment.traceTask(type.name(), task.countedFailures() + 1);
            result = attempt();
        } finally {
            boolean isInTime = finish(result);
            if (trace != null) {
                trace.onEnd(
                        !isInTime ? "TIMED_OUT" : result.failure == null ? RequestObserver.Trace.OK : "APPLICATION");
            }
        }
    }

    private Outcome attempt() {
        I input;
        try {
            input = input();
        } catch (Throwable e) {
            return Outcome.failed(
                    Outcome.Kind.NOT_CALLED, StoredTask.UNDECODABLE_INPUT + EntityStringValidator.describe(e), e);
        }
        try {
            Command<S, ?> command = handler.run(
                    input,
                    new TaskAttempt(
                            RowKeys.entityOf(row),
                            RowKeys.nameOfTask(row),
                            task.idempotencyKey(),
                            task.countedFailures() + 1));
            byte[] encoded = command == null ? null : schemas.encodeTimer(command);
            if (encoded != null && encoded.length > Batch.MAX_COMMAND_BYTES) {
                return Outcome.failed(
                        Outcome.Kind.TOO_LARGE,
                        "the handler has finished, but its command has " + encoded.length
                                + " bytes, and must not exceed " + Batch.MAX_COMMAND_BYTES
                                + ". Return a reference to large data instead",
                        null);
            }
            return new Outcome(Outcome.Kind.SUCCEEDED, encoded, null, null);
        } catch (Throwable e) {
            return Outcome.failed(Outcome.Kind.FAILED, "the handler threw " + EntityStringValidator.describe(e), e);
        }
    }

    I input() {
        return type.inputClass().cast(schemas.decodeTaskInput(task));
    }

    /** Records the handler's outcome. Returns false if the attempt had been abandoned. */
    private boolean finish(Outcome result) {
        boolean isInTime;
        synchronized (this) {
            if (thread != null) {
                thread = null;
                // A timeout may have interrupted this thread. Clear the flag, so that it does not affect the thread's
                // next task.
                Thread.interrupted();
            }
            isInTime = outcome == null;
            outcome = isInTime ? result : outcome;
        }
        if (isInTime) {
            limit.release(task.isRetry());
            environment.wake();
        } else {
            limit.onAbandonedReturn(task.idempotencyKey());
        }
        return isInTime;
    }

    /**
     * Fails this attempt, interrupts its handler, and stops counting it toward the concurrency limit. Does nothing if
     * the attempt has already ended.
     */
    synchronized void abandon(String reason) {
        if (outcome == null) {
            outcome = Outcome.failed(reason);
            if (hasStarted) {
                limit.abandon(task.isRetry(), task.idempotencyKey());
            } else {
                limit.release(task.isRetry());
            }
            if (thread != null) {
                thread.interrupt();
            }
        }
    }
}
