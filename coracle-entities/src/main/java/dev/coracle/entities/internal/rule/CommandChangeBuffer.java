package dev.coracle.entities.internal.rule;

import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.Problem;
import dev.coracle.entities.internal.format.RowValueFormats;
import dev.coracle.entities.internal.rows.UncommittedRowOverlay;
import dev.coracle.entities.internal.work.OutgoingEventsAndMessages;
import dev.coracle.entities.internal.work.UncommittedBatchState;
import java.util.ArrayList;
import java.util.List;

/**
 * Buffers the row changes, timers and effects of one command. None of them reaches the batch before {@link #commit}.
 */
public final class CommandChangeBuffer {
    /**
     * The estimated size that a timer or a cleanup task adds to a batch, excluding its key. The key is counted
     * separately, because it appears in up to three rows.
     */
    private static final int STEP_OVERHEAD_BYTES = 160;

    final HandlerExecutionScope scope;
    final UncommittedRowOverlay rows;
    final UncommittedBatchState batch;
    private final OutgoingEventsAndMessages outgoing = new OutgoingEventsAndMessages();
    private final List<Runnable> steps = new ArrayList<>();
    private long otherBytes;

    public CommandChangeBuffer(UncommittedBatchState batch) {
        this.batch = batch;
        scope = new HandlerExecutionScope(batch.rows);
        rows = new UncommittedRowOverlay(scope);
    }

    void add(Batch.Write write) {
        rows.add(write);
        charge(0);
    }

    void add(Batch.Emit event) {
        outgoing.add(event);
        charge(0);
    }

    void add(Batch.Send message) {
        outgoing.add(message);
        charge(0);
    }

    void schedule(byte[] row, long timeMillis, byte[] command) {
        addStep(
                row,
                command.length,
                () -> batch.timers.put(row, new RowValueFormats.Timer(timeMillis, batch.nextId(), command)));
    }

    void cancel(byte[] row) {
        addStep(row, 0, () -> batch.timers.remove(row));
    }

    void sweep(byte[] prefix) {
        addStep(prefix, 0, () -> batch.chores.sweepLater(prefix));
    }

    private void addStep(byte[] row, int valueBytes, Runnable step) {
        steps.add(step);
        charge(3L * row.length + valueBytes + STEP_OVERHEAD_BYTES);
    }

    /** Adds to the command's size, and fails the command if it exceeds the limit. */
    void charge(long bytes) {
        otherBytes += bytes;
        long all = rows.bytes() + outgoing.bytes() + otherBytes;
        if (all > Batch.MAX_COMMAND_BYTES) {
            throw scope.fail(
                    Problem.Kind.TOO_LARGE,
                    "the command's rows, effects and kept result: " + all + " bytes, must not exceed "
                            + Batch.MAX_COMMAND_BYTES
                            + ". Nothing is changed; keep what grows in a table, and divide the work among several commands");
        }
    }

    public OutgoingEventsAndMessages outgoing() {
        return outgoing;
    }

    public void commit() {
        rows.writes().forEach(batch.rows::add);
        steps.forEach(Runnable::run);
        batch.outgoing.addAll(outgoing);
    }
}
