package dev.coracle.entities.internal.leader;

import dev.coracle.effects.DecidingStateMachine.Environment;
import dev.coracle.effects.DecidingStateMachine.Turn;
import dev.coracle.entities.EntityAdmin;
import dev.coracle.entities.TaskHandler;
import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.ShardCountersAndCursors.TaskCounts;
import dev.coracle.entities.internal.format.StoredTask;
import dev.coracle.entities.internal.rows.RowSource;
import dev.coracle.entities.internal.schema.ShardSchemas;
import dev.coracle.entities.internal.schema.TaskDefinition;
import dev.coracle.entities.internal.services.ServiceAndTaskHandlerRegistry;
import dev.coracle.entities.internal.services.TaskConcurrencyLimit;
import dev.coracle.entities.internal.work.UncommittedBatchState;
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

/**
 * Runs a shard's tasks on its leader, and adds the outcome of each attempt to the leader's next batch of changes. The
 * start of an attempt is not logged, so a new leader repeats each attempt whose outcome was not committed. Thread-safe.
 */
public final class ShardTaskRunner {
    /** The interval at which the leader checks whether a missing task handler has been registered. */
    private static final long HANDLER_POLL_MILLIS = 500;

    private static final long UNKNOWN_TERM = -1;

    private final ShardSchemas schemas;
    private final RowSource applied;
    private final Environment environment;
    private final ServiceAndTaskHandlerRegistry services;
    private final TaskOutcomeWriter outcomes;

    /** The task attempts that are running, or whose outcomes are not yet applied to the shard, by task ID. */
    private final Map<Long, RunningTaskAttempt<?, ?>> attempts = new LinkedHashMap<>();

    /**
     * The task queues that this leader has used, by the name under which the task type is stored. Each type has one
     * queue for first attempts and one for retries.
     */
    private final Map<String, List<TaskQueueScanner>> queues = new HashMap<>();

    /** The term in which this replica leads, or 0. */
    private volatile long leaderTerm = UNKNOWN_TERM;

    private long term;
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
     * Abandons the attempts of an earlier term. This method does not wait for the applier thread, which may be blocked.
     *
     * @param newTerm the term in which this replica now leads, or 0
     */
    public void onLeadership(long newTerm) {
        leaderTerm = newTerm;
        synchronized (attempts) {
            if (term != newTerm) {
                reset();
            }
        }
    }

    private void reset() {
        queues.values().forEach(pair -> pair.forEach(this::withdraw));
        queues.clear();
        attempts.values().forEach(attempt -> attempt.abandon("the leader has changed"));
        attempts.clear();
    }

    /**
     * Starts the tasks that are due. Each call of the returned supplier adds one finished attempt's outcome to the
     * batch, and returns whether more remain. Call this method before anything else changes the batch.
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
            }
            if (counts.isEmpty() && attempts.isEmpty() && queues.isEmpty()) {
                return () -> false;
            }
            known = List.copyOf(attempts.values());
        }
        List<RunningTaskAttempt<?, ?>> ended = collectEnded(known, batch);
        Map<String, TaskCounts> types = new TreeMap<>(counts);
        synchronized (attempts) {
            queues.keySet().forEach(type -> types.putIfAbsent(type, new TaskCounts(0, 0)));
        }
        types.forEach((name, count) -> {
            TaskDefinition<?, ?> type = schemas.own.taskNamed(name);
            if (type != null) {
                boolean mayStart = count.queued() > 0
                        && !turn.isHeld()
                        && !paused.contains(EntityAdmin.ALL_CLASSES)
                        && !paused.contains(name)
                        && !paused.contains(type.name())
                        // Start no new tasks while too many outcomes are waiting to be written.
                        && ended.size() <= ShardBatchBuilder.MAX_ROUNDS;
                startDue(name, type, mayStart, batch, turn);
            }
        });
        Iterator<RunningTaskAttempt<?, ?>> next = ended.iterator();
        return () -> {
            boolean isWritten = false;
            while (!isWritten && next.hasNext()) {
                RunningTaskAttempt<?, ?> attempt = next.next();
                attempt.wasOffered = true;
                isWritten = outcomes.write(attempt, batch);
                if (!isWritten) {
                    // This task attempt is obsolete. Wake the leader again shortly, to discard the attempt and start
                    // other tasks. Nothing else would wake it if there are no changes to commit.
                    wakeIn(1, batch);
                }
            }
            return next.hasNext();
        };
    }

    /**
     * Times out overdue attempts, and returns the attempts whose outcomes still have to be written. A batch that
     * contains an outcome may be rejected, so an attempt is discarded only once its task's row has changed. To save
     * time, that row is checked only if the outcome was already passed to an earlier batch.
     */
    private List<RunningTaskAttempt<?, ?>> collectEnded(
            List<RunningTaskAttempt<?, ?>> known, UncommittedBatchState batch) {
        List<RunningTaskAttempt<?, ?>> ended = new ArrayList<>();
        long nowNanos = environment.nanoTime();
        for (RunningTaskAttempt<?, ?> attempt : known) {
            if (attempt.deadlineNanos - nowNanos <= 0) {
                attempt.abandon(
                        "the attempt timed out after " + attempt.type.timeout().toMillis() + " ms");
            }
            if (attempt.outcome() == null) {
                wakeIn(TimeUnit.NANOSECONDS.toMillis(attempt.deadlineNanos - nowNanos + 999_999), batch);
            } else if (!attempt.wasOffered || TaskOutcomeWriter.isCurrent(attempt, batch)) {
                ended.add(attempt);
            } else {
                synchronized (attempts) {
                    attempts.remove(attempt.task.id());
                }
            }
        }
        return ended;
    }

    private <S, I> void startDue(
            String name, TaskDefinition<S, I> type, boolean mayStart, UncommittedBatchState batch, Turn<?, ?> turn) {
        TaskHandler<S, I> handler = mayStart ? services.handler(type) : null;
        List<TaskQueueScanner> pair;
        synchronized (attempts) {
            pair = queues.computeIfAbsent(
                    name,
                    absent -> List.of(
                            new TaskQueueScanner(name, false, environment::wake),
                            new TaskQueueScanner(name, true, environment::wake)));
        }
        if (handler == null) {
            pair.forEach(this::withdraw);
            if (mayStart) {
                wakeIn(HANDLER_POLL_MILLIS, batch);
            }
            return;
        }
        List<TaskQueueScanner> open = new ArrayList<>(pair);
        for (int round = 0; !open.isEmpty(); round++) {
            if (round == ShardBatchBuilder.MAX_ROUNDS || (round > 0 && turn.isOver())) {
                wakeIn(1, batch);
                return;
            }
            open.removeIf(queue -> !startNext(queue, type, handler, batch, turn));
        }
    }

    /**
     * Starts or skips the first task of a queue. Returns false if no task is due, or if the task type's concurrency
     * limit is reached.
     */
    private <S, I> boolean startNext(
            TaskQueueScanner queue,
            TaskDefinition<S, I> type,
            TaskHandler<S, I> handler,
            UncommittedBatchState batch,
            Turn<?, ?> turn) {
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
            if (hasOwner && !attempts.containsKey(task.id())) {
                if (!limit.tryAcquire(queue.requester)) {
                    return false;
                }
                attempts.put(task.id(), attempt);
                wakeIn(type.timeout().toMillis(), batch);
                attempt.start();
            }
        }
        queue.skipFirst();
        return true;
    }

    private void withdraw(TaskQueueScanner queue) {
        services.limitOf(Objects.requireNonNull(schemas.own.taskNamed(queue.type)))
                .withdraw(queue.requester);
    }

    private void wakeIn(long delayMillis, UncommittedBatchState batch) {
        wakeMillis = Math.min(wakeMillis, batch.nowMillis + delayMillis);
    }

    /** Returns the time at which an attempt times out or a task becomes due. */
    long wakeMillis() {
        return wakeMillis;
    }

    /**
     * Adds the tasks from a newly applied log entry to the queues, and wakes the leader. The leader may be idle,
     * because an entry can still be applied after its proposal has timed out.
     */
    public void onApplied(Batch batch) {
        synchronized (attempts) {
            for (Batch.Write write : queues.isEmpty() ? List.<Batch.Write>of() : batch.writes()) {
                if (write.key()[0] == RowKeys.TASK_QUEUES && write.value() != null) {
                    queues.values().forEach(pair -> pair.forEach(queue -> queue.onAdded(write.key())));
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
