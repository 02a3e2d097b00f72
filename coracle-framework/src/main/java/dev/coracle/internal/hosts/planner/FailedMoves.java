package dev.coracle.internal.hosts.planner;

import dev.coracle.internal.catalogue.GroupRow;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The failed replica moves that all hosts have reported, indexed by group and by target host. */
final class FailedMoves {
    /**
     * The number of recent failed moves to one host at which that host is assumed to be faulty. No further replicas are
     * then moved to it.
     */
    private static final int MAX_PER_HOST = 3;

    private final Map<Long, List<FailedMove>> byGroup;
    private final Map<Long, List<FailedMove>> recentByHost;

    FailedMoves(HostProfileSurvey survey) {
        List<FailedMove> all = survey.failures();
        byGroup = all.stream().collect(Collectors.groupingBy(FailedMove::group));
        recentByHost = all.stream().filter(FailedMove::recent).collect(Collectors.groupingBy(FailedMove::host));
    }

    /** Returns a group's failed moves, oldest first. */
    List<FailedMove> of(GroupRow row) {
        return byGroup.getOrDefault(row.id(), List.of());
    }

    /**
     * Returns 0 if no move of the group to the host has failed, and otherwise a rank that is higher for a more recent
     * failure.
     */
    int rank(GroupRow row, long host) {
        return of(row).stream().map(FailedMove::host).toList().lastIndexOf(host) + 1;
    }

    boolean barsAll(long host) {
        return recentByHost.getOrDefault(host, List.of()).size() >= MAX_PER_HOST;
    }

    /** Returns the recent failure that currently prevents moving a group to a host, or null if there is none. */
    @Nullable
    FailedMove barring(GroupRow row, long host) {
        List<FailedMove> recent = recentByHost.getOrDefault(host, List.of());
        for (FailedMove failure : recent) {
            if (failure.group() == row.id()) {
                return failure;
            }
        }
        return barsAll(host) ? recent.get(0) : null;
    }
}
