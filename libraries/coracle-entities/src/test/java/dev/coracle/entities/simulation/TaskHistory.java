package dev.coracle.entities.simulation;

import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** Checks the attempts at each task against earlier attempts, across all hosts, restores and copies. Thread-safe. */
final class TaskHistory {
    /**
     * How a task was started. Its input is its unique ID, which alone would make its key differ from all others.
     *
     * @param keyForFixedInput null if the key is not derived from a cause
     */
    private record Origin(Lineage lineage, String keyForFixedInput) {}

    private final Audit audit;
    private final Map<Long, Origin> origins = new HashMap<>();
    private final Map<Long, String> keysByTask = new HashMap<>();
    private final Map<String, Long> tasksByKey = new HashMap<>();
    private final Map<Lineage, String> keysByLineage = new HashMap<>();
    private final Map<Step, Lineage> lineages = new HashMap<>();
    private final Set<Long> retriedByOperator = new HashSet<>();

    /** The earliest start of an attempt, by the task's ID and the number of earlier failures. */
    private final Map<List<Long>, Instant> firstStarts = new HashMap<>();

    /** Whether any task was suspended. A run does not wait five minutes for it, but retries it as an operator. */
    volatile boolean hasSuspension;

    TaskHistory(Audit audit) {
        this.audit = audit;
    }

    synchronized void onStart(long task, String type, long failures, Instant now) {
        audit.require(
                failures < (type.equals(Account.CHARGE.name()) ? Account.CHARGE_ATTEMPTS : 1),
                Promise.TASK_GIVING_UP,
                "task %d is attempted after %d failures",
                task,
                failures);
        if (failures > 0) {
            audit.saw("a task's retry");
            Instant previous = firstStarts.get(List.of(task, failures - 1));
            audit.require(
                    previous != null
                            && (retriedByOperator.contains(task)
                                    || !now.isBefore(previous.plusSeconds(1L << (failures - 1)))),
                    Promise.TASK_RETRIES,
                    "task %d was attempted at %s, and is retried at %s",
                    task,
                    previous,
                    now);
        }
        firstStarts.putIfAbsent(List.of(task, failures), now);
    }

    /** Returns the lineage of a timer or message. A task has that of its result. */
    synchronized Lineage lineageOf(Step step) {
        return lineages.get(step);
    }

    synchronized void onCreated(Step step, Lineage lineage) {
        lineages.put(step, lineage);
    }

    synchronized void onTaskCreated(long task, Lineage lineage, String keyForFixedInput) {
        origins.put(task, new Origin(lineage, keyForFixedInput));
        onCreated(Step.resultOf(task), lineage.withInput(task));
    }

    synchronized void onHandlerCall(long task, String key) {
        String firstKey = keysByTask.computeIfAbsent(task, absent -> key);
        audit.require(firstKey.equals(key), Promise.TASK_KEYS, "task %d has the keys %s and %s", task, firstKey, key);
        requireOnePath(task, key);
        Origin origin = origins.get(task);
        if (origin.keyForFixedInput != null) {
            requireOnePath(task, origin.keyForFixedInput);
        }
        requireOneKey(origin.lineage, Objects.requireNonNullElse(origin.keyForFixedInput, key));
    }

    private void requireOnePath(long task, String key) {
        long firstTask = tasksByKey.computeIfAbsent(key, absent -> task);
        audit.require(
                origins.get(task)
                        .lineage
                        .path()
                        .equals(origins.get(firstTask).lineage.path()),
                Promise.TASK_KEYS,
                "tasks %d and %d have the key %s",
                firstTask,
                task,
                key);
    }

    private void requireOneKey(Lineage lineage, String key) {
        String earlierKey = keysByLineage.computeIfAbsent(lineage, absent -> key);
        audit.require(
                earlierKey.equals(key) || !lineage.keepsKeys(),
                Promise.REPEATED_KEYS,
                "%s has the keys %s and %s",
                lineage,
                earlierKey,
                key);
    }

    synchronized void onOperatorRetry(long task) {
        retriedByOperator.add(task);
    }

    synchronized void onFallback(long task) {
        audit.saw("a task's fallback");
        audit.require(
                firstStarts.containsKey(List.of(task, Account.CHARGE_ATTEMPTS - 1L)),
                Promise.TASK_GIVING_UP,
                "task %d is given up before its last attempt",
                task);
    }
}
