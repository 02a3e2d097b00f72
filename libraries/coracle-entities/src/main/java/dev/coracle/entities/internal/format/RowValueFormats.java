package dev.coracle.entities.internal.format;

import dev.coracle.Codec;
import org.jspecify.annotations.Nullable;

/** The records that are stored as row values, and their codecs. */
public final class RowValueFormats {
    public static final Codec<State> STATE = Codec.records(State.class);
    public static final Codec<Timer> TIMER = Codec.records(Timer.class);
    public static final Codec<Kept> KEPT = Codec.records(Kept.class);
    public static final Codec<Line> LINE = Codec.records(Line.class);
    public static final Codec<Parked> PARKED = Codec.records(Parked.class);
    public static final Codec<Letter> LETTER = Codec.records(Letter.class);

    private RowValueFormats() {}

    /**
     * An entity's stored state.
     *
     * @param incarnation a unique number for this instance of the entity. The row keys of the entity's tables and
     *     timers contain the number, so an entity that is deleted and recreated does not see its former rows and timers
     * @param value the encoded state
     */
    public record State(long incarnation, byte[] value) {}

    /**
     * A pending timer.
     *
     * @param cause the stored {@link WorkCause}, or null if a call scheduled the timer, or the level was below 11
     */
    public record Timer(long timeMillis, long id, byte[] command, byte @Nullable [] cause) {
        public Timer withCommand(byte[] converted) {
            return new Timer(timeMillis, id, converted, cause);
        }
    }

    /**
     * The stored outcome of a command that had an idempotency key.
     *
     * @param fingerprint the command's checksum and length, used to detect that a different command reuses the key
     * @param commandSchema the ID of the schema with which the command was encoded, or 0 if the encoded command named
     *     no schema
     * @param importedSchema the command's serialized schema if the outcome was imported from another version, and
     *     otherwise null
     */
    public record Kept(
            long fingerprint,
            byte[] result,
            @Nullable RequestFailureReason refusal,
            long commandSchema,
            byte @Nullable [] importedSchema) {}

    /**
     * The start and end positions of one entity's message queue. The queue holds the messages that are waiting behind a
     * failed or paused message.
     *
     * @param readyId the queue's ID in the index of queues that are ready to be processed, or 0 while the queue is
     *     blocked
     */
    public record Line(long first, long end, long readyId) {}

    /**
     * A timer or message that has been set aside ("parked") because it failed or is paused. For a message, this record
     * holds the message itself. For a timer, it holds the key of the timer's row.
     *
     * @param forced whether an operator has requested the next attempt
     */
    public record Parked(
            long retryMillis,
            boolean forced,
            Failures failures,
            @Nullable Letter letter,
            byte @Nullable [] timerRow) {
        /**
         * The offset that is added to the retry time of a paused timer or message. It moves the item to the end of the
         * time-ordered retry index, where it never becomes due.
         */
        public static final long PAUSED_MILLIS = 1L << 60;

        public boolean blocksLine() {
            return letter != null && letter.reason() == null;
        }
    }

    public record Failures(long sinceMillis, int attempts, int endedLeaders, String reason) {}
}
