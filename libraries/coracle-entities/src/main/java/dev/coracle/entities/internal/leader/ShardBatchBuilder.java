package dev.coracle.entities.internal.leader;

import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.EntityConstants;
import dev.coracle.entities.internal.format.RowValueFormats;
import dev.coracle.entities.internal.format.ShardMetadata;
import dev.coracle.entities.internal.format.ShardRequest;
import dev.coracle.entities.internal.format.ShardResponse;
import dev.coracle.entities.internal.rows.RowSource;
import dev.coracle.entities.internal.rule.EntityHandlerRunner;
import dev.coracle.entities.internal.schema.ShardSchemas;
import dev.coracle.entities.internal.services.ServiceAndTaskHandlerRegistry;
import dev.coracle.entities.internal.work.UncommittedBatchState;
import dev.coracle.internal.foundation.extension.DecidingStateMachine;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Builds the batches of one shard on its leader. A batch combines the changes of many entity commands into one log
 * entry. The builder fills it round-robin from client calls, cleanup work, and the queues of timers and messages. Used
 * only on the applier thread.
 */
public final class ShardBatchBuilder {
    /**
     * The maximum number of rounds in which a batch is filled. Each round takes at most one item from each source of
     * work, such as calls or timers.
     */
    static final int MAX_ROUNDS = 512;

    /** The maximum time that a batch gets in addition, because starting tasks has used up its turn. */
    private static final long MAX_EXTRA_NANOS = 10_000_000;

    /** While a leader is postponing all timers and messages, it checks at this interval whether they may run again. */
    private static final long HOLD_MILLIS = 50;

    /**
     * The interval at which a leader checks whether a paused command class has been resumed. Polling is needed because
     * the class may be resumed in another shard, which does not wake this leader.
     */
    private static final long PAUSE_MILLIS = 1000;

    public final DroppedMessageLog dropped;
    private final ShardSchemas schemas;
    private final SchemaHistoryWriter recorder;
    private final String group;
    private final EntityHandlerRunner<?> handlers;
    private final ServiceAndTaskHandlerRegistry services;
    private final ShardTaskRunner tasks;
    private final RowSource applied;
    private final FieldIndexMaintainer indexes;
    private final CrossShardPoisonJobTracker hostSuspects;
    private @Nullable SuspectedPoisonJobTracker suspects;
    private JobQueueScanCursors cursors = new JobQueueScanCursors();

    /** A counter that rotates which kind of work goes first, so that one kind cannot fill every batch. */
    private int turns;

    public ShardBatchBuilder(
            ShardSchemas schemas,
            String group,
            EntityHandlerRunner<?> handlers,
            ServiceAndTaskHandlerRegistry services,
            ShardTaskRunner tasks,
            RowSource applied,
            FieldIndexMaintainer indexes,
            CrossShardPoisonJobTracker hostSuspects) {
        this.schemas = schemas;
        recorder = new SchemaHistoryWriter(schemas, group);
        dropped = new DroppedMessageLog(group);
        this.group = group;
        this.handlers = handlers;
        this.services = services;
        this.tasks = tasks;
        this.applied = applied;
        this.indexes = indexes;
        this.hostSuspects = hostSuspects;
    }

    /**
     * Runs pending work, and returns its changes as the next log entry to propose. Returns an empty optional if there
     * is nothing to do.
     */
    public Optional<ShardRequest> next(
            ShardMetadata metadata, DecidingStateMachine.Turn<ShardRequest, ShardResponse> turn) {
        UncommittedBatchState batch = new UncommittedBatchState(applied, metadata, turn);
        if (!recorder.isRecorded()) {
            recorder.advance(batch, metadata.hasStoredValues(), turn);
            return batch.bytes() > 0 ? Optional.of(batch.toBatch()) : Optional.empty();
        }
        indexes.begin(batch.rows, turn);
        TimerAndMessageQueue queue = new TimerAndMessageQueue(batch);
        PausedCommandFilter paused = new PausedCommandFilter(batch, hostSuspects.pausedInSetOf(group), schemas.own);
        EntityCallRunner calls = new EntityCallRunner(
                turn, batch, handlers, new EntityAdminHandler(schemas, group, batch, queue, handlers, paused), schemas);
        boolean isClosed = batch.fence.isClosed();
        BooleanSupplier outcomes = tasks.begin(
                batch,
                metadata.progress().tasks(),
                isClosed ? Set.of(EntityConstants.ALL_CLASSES) : paused.names,
                turn);
        // While the shard is frozen or importing, its stored tasks must not change. The outcomes of running tasks
        // therefore stay in memory.
        List<BooleanSupplier> sources = new ArrayList<>(
                isClosed
                        ? List.of(calls::step, () -> ShardExportImportHandler.queueReceivedMessage(batch))
                        : List.of(calls::step, batch.sweeper::step, outcomes));
        long wakeMillis = paused.names.isEmpty() ? Long.MAX_VALUE : batch.nowMillis + PAUSE_MILLIS;
        if (!turn.isHeld() && !isClosed) {
            if (suspects == null || suspects.term != turn.term()) {
                suspects = new SuspectedPoisonJobTracker(turn.term(), metadata, batch.nowMillis);
                cursors = new JobQueueScanCursors();
            }
            cursors.restore(queue, metadata.basis(), paused.names, services, turn);
            TimerAndMessageRunner jobs =
                    new TimerAndMessageRunner(turn, batch, queue, handlers, suspects, paused, cursors, dropped);
            if (jobs.resolveMark()) {
                sources.clear();
            } else if (!addJobs(jobs, sources)) {
                wakeMillis = batch.nowMillis + HOLD_MILLIS;
            }
        } else {
            cursors = new JobQueueScanCursors();
            // No timer or message can run now, so clear any marker with which this leader announced that it would run
            // one. Otherwise the next leader would find the marker, and suspect that item of having caused a crash.
            batch.mark = batch.mark != null && batch.mark.term() == turn.term() ? null : batch.mark;
        }
        Collections.rotate(sources, turns++);
        fill(
                sources,
                turn,
                () -> batch.bytes() + calls.answerBytes >= Batch.FULL_BYTES
                        || batch.outgoing.bytes() >= Math.max(1, turn.roomBytes()));
        // A handover waits for only this batch, and a task that it omits would count as a crash. So ignore the time
        // limit.
        boolean hasTaskUpdates = turn.isHeld() && sources.contains(outcomes);
        while (hasTaskUpdates && batch.bytes() + calls.answerBytes < Batch.FULL_BYTES) {
            hasTaskUpdates = outcomes.getAsBoolean();
        }
        indexes.finish(batch.rows);
        cursors.save(queue);
        // If timers or messages were skipped, propose the batch even if it is empty. Applying it triggers the next
        // batch, which continues after the skipped items.
        if (calls.hasAnswered || queue.hasSkipped || batch.hasChanges()) {
            cursors.proposedBasis = metadata.basis();
            return Optional.of(batch.toBatch());
        }
        if (!cursors.awaitedServices.isEmpty()) {
            wakeMillis = Math.min(wakeMillis, batch.nowMillis + HOLD_MILLIS);
        }
        wakeMillis = Math.min(wakeMillis, Math.min(batch.nextDueMillis(), tasks.wakeMillis()));
        if (wakeMillis < RowValueFormats.Parked.PAUSED_MILLIS) {
            turn.wakeAt(Instant.ofEpochMilli(wakeMillis));
        }
        return Optional.empty();
    }

    /**
     * Adds the queues of timers and messages to {@code sources}, from which the batch is filled. Returns false, and
     * adds nothing, if all timers and messages must wait.
     *
     * <p>They must wait, for example, while one of them is suspected of causing a crash. This method may then record in
     * the batch that the suspect will run alone in the next batch.
     */
    private boolean addJobs(TimerAndMessageRunner jobs, List<BooleanSupplier> sources) {
        SuspectedPoisonJobTracker term = jobs.suspects();
        long nowMillis = jobs.batch().nowMillis;
        if (term.holdsAllJobs(jobs.turn())) {
            return false;
        }
        PendingTimerOrMessage suspect = jobs.firstSuspect();
        if (suspect != null
                && jobs.turn().respondingPart() > 0.5
                && term.tryBeginRetry(hostSuspects, group, nowMillis)) {
            jobs.mark(suspect);
        }
        if (suspect != null || term.yieldsTo(hostSuspects, nowMillis)) {
            return false;
        }
        for (PendingTimerOrMessage.Lane lane : PendingTimerOrMessage.Lane.values()) {
            sources.add(() -> jobs.step(lane));
        }
        return true;
    }

    /**
     * Takes one item of work from each source in rotation, until the batch is full or its time is up. The first round
     * ignores the time limit, so that a batch is empty only if no source has work.
     */
    private static void fill(
            List<BooleanSupplier> sources, DecidingStateMachine.Turn<?, ?> turn, BooleanSupplier isFull) {
        // Starting tasks may have used up the turn. Without extra time, a batch would then hold a single round.
        long spentNanos = turn.elapsedNanos();
        long endNanos = spentNanos + Math.min(spentNanos, MAX_EXTRA_NANOS);
        for (int round = 0; round < MAX_ROUNDS && !sources.isEmpty(); round++) {
            for (Iterator<BooleanSupplier> open = sources.iterator(); open.hasNext(); ) {
                if (isFull.getAsBoolean() || (round > 0 && turn.isOver() && turn.elapsedNanos() >= endNanos)) {
                    return;
                }
                if (!open.next().getAsBoolean()) {
                    open.remove();
                }
            }
        }
    }
}
