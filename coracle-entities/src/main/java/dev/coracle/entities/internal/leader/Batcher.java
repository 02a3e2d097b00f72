package dev.coracle.entities.internal.leader;

import dev.coracle.effects.DecidingStateMachine;
import dev.coracle.entities.internal.format.Answer;
import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.Head;
import dev.coracle.entities.internal.format.Input;
import dev.coracle.entities.internal.rows.RowSource;
import dev.coracle.entities.internal.rule.RuleRunner;
import dev.coracle.entities.internal.schema.Schema;
import dev.coracle.entities.internal.work.BatchDraft;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Makes one shard's batches. Calls, messages, timers, retries and chores take one step each in turn. Applier thread only. */
public final class Batcher {
    /** The most steps of each kind in a batch. */
    static final int MAX_ROUNDS = 512;

    /** How often a leader that holds jobs looks whether they may run. */
    private static final long HOLD_MILLIS = 50;

    private final Schema<?> schema;
    private final String group;
    private final RuleRunner<?> rules;
    private final RowSource applied;
    private final Neighbours neighbours;
    private @Nullable Suspects suspects;

    /** Chooses who begins, so that one kind cannot fill every batch with its first step. */
    private int turns;

    public Batcher(Schema<?> schema, String group, RuleRunner<?> rules, RowSource applied, Neighbours neighbours) {
        this.schema = schema;
        this.group = group;
        this.rules = rules;
        this.applied = applied;
        this.neighbours = neighbours;
    }

    /** Empty if there is nothing to do. */
    public Optional<Input> next(Head head, DecidingStateMachine.Turn<Input, Answer> turn) {
        BatchDraft batch = new BatchDraft(applied, head, turn.now().toEpochMilli());
        JobQueue queue = new JobQueue(batch);
        CallRunner calls = new CallRunner(
                turn, batch, rules, new AdminRequests(schema, group, batch, queue, rules), schema.keyTime());
        List<BooleanSupplier> sources = new ArrayList<>(List.of(calls::step, batch.chores::step));
        BooleanSupplier holdsJobs = () -> false;
        if (!turn.isHeld()) {
            if (suspects == null || suspects.term != turn.term()) {
                suspects = new Suspects(turn.term(), head, batch.nowMillis);
            }
            JobRunner jobs = new JobRunner(
                    turn, batch, queue, rules, suspects, new SuspectedClasses(batch, neighbours.of(group)));
            jobs.resolveMark();
            boolean holdsAll = suspects.holdsAllJobs(turn);
            holdsJobs = () -> holdsAll || jobs.awaitsTimeForRisks;
            if (!holdsAll) {
                for (Job.Lane lane : Job.Lane.values()) {
                    sources.add(() -> jobs.step(lane));
                }
            }
        } else if (batch.mark != null && batch.mark.term() == turn.term()) {
            // Otherwise the next leader would blame a job that has done no harm.
            batch.mark = null;
        }
        Collections.rotate(sources, turns++);
        fill(
                sources,
                turn,
                () -> batch.bytes() + calls.answerBytes >= Batch.FULL_BYTES
                        || batch.outgoing.bytes() >= Math.max(1, turn.roomBytes()));
        if (calls.hasAnswered || batch.hasChanges()) {
            return Optional.of(batch.toBatch());
        }
        OptionalLong wakeMillis =
                holdsJobs.getAsBoolean() ? OptionalLong.of(batch.nowMillis + HOLD_MILLIS) : batch.nextDueMillis();
        wakeMillis.ifPresent(time -> turn.wakeAt(Instant.ofEpochMilli(time)));
        return Optional.empty();
    }

    /** The first round ignores the time, so that an empty batch means that no source can go on. */
    private static void fill(
            List<BooleanSupplier> sources, DecidingStateMachine.Turn<?, ?> turn, BooleanSupplier isFull) {
        for (int round = 0; round < MAX_ROUNDS && !sources.isEmpty(); round++) {
            for (Iterator<BooleanSupplier> open = sources.iterator(); open.hasNext(); ) {
                if (isFull.getAsBoolean() || (round > 0 && turn.isOver())) {
                    return;
                }
                if (!open.next().getAsBoolean()) {
                    open.remove();
                }
            }
        }
    }
}
