package dev.coracle.internal.effects.leader;

import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What the voters' calendars say about this member's.
 *
 * @param confirmed whether a majority agrees with it, and not only this member
 * @param correctionMillis what to add to it to get the majority's time; 0 unless it is outvoted
 * @param successors the voters that have the majority's time, if it is outvoted
 */
record ClockVote(boolean confirmed, long correctionMillis, List<Long> successors) {
    /** Calendars that differ by more than this disagree. */
    static final long FAR_MILLIS = 5_000;

    /**
     * One voter's calendar.
     *
     * @param aheadMillis by how much it is at least ahead of this member's; negative if it is behind
     * @param wasConfirmed whether a majority has agreed with that time earlier
     */
    record Answer(long id, long aheadMillis, boolean wasConfirmed) {
        boolean isNear(long millis) {
            return Math.abs(aheadMillis - millis) <= FAR_MILLIS;
        }
    }

    /**
     * All members choose the same reference from the same calendars. So no successor is outvoted, and leadership does not go back and forth.
     *
     * @param answers those of the voters that have answered, including this member if it votes
     */
    static ClockVote of(List<Answer> answers, int voters) {
        if (near(0, answers).size() > voters / 2) {
            return new ClockVote(voters > 1, 0, List.of());
        }
        Answer right = referenceOf(
                answers.stream()
                        .sorted(Comparator.comparingLong(Answer::aheadMillis))
                        .toList(),
                voters);
        return right == null || right.isNear(0)
                ? new ClockVote(false, 0, List.of())
                : new ClockVote(false, right.aheadMillis, near(right.aheadMillis, answers));
    }

    /** The time of a majority; else that of an earlier one, as when one of three is down; else the median, if there is one. */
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
