package dev.coracle.entities.internal.format;

import dev.coracle.Codec;
import org.jspecify.annotations.Nullable;

/** The values of rows. */
public final class Stored {
    public static final Codec<State> STATE = Codec.records(State.class);
    public static final Codec<Timer> TIMER = Codec.records(Timer.class);
    public static final Codec<Kept> KEPT = Codec.records(Kept.class);
    public static final Codec<Line> LINE = Codec.records(Line.class);
    public static final Codec<Parked> PARKED = Codec.records(Parked.class);
    public static final Codec<Letter> LETTER = Codec.records(Letter.class);

    private Stored() {}

    /** The incarnation is in the keys of the entity's tables and timers, and is never used again. */
    public record State(long incarnation, byte[] value) {}

    public record Timer(long timeMillis, long id, byte[] command) {}

    /** The outcome for a request key, and the checksum and length of its command. */
    public record Kept(
            long fingerprint, byte[] result, @Nullable Problem refusal) {}

    /**
     * The positions of the messages that wait for one entity.
     *
     * @param readyId its id in the index of lines; 0 while a parked message blocks it
     */
    public record Line(long first, long end, long readyId) {}

    /**
     * Has either a message, or the key of a timer's row.
     *
     * @param forced whether an operator has asked for the next attempt
     */
    public record Parked(
            long retryMillis,
            boolean forced,
            Failures failures,
            @Nullable Letter letter,
            byte @Nullable [] timerRow) {
        /** The level that an operator's pause and {@link #PAUSED_MILLIS} require. */
        public static final int PAUSE_LEVEL = 9;

        /** Added to the retry time of paused work, which moves that work to the end of the index of retries. */
        public static final long PAUSED_MILLIS = 1L << 60;

        public boolean blocksLine() {
            return letter != null && letter.reason() == null;
        }
    }

    public record Failures(long sinceMillis, int attempts, int endedLeaders, String reason) {}
}
