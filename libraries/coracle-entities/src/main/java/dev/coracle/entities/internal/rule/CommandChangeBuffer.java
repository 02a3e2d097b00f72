package dev.coracle.entities.internal.rule;

import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.RequestFailureReason;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.RowValueFormats;
import dev.coracle.entities.internal.format.SchemaTaggedValue;
import dev.coracle.entities.internal.format.StoredTask;
import dev.coracle.entities.internal.rows.UncommittedRowOverlay;
import dev.coracle.entities.internal.work.OutgoingEventsAndMessages;
import dev.coracle.entities.internal.work.UncommittedBatchState;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Buffers the row changes, timers, events and messages of one command, until {@link #commit} adds them to the leader's
 * next log entry.
 */
public final class CommandChangeBuffer {
    /**
     * The estimated number of bytes that one timer or cleanup task adds to the proposed log entry, not counting its row
     * key.
     */
    private static final int STEP_OVERHEAD_BYTES = 160;

    /**
     * The number of bytes by which a command may exceed its size limit because of the schemas that precede its
     * values and messages. A command that uses all of them fits only into a batch that is nearly empty.
     */
    private static final int MAX_FREE_TAG_BYTES = 832 << 10;

    /** The most that a batch may hold after a command. The rest of a log entry is reserved for internal rows. */
    private static final int MAX_BATCH_BYTES = Batch.MAX_BYTES - (128 << 10);

    public final HandlerExecutionScope scope;
    final UncommittedRowOverlay rows;
    final UncommittedBatchState batch;
    private final OutgoingEventsAndMessages outgoing = new OutgoingEventsAndMessages();
    private final List<Runnable> steps = new ArrayList<>();
    private long otherBytes;
    private long tagBytes;

    public CommandChangeBuffer(UncommittedBatchState batch) {
        this.batch = batch;
        scope = new HandlerExecutionScope(batch.rows);
        rows = new UncommittedRowOverlay(scope);
    }

    void add(Batch.Write write) {
        rows.add(write);
        tagBytes += write.value() == null ? 0 : SchemaTaggedValue.ID_TAG_BYTES;
        charge(0);
    }

    void add(Batch.Emit event, int eventTagBytes) {
        tagBytes += eventTagBytes;
        outgoing.add(event);
        charge(0);
    }

    void add(Batch.Send message, int messageTagBytes) {
        tagBytes += messageTagBytes;
        outgoing.add(message);
        charge(0);
    }

    void schedule(byte[] row, long timeMillis, byte[] command, byte @Nullable [] cause) {
        tagBytes += SchemaTaggedValue.ID_TAG_BYTES;
        addStep(
                row,
                command.length,
                () -> batch.timers.put(row, new RowValueFormats.Timer(timeMillis, batch.nextId(), command, cause)));
    }

    void cancel(byte[] row) {
        addStep(row, 0, () -> batch.timers.remove(row));
    }

    /** Starts a task. {@code task} creates the task's row from a newly assigned ID. */
    void startTask(byte[] row, int inputBytes, LongFunction<StoredTask> task) {
        cancel(RowKeys.resultTimerOf(row));
        addStep(row, inputBytes + STEP_OVERHEAD_BYTES, () -> batch.tasks.put(row, task.apply(batch.nextId())));
    }

    /**
     * Cancels a task. If the task has finished and returned a command that has not run yet, cancels that command too.
     */
    void cancelTask(byte[] row) {
        cancel(RowKeys.resultTimerOf(row));
        addStep(row, STEP_OVERHEAD_BYTES, () -> batch.tasks.remove(row));
    }

    void sweep(byte[] prefix) {
        addStep(prefix, 0, () -> batch.sweeper.sweepLater(prefix));
    }

    private void addStep(byte[] row, int valueBytes, Runnable step) {
        steps.add(step);
        charge(3L * row.length + valueBytes + STEP_OVERHEAD_BYTES);
    }

    /**
     * Adds {@code bytes} to the total size of the command's changes. Fails the command if the total exceeds
     * {@code Batch.MAX_COMMAND_BYTES}.
     */
    void charge(long bytes) {
        otherBytes += bytes;
        long all = rows.bytes() + outgoing.bytes() + otherBytes - Math.min(tagBytes, MAX_FREE_TAG_BYTES);
        if (all > Batch.MAX_COMMAND_BYTES) {
            throw scope.fail(
                    RequestFailureReason.Kind.TOO_LARGE,
                    "the command's rows, effects and kept result: " + all + " bytes, must not exceed "
                            + Batch.MAX_COMMAND_BYTES
                            + (tagBytes > MAX_FREE_TAG_BYTES
                                    ? ". Each message carries the schema of its command, and these schemas count as "
                                            + (tagBytes - MAX_FREE_TAG_BYTES) + " of those bytes"
                                    : "")
                            + ". Nothing is changed; keep what grows in a table, and divide the work among several commands");
        }
    }

    /** Returns false if the changes are so large that the command must run again in a later batch. */
    public boolean fitsBatch() {
        return batch.bytes() + rows.bytes() + outgoing.bytes() + otherBytes <= MAX_BATCH_BYTES;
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
