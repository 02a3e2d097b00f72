package dev.coracle.metrics;

import dev.coracle.Member;
import dev.coracle.MemberReport;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Records an event when a member falls silent or returns. A leader notices that by itself; other members learn it from the
 * reports that their status page collects. Thread-safe.
 */
final class Outages {
    private final RecentHistory history;
    private final Set<Long> silent = new HashSet<>();
    private long changes;

    Outages(RecentHistory history) {
        this.history = history;
    }

    synchronized void observed(long id, boolean isSilent) {
        if (isSilent ? silent.add(id) : silent.remove(id)) {
            changes++;
            history.happened(
                    isSilent ? Severity.CRITICAL : Severity.OK,
                    "node " + Long.toUnsignedString(id) + (isSilent ? " stopped answering" : " is back"));
        }
    }

    synchronized long changes() {
        return changes;
    }

    /** Collecting reports can take seconds, so they are ignored if {@link #changes} has risen meanwhile. */
    synchronized void reported(List<MemberReport> reports, long changesBefore) {
        if (changes == changesBefore) {
            ClusterHealth health = new ClusterHealth(reports);
            reports.forEach(report -> observed(report.member().id(), health.isSilent(report)));
        }
    }

    synchronized void membersChanged(List<Member> members) {
        silent.retainAll(members.stream().map(Member::id).toList());
    }
}
