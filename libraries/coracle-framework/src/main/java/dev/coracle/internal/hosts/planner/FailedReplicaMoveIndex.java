package dev.coracle.internal.hosts.planner;

import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The failed replica moves that all hosts have reported, indexed by group and by target host. */
final class FailedReplicaMoveIndex {
    /**
     * If this many replica moves to one host have failed recently, the host is assumed to be faulty, and no further
     * replicas are moved to it.
     */
    private static final int MAX_PER_HOST = 3;

    private final Map<Long, List<FailedReplicaMove>> byGroup;
    private final Map<Long, List<FailedReplicaMove>> recentByHost;

    FailedReplicaMoveIndex(HostZonesAndCapacities hostInfo) {
        List<FailedReplicaMove> all = hostInfo.failures();
        byGroup = all.stream().collect(Collectors.groupingBy(FailedReplicaMove::group));
        recentByHost =
                all.stream().filter(FailedReplicaMove::recent).collect(Collectors.groupingBy(FailedReplicaMove::host));
    }

    /** Returns a group's failed moves, oldest first. */
    List<FailedReplicaMove> of(GroupMetadata group) {
        return byGroup.getOrDefault(group.id(), List.of());
    }

    /**
     * Returns a number that tells how recently a move of the group to the host has failed. The number is higher for a
     * more recent failure, and is 0 if no such move has failed.
     */
    int rank(GroupMetadata group, long host) {
        return of(group).stream().map(FailedReplicaMove::host).toList().lastIndexOf(host) + 1;
    }

    boolean barsAll(long host) {
        return recentByHost.getOrDefault(host, List.of()).size() >= MAX_PER_HOST;
    }

    /**
     * Returns the recently failed replica move that rules out moving the group to the host, or null if there is none.
     */
    @Nullable
    FailedReplicaMove barring(GroupMetadata group, long host) {
        List<FailedReplicaMove> recent = recentByHost.getOrDefault(host, List.of());
        for (FailedReplicaMove failure : recent) {
            if (failure.group() == group.id()) {
                return failure;
            }
        }
        return barsAll(host) ? recent.get(0) : null;
    }
}
