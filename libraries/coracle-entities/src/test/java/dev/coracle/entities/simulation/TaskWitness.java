package dev.coracle.entities.simulation;

import dev.coracle.entities.EntityAdmin;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.RowValueFormats;
import dev.coracle.entities.internal.format.ShardRequest;
import dev.coracle.entities.internal.format.StoredTask;
import dev.coracle.entities.internal.leader.SubmittedAttempt;
import dev.coracle.entities.internal.rows.RowSource;
import dev.coracle.entities.internal.shard.ShardAccess;
import dev.coracle.entities.internal.shard.ShardStateMachine;
import dev.coracle.internal.foundation.extension.DecidingStateMachine.Environment;
import dev.coracle.internal.foundation.extension.DecidingStateMachine.Turn;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * The environment of one replica. It checks which attempts the replica starts and which tasks it leaves waiting, and passes
 * the attempts to the {@link TaskProvider}. Guarded by the provider.
 */
final class TaskWitness implements Environment {
    private static final long TIMEOUT_NANOS = Account.TASK_TIMEOUT.toNanos();
    private static final long HANDOVER_NANOS = TimeUnit.SECONDS.toNanos(20);

    private record Queue(String type, boolean isRetry) {
        static Queue of(StoredTask task) {
            return new Queue(task.type(), task.isRetry());
        }
    }

    /** An attempt whose timeout began between the start of its turn and its submission. */
    private record Attempt(StoredTask task, long turnNanos, long submitNanos) {}

    private final ShardStateMachine shard;
    private final Environment member;
    private final Audit audit;
    private final TaskProvider provider;

    /** The attempts that have not run, unless they have certainly been abandoned. */
    private final List<Attempt> open = new ArrayList<>();

    /** The IDs and due times of the tasks that were attempted in this term. */
    private final Set<List<Long>> attempted = new HashSet<>();

    /** The queues in which the last turn left a due task. The host may reserve a slot for each. */
    private Set<Queue> waiting = Set.of();

    /** A handover's hold on new tasks, which expires between the two times. */
    private record Hold(long earliestEndNanos, long latestEndNanos) {}

    private Hold hold;

    /** The highest ID that an earlier leader has assigned, or null before the first turn of a term. */
    private Long inheritedId;

    /** When the first handover of this term began, or null. */
    private Long handoverNanos;

    private long term;
    private Turn<?, ?> turn;
    private long turnNanos;
    private Life life;
    private Past past;

    TaskWitness(ShardStateMachine shard, Environment member, Audit audit, TaskProvider provider) {
        this.shard = shard;
        this.member = member;
        this.audit = audit;
        this.provider = provider;
    }

    void onLeadership(long newTerm) {
        if (newTerm != term) {
            term = newTerm;
            hold = null;
            handoverNanos = null;
            inheritedId = null;
            open.clear();
            attempted.clear();
            waiting = Set.of();
            provider.leaders.remove(this);
        }
    }

    boolean finishTasks(long holdNanos) {
        long beforeNanos = nanoTime();
        boolean mayTransfer = shard.finishTasks(holdNanos);
        hold = new Hold(beforeNanos + holdNanos, nanoTime() + holdNanos);
        handoverNanos = handoverNanos == null ? beforeNanos : handoverNanos;
        if (!mayTransfer) {
            audit.saw("a handover that waits for a task");
        } else if (nanoTime() - handoverNanos < HANDOVER_NANOS) {
            audit.require(
                    open.stream().allMatch(attempt -> nanoTime() - attempt.turnNanos >= TIMEOUT_NANOS),
                    Promise.TASK_HANDOVER,
                    "%s hands over while it runs %s",
                    life,
                    open);
        }
        return mayTransfer;
    }

    void resumeTasks() {
        hold = null;
        shard.resumeTasks();
    }

    /** @param currentLife null in a cluster that only tries a release */
    void beforeTurn(Turn<?, ?> next, Life currentLife, Past applied) {
        turn = next;
        turnNanos = nanoTime();
        life = currentLife;
        past = applied;
        provider.leaders.add(this);
        inheritedId = inheritedId == null ? shard.state().head().progress().lastId() : inheritedId;
        open.removeIf(attempt -> turnNanos - attempt.submitNanos >= TIMEOUT_NANOS);
        if (life != null) {
            Account.KEYS.forEach(entity -> past.of(entity)
                    .tasks
                    .forEach((name, result) -> audit.require(
                            isStored(entity, name) || audit.mayBeGone(result),
                            Promise.TASK_COMPLETION,
                            "%s has lost %s",
                            life,
                            result)));
        }
    }

    private boolean isStored(String entity, String name) {
        RowSource rows = ShardAccess.rowsOf(shard);
        RowValueFormats.State owner = rows.get(RowKeys.state(entity), RowValueFormats.STATE);
        byte[] row = RowKeys.with(RowKeys.tasks(entity, owner == null ? 0 : owner.incarnation()), name);
        return rows.get(row) != null || rows.get(RowKeys.resultTimerOf(row)) != null;
    }

    private void onSubmit(Runnable runnable) {
        SubmittedAttempt submitted = SubmittedAttempt.of(runnable);
        StoredTask task = submitted.task();
        long id = (Long) submitted.input();
        if (life != null) {
            if (!Step.resultOf(id).equals(past.of(submitted.entity()).tasks.get(submitted.name()))) {
                boolean wasCommitted = past.facts(Run.class).anyMatch(run -> run.tasks.contains(id));
                audit.require(wasCommitted, Promise.TASK_COMMIT, "%s attempts the uncommitted task %d", life, id);
                audit.require(!wasCommitted, Promise.TASK_RESULTS, "%s attempts the ended task %d", life, id);
            }
            audit.require(
                    !life.awaitsRelease && !life.isHeldCopy,
                    Promise.TASK_RELEASE,
                    "%s attempts task %d before its release",
                    life,
                    id);
        }
        // An attempt begins when its start is proposed, which may be just before a pause or a handover.
        audit.require(
                submitted.isRecorded() || !isPaused(task), Promise.PAUSES, "%s attempts the paused task %d", life, id);
        audit.require(
                submitted.isRecorded() || hold == null || nanoTime() - hold.earliestEndNanos >= 0,
                Promise.TASK_HANDOVER,
                "%s starts task %d during a handover",
                life,
                id);
        checkStartCount(submitted);
        audit.tasks.onStart(id, task.type(), task.failures(), turn.now());

        Attempt attempt = new Attempt(task, turnNanos, nanoTime());
        open.add(attempt);
        attempted.add(List.of(task.id(), task.dueMillis()));
        List<Attempt> running = openOnHost(task.type())
                .filter(other -> nanoTime() - other.turnNanos < TIMEOUT_NANOS)
                .toList();
        audit.require(running.size() <= Account.TASK_SLOTS, Promise.TASK_LIMIT, "a host runs %s", running);
        audit.require(
                running.stream().filter(other -> other.task.isRetry()).count() < Account.TASK_SLOTS,
                Promise.TASK_ISOLATION,
                "retries take all slots: %s",
                running);
        provider.submit(runnable, member.blockingExecutor(), isInterrupted -> {
            boolean wasOpen = open.remove(attempt);
            audit.require(
                    isInterrupted ? !wasOpen || nanoTime() - attempt.turnNanos >= TIMEOUT_NANOS : wasOpen,
                    Promise.TASK_RETRIES,
                    "an attempt at task %d is %s",
                    id,
                    isInterrupted ? "interrupted early" : "not interrupted");
        });
    }

    private void checkStartCount(SubmittedAttempt submitted) {
        StoredTask task = submitted.task();
        RowSource rows = ShardAccess.rowsOf(shard);
        long incarnation = rows.get(RowKeys.state(submitted.entity()), RowValueFormats.STATE)
                .incarnation();
        int committed = rows.get(
                        RowKeys.with(RowKeys.tasks(submitted.entity(), incarnation), submitted.name()),
                        StoredTask.CODEC)
                .unfinishedStarts();
        if (submitted.isRecorded()) {
            audit.saw("a recorded start");
        }
        audit.require(
                committed == task.unfinishedStarts() + (submitted.isRecorded() ? 1 : 0)
                        && committed <= Math.max(2, task.suspendedAt() + 1)
                        && (committed == 0 || task.id() <= inheritedId),
                Promise.TASK_CRASHES,
                "%s starts %s with %d committed starts",
                life,
                task,
                committed);
    }

    private boolean isPaused(StoredTask task) {
        return shard.state().head().progress().suspicions().stream()
                .anyMatch(pause -> List.of(EntityAdmin.ALL_CLASSES, task.type()).contains(pause.commandClass()));
    }

    private Stream<Attempt> openOnHost(String type) {
        return provider.leaders.stream()
                .flatMap(leader -> leader.open.stream())
                .filter(attempt -> attempt.task.type().equals(type));
    }

    /** Checks that a due task waits only if the host has no free slot, or if another queue may be ahead of its own. */
    void afterTurn(Optional<ShardRequest> batch) {
        Set<Queue> before = waiting;
        waiting = term == turn.term() ? findWaiting(batch.isEmpty()) : Set.of();
        for (Queue queue : waiting) {
            audit.saw("a task without a slot");
            Queue sibling = new Queue(queue.type, !queue.isRetry);
            boolean hasRival = before.contains(sibling)
                    || provider.leaders.stream()
                            .anyMatch(leader -> leader.waiting.contains(sibling)
                                    || (!leader.equals(this) && leader.waiting.contains(queue)));
            audit.require(
                    hasRival
                            || provider.leaders.stream()
                                    .anyMatch(leader ->
                                            SubmittedAttempt.isPending(ShardAccess.tasksOf(leader.shard), queue.type))
                            || turn.isOver()
                            || openOnHost(queue.type).count() >= Account.TASK_SLOTS
                            || (queue.isRetry && openOnHost(queue.type).anyMatch(other -> other.task.isRetry())),
                    Promise.TASK_ISOLATION,
                    "%s leaves a task in %s although a slot is free",
                    life,
                    queue);
        }
    }

    private Set<Queue> findWaiting(boolean isIdle) {
        RowSource rows = ShardAccess.rowsOf(shard);
        List<byte[]> queued = new ArrayList<>();
        byte[] queues = RowKeys.all(RowKeys.TASK_QUEUES);
        rows.scan(queues, RowKeys.end(queues), false, (key, row) -> queued.add(row));
        Set<Queue> found = new LinkedHashSet<>();
        for (byte[] row : queued) {
            StoredTask task = rows.get(row, StoredTask.CODEC);
            RowValueFormats.State owner = rows.get(RowKeys.state(RowKeys.entityOf(row)), RowValueFormats.STATE);
            if (task.suspendedAt() > 0) {
                audit.tasks.hasSuspension = true;
            }
            if (owner == null || owner.incarnation() != RowKeys.numberOf(row)) {
                audit.require(!isIdle, Promise.NO_LEFTOVERS, "%s keeps a task of a deleted entity", life);
            } else if (task.dueMillis() <= turn.now().toEpochMilli()
                    && !attempted.contains(List.of(task.id(), task.dueMillis()))
                    && !turn.isHeld()
                    && !turn.awaitsRelease()
                    && task.suspendedAt() == 0
                    && (hold == null || turnNanos - hold.latestEndNanos >= 0)
                    && !isPaused(task)) {
                found.add(Queue.of(task));
            }
        }
        return found;
    }

    @Override
    public Executor blockingExecutor() {
        return this::onSubmit;
    }

    @Override
    public <T> Optional<T> attachment(Class<T> type) {
        return member.attachment(type);
    }

    @Override
    public long nanoTime() {
        return member.nanoTime();
    }

    @Override
    public UUID uniqueId() {
        return member.uniqueId();
    }

    @Override
    public void wake() {
        member.wake();
    }
}
