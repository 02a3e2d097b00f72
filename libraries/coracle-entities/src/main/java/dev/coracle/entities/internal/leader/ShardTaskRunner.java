package dev.coracle.entities.internal.leader;

import dev.coracle.entities.TaskHandler;
import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.EntityConstants;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.ShardCountersAndCursors.TaskCounts;
import dev.coracle.entities.internal.format.StoredTask;
import dev.coracle.entities.internal.rows.RowSource;
import dev.coracle.entities.internal.schema.ShardSchemas;
import dev.coracle.entities.internal.schema.TaskDefinition;
import dev.coracle.entities.internal.services.ServiceAndTaskHandlerRegistry;
import dev.coracle.entities.internal.services.TaskConcurrencyLimit;
import dev.coracle.entities.internal.work.UncommittedBatchState;
import dev.coracle.internal.foundation.extension.DecidingStateMachine.Environment;
import dev.coracle.internal.foundation.extension.DecidingStateMachine.Turn;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Runs the tasks that a shard's entities have started, such as calls to external systems. Only the shard's leader runs
 * tasks, and it replicates each outcome in a log entry. A new leader reruns any task whose outcome was not committed.
 * Such a task may have crashed the previous leader, so its start is committed first. Thread-safe.
 */
public final class ShardTaskRunner {
    /** The interval at which the leader looks for a task's handler while the application has not registered one. */
    private static final long HANDLER_POLL_MILLIS = 500;

    private static final long UNKNOWN_TERM = -1;

    private final ShardSchemas schemas;
    private final RowSource applied;
    private final Environment environment;
    private final ServiceAndTaskHandlerRegistry services;
    private final TaskOutcomeWriter outcomes;
    private final SuspendedTaskWarnings suspended = new SuspendedTaskWarnings();

    /**
     * The current execution (attempt) of each task, by task ID. A finished attempt stays in the map until its outcome
     * has been applied to the shard.
     */
    final Map<Long, RunningTaskAttempt<?, ?>> attempts = new LinkedHashMap<>();

    /**
     * This leader's scanners for the queues of pending tasks, by the stored name of the task type.
     */
    private final Map<String, List<TaskQueueScanner>> queues = new HashMap<>();

    /** The term in which this replica leads, 0 if it does not lead, or {@code UNKNOWN_TERM} initially. */
    private volatile long leaderTerm = UNKNOWN_TERM;

    private TaskHandoverHold handover = new TaskHandoverHold();
    private long term;

    /** The highest ID that an earlier leader has assigned. */
    private long inheritedId;

    private volatile long wakeMillis;

    public ShardTaskRunner(
            ShardSchemas schemas,
            String group,
            RowSource applied,
            Environment environment,
            ServiceAndTaskHandlerRegistry services) {
        this.schemas = schemas;
        this.applied = applied;
        this.environment = environment;
        this.services = services;
        outcomes = new TaskOutcomeWriter(schemas, group);
    }

    /**
     * Handles a leadership change by abandoning the tasks that were started in an earlier term. Does not wait for the
     * state machine's thread, which may be blocked.
     *
     * @param newTerm the term in which this replica now leads, or 0 if it does not lead
     */
    public void onLeadership(long newTerm) {
        leaderTerm = newTerm;
        synchronized (attempts) {
            if (term != newTerm) {
                reset();
                handover = new TaskHandoverHold();
            }
        }
    }

    /** Starts no task for the given time, and returns false while a planned handover must wait for an outcome. */
    public boolean finishTasks(long holdNanos) {
        synchronized (attempts) {
            return handover.renew(environment.nanoTime(), holdNanos) >= services.handoverNanos() || attempts.isEmpty();
        }
    }

    public void resumeTasks() {
        synchronized (attempts) {
            handover.resume();
        }
        environment.wake();
    }

    private void reset() {
        queues.values().forEach(scanners -> scanners.forEach(this::withdraw));
        queues.clear();
        attempts.values().forEach(attempt -> attempt.abandon("the leader has changed"));
        attempts.clear();
    }

    /**
     * Starts the tasks that are due, and returns a function that records the outcomes of finished tasks. Each call of
     * that function adds one outcome to {@code batch}, the leader's next log entry, and returns whether more remain.
     * Call this method before anything else changes the batch.
     *
     * @param paused the names of the paused task types
     */
    BooleanSupplier begin(
            UncommittedBatchState batch, Map<String, TaskCounts> counts, Set<String> paused, Turn<?, ?> turn) {
        wakeMillis = Long.MAX_VALUE;
        List<RunningTaskAttempt<?, ?>> known;
        synchronized (attempts) {
            if (term != turn.term()) {
                reset();
                term = turn.term();
                inheritedId = batch.lastId();
            }
            if (counts.isEmpty() && attempts.isEmpty() && queues.isEmpty()) {
                return () -> false;
            }
            known = List.copyOf(attempts.values());
        }
        suspended.refresh(counts.keySet(), applied, turn.term());
        List<RunningTaskAttempt<?, ?>> unwritten = collectUnwritten(known, batch, turn);
        Map<String, TaskCounts> types = new TreeMap<>(counts);
        synchronized (attempts) {
            queues.keySet().forEach(type -> types.putIfAbsent(type, new TaskCounts(0, 0)));
        }
        types.forEach((name, count) -> {
            TaskDefinition<?, ?> type = schemas.own.taskNamed(name);
            if (type != null) {
                boolean mayStart = count.queued() > 0
                        && !tasksAreHeld(turn)
                        && !paused.contains(EntityConstants.ALL_CLASSES)
                        && !paused.contains(name)
                        && !paused.contains(type.name())
                        // Start no new tasks while more tasks have finished than one log entry can record.
                        && unwritten.size() <= ShardBatchBuilder.MAX_ROUNDS;
                startDue(name, type, mayStart, batch, turn, unwritten);
            }
        });
        Iterator<RunningTaskAttempt<?, ?>> next = unwritten.iterator();
        return () -> {
            boolean isWritten = false;
            while (!isWritten && next.hasNext()) {
                RunningTaskAttempt<?, ?> attempt = next.next();
                attempt.wasOffered = attempt.outcome() != null;
                isWritten = attempt.wasOffered
                        ? outcomes.write(attempt, batch)
                        : TaskOutcomeWriter.writeStarts(attempt, attempt.unfinishedStarts(tasksAreHeld(turn)), batch);
                if (!isWritten) {
                    // The outcome is obsolete, for example because the task was canceled. The leader may thus have
                    // nothing to commit and go idle. Schedule a wake-up, so that it discards this attempt and starts
                    // other tasks.
                    wakeIn(1, batch);
                }
            }
            return next.hasNext();
        };
    }

    /**
     * Fails the task attempts that have timed out, and returns those whose outcome or start is not stored yet.
     *
     * <p>A log entry that contains an outcome may be rejected. An attempt is therefore returned again on each call,
     * until its stored task has been updated or removed.
     */
    private List<RunningTaskAttempt<?, ?>> collectUnwritten(
            List<RunningTaskAttempt<?, ?>> known, UncommittedBatchState batch, Turn<?, ?> turn) {
        List<RunningTaskAttempt<?, ?>> unwritten = new ArrayList<>();
        long nowNanos = environment.nanoTime();
        for (RunningTaskAttempt<?, ?> attempt : known) {
            if (attempt.recordsStart && attempt.outcome() == null && !startIfRecorded(attempt, batch, turn)) {
                unwritten.add(attempt);
            }
            if (attempt.hasStarted && attempt.deadlineNanos - nowNanos <= 0) {
                attempt.onTimeout();
            }
            if (attempt.outcome() == null) {
                if (attempt.hasStarted) {
                    wakeIn(TimeUnit.NANOSECONDS.toMillis(attempt.deadlineNanos - nowNanos + 999_999), batch);
                }
            } else if (!attempt.wasOffered || TaskOutcomeWriter.isCurrent(attempt, batch)) {
                unwritten.add(attempt);
            } else {
                synchronized (attempts) {
                    attempts.remove(attempt.task.id());
                }
            }
        }
        return unwritten;
    }

    /** Calls the handler once the start is committed. Returns false if the task's count of starts must be written. */
    private boolean startIfRecorded(RunningTaskAttempt<?, ?> attempt, UncommittedBatchState batch, Turn<?, ?> turn) {
        boolean isCurrent = TaskOutcomeWriter.isCurrent(attempt, batch);
        if (isCurrent
                && Objects.requireNonNull(batch.tasks.get(attempt.row)).unfinishedStarts()
                        != attempt.unfinishedStarts(tasksAreHeld(turn))) {
            return false;
        }
        synchronized (attempts) {
            if (attempt.hasStarted || attempt.outcome() != null || tasksAreHeld(turn)) {
                return true;
            }
            if (isCurrent) {
                attempt.start();
            } else {
                attempt.abandon("the task was canceled");
            }
        }
        return true;
    }

    private <S, I> void startDue(
            String name,
            TaskDefinition<S, I> type,
            boolean mayStart,
            UncommittedBatchState batch,
            Turn<?, ?> turn,
            List<RunningTaskAttempt<?, ?>> unwritten) {
        TaskHandler<S, I> handler = mayStart ? services.handler(type) : null;
        List<TaskQueueScanner> scanners;
        synchronized (attempts) {
            scanners = queues.computeIfAbsent(
                    name,
                    absent -> Stream.of(StoredTask.Queue.values())
                            .map(queue -> new TaskQueueScanner(name, queue, environment::wake))
                            .toList());
        }
        if (handler == null) {
            scanners.forEach(this::withdraw);
            if (mayStart) {
                wakeIn(HANDLER_POLL_MILLIS, batch);
            }
            return;
        }
        scanners.forEach(TaskQueueScanner::beginBatch);
        List<TaskQueueScanner> open = new ArrayList<>(scanners);
        for (int round = 0; !open.isEmpty(); round++) {
            if (round == ShardBatchBuilder.MAX_ROUNDS || (round > 0 && turn.isOver())) {
                wakeIn(1, batch);
                return;
            }
            open.removeIf(queue -> !startNext(queue, type, handler, batch, turn, unwritten));
        }
    }

    /**
     * Starts the next due task of a queue, or skips the task if it has already been started or its entity was deleted.
     * Returns false if no task is due, or if the task type's concurrency limit is reached.
     */
    private <S, I> boolean startNext(
            TaskQueueScanner queue,
            TaskDefinition<S, I> type,
            TaskHandler<S, I> handler,
            UncommittedBatchState batch,
            Turn<?, ?> turn,
            List<RunningTaskAttempt<?, ?>> unwritten) {
        TaskConcurrencyLimit limit = services.limitOf(type);
        byte[] row = queue.firstDue(applied, batch.nowMillis);
        if (row.length == 0) {
            limit.withdraw(queue.requester);
            wakeMillis = Math.min(wakeMillis, queue.dueMillis());
            return false;
        }
        StoredTask task = Objects.requireNonNull(batch.tasks.get(row), "a queue names a task that does not exist");
        boolean hasOwner = batch.timers.hasOwner(row);
        RunningTaskAttempt<S, I> attempt =
                new RunningTaskAttempt<>(row, task, type, handler, schemas, environment, limit);
        synchronized (attempts) {
            if (leaderTerm != turn.term() && leaderTerm != UNKNOWN_TERM) {
                return false;
            }
            long heldNanos = handover.remainingNanos(environment.nanoTime());
            if (heldNanos > 0) {
                limit.withdraw(queue.requester);
                wakeIn(TimeUnit.NANOSECONDS.toMillis(heldNanos) + 1, batch);
                return false;
            }
            if (hasOwner && !attempts.containsKey(task.id())) {
                if (task.needsSuspension()) {
                    attempt.suspend();
                    unwritten.add(attempt);
                } else if (awaitsOtherSuspect(task)) {
                    limit.withdraw(queue.requester);
                    return false;
                } else if (!limit.tryAcquire(queue.requester)) {
                    return false;
                } else if (mayHaveCrashedLeader(task, queue.starts++ < type.concurrency())) {
                    attempt.recordsStart = true;
                    unwritten.add(attempt);
                } else {
                    wakeIn(type.timeout().toMillis(), batch);
                    attempt.start();
                }
                attempts.put(task.id(), attempt);
            }
        }
        queue.skipFirst();
        return true;
    }

    /** Suspended tasks run one at a time. Otherwise a harmless one would always be stopped by the one that crashes. */
    private boolean awaitsOtherSuspect(StoredTask task) {
        return task.suspendedAt() > 0 && attempts.values().stream().anyMatch(other -> other.task.suspendedAt() > 0);
    }

    /** The tasks that an earlier leader was running are at the front of their queues, so a backlog needs no records. */
    private boolean mayHaveCrashedLeader(StoredTask task, boolean isAtFront) {
        return task.unfinishedStarts() > 0 || (isAtFront && task.id() <= inheritedId);
    }

    private static boolean tasksAreHeld(Turn<?, ?> turn) {
        return turn.isHeld() || turn.awaitsRelease();
    }

    private void withdraw(TaskQueueScanner queue) {
        services.limitOf(Objects.requireNonNull(schemas.own.taskNamed(queue.type)))
                .withdraw(queue.requester);
    }

    private void wakeIn(long delayMillis, UncommittedBatchState batch) {
        wakeMillis = Math.min(wakeMillis, batch.nowMillis + delayMillis);
    }

    /**
     * Returns the time at which the leader must next check its tasks, for example because one times out or becomes due.
     */
    long wakeMillis() {
        return wakeMillis;
    }

    /**
     * Tells the queue scanners about the tasks that a newly applied log entry has added, and wakes the leader. The
     * leader may have stopped waiting for this entry, because an entry can be applied after its proposal has timed out.
     */
    public void onApplied(Batch batch) {
        synchronized (attempts) {
            for (Batch.Write write : queues.isEmpty() ? List.<Batch.Write>of() : batch.writes()) {
                suspended.onWrite(write.key());
                if (write.key()[0] == RowKeys.TASK_QUEUES && write.value() != null) {
                    queues.values().forEach(scanners -> scanners.forEach(queue -> queue.onAdded(write.key())));
                }
            }
        }
        environment.wake();
    }

    /** Returns the leader's status warnings about queued tasks, such as tasks that have no handler. */
    public List<String> warnings(Map<String, TaskCounts> counts) {
        List<String> warnings = new ArrayList<>();
        counts.forEach((name, count) -> {
            TaskDefinition<?, ?> type = schemas.own.taskNamed(name);
            String subject = "tasks of the type " + name + " are waiting (" + count.queued() + "), because ";
            String failure = outcomes.repeatedFailure(name);
            suspended.of(name).ifPresent(warnings::add);
            if (type == null) {
                if (!schemas.own.dropsTask(name)) {
                    warnings.add(subject + "this version does not list that type with EntityType.task");
                }
            } else if (services.isRunning() && services.handler(type) == null) {
                warnings.add(
                        subject + "this host has no handler for them. Register one with EntityHost.handler, or as a"
                                + " TaskHandlerBean, for the same Task constant that the entity type lists");
            } else if (services.limitOf(type).blockingThreads() > 0) {
                warnings.add(subject + services.limitOf(type).blockingThreads() + " attempts ignore their interrupt."
                        + " Give the handler's calls a timeout, and restart this host");
            } else if (count.retrying() > 0 && failure != null) {
                warnings.add("tasks of the type " + name + " keep failing, and are retried with backoff ("
                        + count.retrying() + "): " + failure);
            }
        });
        return warnings;
    }
}
