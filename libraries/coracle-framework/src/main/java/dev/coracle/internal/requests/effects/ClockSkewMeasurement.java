package dev.coracle.internal.requests.effects;

import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of comparing this member's wall clock with those of the voters.
 *
 * @param confirmed whether a majority of the voters agrees with this member's clock; always false if there is only one
 *     voter
 * @param correctionMillis the amount to add to this member's clock to get the majority's time, or 0 if the clock needs
 *     no correction
 * @param successors the voters with correct clocks, which could take over the leadership; empty if this member's clock
 *     needs no correction
 */
record ClockSkewMeasurement(boolean confirmed, long correctionMillis, List<Long> successors) {
    /** The maximum difference between two clocks that are considered to agree. */
    static final long FAR_MILLIS = 5_000;

    /**
     * One voter's clock reading.
     *
     * @param aheadMillis the minimum amount by which the voter's clock is ahead of this member's; negative if it is
     *     behind
     * @param wasConfirmed whether a majority has previously agreed with that clock
     */
    record Answer(long id, long aheadMillis, boolean wasConfirmed) {
        boolean isNear(long millis) {
            return Math.abs(aheadMillis - millis) <= FAR_MILLIS;
        }
    }

    /**
     * Compares this member's clock with the voters' clocks. Given the same readings, every member picks the same clock
     * as the correct one. If leadership moves to a member with a correct clock, the new leader therefore also finds its
     * clock correct, and does not transfer the leadership back.
     *
     * @param answers the clock readings of the voters, including this member if it is a voter
     */
    static ClockSkewMeasurement of(List<Answer> answers, int voters) {
        if (near(0, answers).size() > voters / 2) {
            return new ClockSkewMeasurement(voters > 1, 0, List.of());
        }
        Answer right = referenceOf(
                answers.stream()
                        .sorted(Comparator.comparingLong(Answer::aheadMillis))
                        .toList(),
                voters);
        return right == null || right.isNear(0)
                ? new ClockSkewMeasurement(false, 0, List.of())
                : new ClockSkewMeasurement(false, right.aheadMillis, near(right.aheadMillis, answers));
    }

    /**
     * Returns the clock reading to treat as correct, or null if none can be chosen. Clocks with which a majority of the
     * voters agrees are preferred. If there are none, as can happen when one of three voters is down, clocks with which
     * a majority agreed earlier are used. The last resort is the median of all readings.
     */
    private static @Nullable Answer referenceOf(List<Answer> sorted, int voters) {
        List<Answer> best = sorted.stream()
                .filter(answer -> near(answer.aheadMillis, sorted).size() > voters / 2)
                .toList();
        best = best.isEmpty() ? sorted.stream().filter(Answer::wasConfirmed).toList() : best;
        best = best.isEmpty() ? sorted : best;
        if (best.isEmpty()) {
            return null;
        }
        Answer median = best.get((best.size() - 1) / 2);
        return median.isNear(best.get(best.size() / 2).aheadMillis) ? median : null;
    }

    private static List<Long> near(long millis, List<Answer> answers) {
        return answers.stream()
                .filter(answer -> answer.isNear(millis))
                .map(Answer::id)
                .toList();
    }

    boolean isOutvoted() {
        return correctionMillis != 0;
    }
}
