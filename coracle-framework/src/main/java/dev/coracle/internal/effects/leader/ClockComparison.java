package dev.coracle.internal.effects.leader;

import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of comparing this member's wall clock with those of the voters.
 *
 * @param confirmed whether a majority that includes other members agrees with this member's clock
 * @param correctionMillis the amount to add to this member's clock to get the majority's time; 0 unless the clock is
 *     outvoted
 * @param successors the voters that have the majority's time, if this member's clock is outvoted
 */
record ClockComparison(boolean confirmed, long correctionMillis, List<Long> successors) {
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
     * Evaluates the voters' clocks. All members choose the same reference time from the same clocks, so a successor is
     * never outvoted, and leadership does not move back and forth.
     *
     * @param answers the responses of the voters, including this member if it is a voter
     */
    static ClockComparison of(List<Answer> answers, int voters) {
        if (near(0, answers).size() > voters / 2) {
            return new ClockComparison(voters > 1, 0, List.of());
        }
        Answer right = referenceOf(
                answers.stream()
                        .sorted(Comparator.comparingLong(Answer::aheadMillis))
                        .toList(),
                voters);
        return right == null || right.isNear(0)
                ? new ClockComparison(false, 0, List.of())
                : new ClockComparison(false, right.aheadMillis, near(right.aheadMillis, answers));
    }

    /**
     * Returns the reference clock: that of a majority; otherwise one that a majority confirmed earlier, as when one of
     * three voters is down; otherwise the median. Returns null if there is none.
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
