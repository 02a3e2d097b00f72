package dev.coracle.metrics;

import dev.coracle.Member;
import dev.coracle.MemberReport;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Records an event when a member joins, leaves, falls silent or returns. A leader notices silence by itself; other members
 * learn it from the reports that their status page collects. Thread-safe.
 */
final class MemberEvents {
    private final RecentHistory history;
    private final Set<Long> silent = new HashSet<>();
    private Map<Long, String> descriptions = Map.of();
    private long changes;

    MemberEvents(RecentHistory history) {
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
        Map<Long, String> current = new HashMap<>();
        for (Member member : members) {
            String role = member.role() == Member.Role.LEARNER ? "learner" : "voter";
            String description = RecentHistory.name(member) + " is a " + role + " at " + member.address();
            current.put(member.id(), description);
            if (!description.equals(descriptions.get(member.id()))) {
                history.happened(description);
            }
        }
        for (long id : descriptions.keySet()) {
            if (!current.containsKey(id)) {
                history.happened("node " + Long.toUnsignedString(id) + " is not a member");
            }
        }
        silent.retainAll(current.keySet());
        descriptions = current;
    }
}
