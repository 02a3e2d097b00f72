package dev.coracle.internal.hosts.planner;

import dev.coracle.internal.catalogue.GroupRow;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The moves that have failed, as all hosts together remember them. */
final class FailedMoves {
    /** After so many recent failures, the fault is taken to be the host's, and no group tries it. */
    private static final int MAX_PER_HOST = 3;

    private final Map<Long, List<FailedMove>> byGroup;
    private final Map<Long, List<FailedMove>> recentByHost;

    FailedMoves(Survey survey) {
        List<FailedMove> all = survey.failures();
        byGroup = all.stream().collect(Collectors.groupingBy(FailedMove::group));
        recentByHost = all.stream().filter(FailedMove::recent).collect(Collectors.groupingBy(FailedMove::host));
    }

    /** Oldest first. */
    List<FailedMove> of(GroupRow row) {
        return byGroup.getOrDefault(row.id(), List.of());
    }

    /** 0 if a host has not failed for a group, and otherwise the higher, the later it has. */
    int rank(GroupRow row, long host) {
        return of(row).stream().map(FailedMove::host).toList().lastIndexOf(host) + 1;
    }

    boolean barsAll(long host) {
        return recentByHost.getOrDefault(host, List.of()).size() >= MAX_PER_HOST;
    }

    /** The failure that keeps a group from a host for now; null if none does. */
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
