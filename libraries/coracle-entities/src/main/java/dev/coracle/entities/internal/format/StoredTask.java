package dev.coracle.entities.internal.format;

import dev.coracle.Codec;
import java.nio.charset.StandardCharsets;

/**
 * The row of a task that has been started and has not finished.
 *
 * @param type the name of the task's type
 * @param id distinguishes this task from an earlier or later task of the same name
 * @param dueMillis the time of the next attempt, or {@link #GIVEN_UP} if the task is parked
 * @param failures the number of failed attempts; see {@link #countedFailures}
 * @param reason the reason for the last failure, or the empty string
 * @param unfinishedStarts the number of recorded starts since the last outcome
 * @param suspendedAt the value of {@code unfinishedStarts} when the task was last suspended, or 0
 */
public record StoredTask(
        String type,
        byte[] input,
        String idempotencyKey,
        long id,
        long startedMillis,
        long dueMillis,
        int failures,
        String reason,
        int unfinishedStarts,
        int suspendedAt) {
    public static final Codec<StoredTask> CODEC = Codec.records(StoredTask.class);

    /** How long a suspended task waits, which is also the longest backoff. */
    public static final long SUSPENSION_MILLIS = 300_000;

    // These prefixes of a stored reason mark an attempt that did not reach the handler, so they must not change.
    public static final String UNDECODABLE_INPUT = "the input cannot be decoded: ";
    public static final String NO_THREAD = "there is no thread for the handler: ";

    /** A task's first start is not recorded, so this allows three unfinished starts. */
    private static final int MAX_RECORDED_STARTS = 2;

    /** The due time that marks a task as parked, which means that its automatic retries have been given up. */
    public static final long GIVEN_UP = 1L << 62;

    /**
     * The maximum size of a task's name, in bytes. The name must still be a valid timer name after {@link #resultTimer}
     * has added a prefix.
     */
    private static final int MAX_NAME_BYTES = 200;

    /** The queues of a task type, with their codes in row keys. */
    public enum Queue {
        FIRST_ATTEMPTS('f'),
        RETRIES('r'),
        SUSPENDED('s');

        final char code;

        Queue(char code) {
            this.code = code;
        }
    }

    public StoredTask(
            String type,
            byte[] input,
            String idempotencyKey,
            long id,
            long startedMillis,
            long dueMillis,
            int failures,
            String reason) {
        this(type, input, idempotencyKey, id, startedMillis, dueMillis, failures, reason, 0, 0);
    }

    public static void checkName(String name) {
        int bytes = name.getBytes(StandardCharsets.UTF_8).length;
        if (bytes < 1 || bytes > MAX_NAME_BYTES) {
            throw new IllegalArgumentException("the name of a task: " + EntityStringValidator.quoted(name) + " has "
                    + bytes + " bytes, must have 1 to " + MAX_NAME_BYTES + "; use an id, or a hash of a longer text");
        }
        EntityStringValidator.checkKey("the name of a task", name, 1);
    }

    /**
     * Returns the name of a task's result timer. A finished task may return a command, and this timer runs that
     * command.
     */
    public static String resultTimer(String taskName) {
        return "coracle.task/" + taskName;
    }

    public boolean isParked() {
        return dueMillis == GIVEN_UP;
    }

    public boolean isRetry() {
        return queue() != Queue.FIRST_ATTEMPTS;
    }

    /** Returns whether the last attempt failed before it reached the handler. */
    public boolean missedHandler() {
        return failures > 0 && (reason.startsWith(UNDECODABLE_INPUT) || reason.startsWith(NO_THREAD));
    }

    /**
     * Returns the number of failures that count toward giving up. An attempt that missed the handler is part of
     * {@code failures} only until the next outcome, because all releases select the retry queue by that field.
     */
    public int countedFailures() {
        return missedHandler() ? failures - 1 : failures;
    }

    public Queue queue() {
        return suspendedAt > 0 ? Queue.SUSPENDED : failures > 0 ? Queue.RETRIES : Queue.FIRST_ATTEMPTS;
    }

    /** Returns whether the task may be crashing its leaders, and has not waited since its last start. */
    public boolean needsSuspension() {
        return unfinishedStarts >= MAX_RECORDED_STARTS && unfinishedStarts > suspendedAt;
    }

    public StoredTask suspended(long nowMillis) {
        String why = "at least " + unfinishedStarts
                + " leaders in a row stopped while it was running, so it may be crashing them";
        return new StoredTask(
                type,
                input,
                idempotencyKey,
                id,
                startedMillis,
                nowMillis + SUSPENSION_MILLIS,
                countedFailures(),
                why,
                unfinishedStarts,
                unfinishedStarts);
    }

    public StoredTask withUnfinishedStarts(int starts) {
        return new StoredTask(
                type, input, idempotencyKey, id, startedMillis, dueMillis, failures, reason, starts, suspendedAt);
    }

    /** Ends the task's backoff. A task that is already due may be running, and so stays unchanged. */
    public StoredTask dueBy(long nowMillis) {
        return new StoredTask(
                type,
                input,
                idempotencyKey,
                id,
                startedMillis,
                Math.min(dueMillis, nowMillis),
                failures,
                reason,
                unfinishedStarts,
                suspendedAt);
    }

    public StoredTask withAttempts(long nextDueMillis, int failedAttempts, String lastReason) {
        return new StoredTask(
                type, input, idempotencyKey, id, startedMillis, nextDueMillis, failedAttempts, lastReason);
    }

    public StoredTask withInput(String newType, byte[] newInput) {
        return new StoredTask(
                newType,
                newInput,
                idempotencyKey,
                id,
                startedMillis,
                dueMillis,
                failures,
                reason,
                unfinishedStarts,
                suspendedAt);
    }

    /** Returns a copy of this task that is due now and has no failed attempts. The copy keeps the idempotency key. */
    public StoredTask restarted(long nowMillis) {
        return new StoredTask(type, input, idempotencyKey, id, nowMillis, nowMillis, 0, "");
    }
}
