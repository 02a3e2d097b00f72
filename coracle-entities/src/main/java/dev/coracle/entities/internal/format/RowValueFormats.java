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
     * An entity's encoded state. The incarnation is a unique number that is part of the keys of its tables and timers,
     * so a recreated entity does not see the old ones.
     */
    public record State(long incarnation, byte[] value) {}

    public record Timer(long timeMillis, long id, byte[] command) {}

    /** The stored outcome for an idempotency key. The fingerprint is the checksum and length of the command. */
    public record Kept(
            long fingerprint, byte[] result, @Nullable Problem refusal) {}

    /**
     * The range of positions in one entity's queue of blocked messages, which are waiting behind a failed or paused
     * message.
     *
     * @param readyId the queue's ID in the index of queues that can be processed again, or 0 while the queue is still
     *     blocked
     */
    public record Line(long first, long end, long readyId) {}

    /**
     * A timer or message that has been set aside ("parked") because it failed or is paused. The record holds either the
     * message itself, or the key of the timer's row.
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
         * The format level that the cluster must have reached before an operator can pause a command class, and before
         * {@link #PAUSED_MILLIS} is used.
         */
        public static final int PAUSE_LEVEL = 9;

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
