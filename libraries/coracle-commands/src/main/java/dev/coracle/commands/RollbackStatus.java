package dev.coracle.commands;

import dev.coracle.MemberReport;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Derives from the members' reports when an upgraded cluster will require its new level, which ends the rollback. */
final class RollbackStatus {
    private RollbackStatus() {}

    /** Returns a line about the rollback, unless the cluster has no levels or already requires its members' highest. */
    static Optional<String> describe(List<MemberReport> reports, Instant now) {
        if (!isOpen(reports)) {
            return Optional.empty();
        }
        String when = end(reports, now)
                .map(end -> "until " + end + ", in " + ClusterStatusFormatter.duration(remaining(reports)))
                .orElse("until all members respond, and have run the new release for their rollback window");
        return Optional.of("rollback to level " + required(reports) + ": possible " + when
                + "; `cluster require --level " + highest(reports) + "` ends it earlier");
    }

    /** Returns when the rollback ends if all members keep running. It is unknown while one is older or unresponsive. */
    static Optional<Instant> end(List<MemberReport> reports, Instant now) {
        int level = highest(reports);
        return isOpen(reports) && reports.stream().allMatch(report -> report.formatLevel() == level)
                ? Optional.of(now.plus(remaining(reports)).truncatedTo(ChronoUnit.SECONDS))
                : Optional.empty();
    }

    private static boolean isOpen(List<MemberReport> reports) {
        return required(reports) > 0 && required(reports) < highest(reports);
    }

    private static int required(List<MemberReport> reports) {
        return reports.stream().mapToInt(MemberReport::requiredLevel).max().orElse(0);
    }

    private static int highest(List<MemberReport> reports) {
        return reports.stream().mapToInt(MemberReport::formatLevel).max().orElse(0);
    }

    private static Duration remaining(List<MemberReport> reports) {
        return reports.stream()
                .map(MemberReport::rollbackRemaining)
                .max(Comparator.naturalOrder())
                .orElseThrow();
    }
}
