package dev.coracle.internal.hosts.planner;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupDeclaration;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.catalogue.ReplicaAssignment;
import dev.coracle.internal.hosts.status.SerializablePlacementDetails.GroupSize;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The information for replica placement, such as zones and capacity, that the hosts reported at about the same time.
 *
 * @param members the IDs of all hosts, whether or not they vote
 * @param profiles each host's report, by host ID; unreachable hosts are missing
 * @param zones the last known zone of each host, including unreachable ones
 */
public record HostZonesAndCapacities(
        List<Long> members, Map<Long, HostPlacementInfo> profiles, Map<Long, String> zones) {
    public HostResourceReport figuresOf(long host) {
        HostPlacementInfo profile = profiles.get(host);
        return profile == null ? HostResourceReport.UNKNOWN : profile.figures();
    }

    /** Returns the largest size that any host reports for a replica of the group, or empty if none does. */
    Optional<GroupSize> reportedSize(GroupMetadata group) {
        return group.replicas().stream()
                .flatMap(replica ->
                        Stream.ofNullable(figuresOf(replica.host()).sizes().get(group.id())))
                .reduce((one, other) -> new GroupSize(
                        Math.max(one.bytes(), other.bytes()), Math.max(one.heapBytes(), other.heapBytes())));
    }

    /**
     * Returns a group's size, or zero if no host reports it.
     */
    public GroupSize sizeOf(GroupMetadata group) {
        return reportedSize(group).orElse(new GroupSize(0, 0));
    }

    /**
     * Returns the progress of the replica that is being moved to a new host. Returns null if the group has no move in
     * progress, if the new replica is already a voter, or if its host has not reported.
     */
    public HostResourceReport.@Nullable Arrival arrivalOf(GroupMetadata group) {
        return figuresOf(group.target()).arrivals().get(group.id());
    }

    /** Returns whether the group's leader is waiting for its running tasks before a handover. */
    public boolean awaitsTasks(GroupMetadata group) {
        return profiles.values().stream()
                .anyMatch(profile -> profile.awaitingTasks().contains(group.id()));
    }

    List<FailedReplicaMove> failures() {
        return new TreeMap<>(profiles)
                .values().stream()
                        .flatMap(profile -> profile.failures().stream())
                        .toList();
    }

    /**
     * Returns why the target host of a group's replica move cannot take the replica, or null if it can or no move is in
     * progress.
     */
    public @Nullable String troubleOfMove(GroupMetadata group) {
        if (group.target() == 0) {
            return null;
        }
        if (!answers(group.target()) || lacks(group.target(), group.traits().type()) || runs(group.target(), group)) {
            return refusal(group.target(), group.traits().type());
        }
        HostResourceReport.Arrival arrival = arrivalOf(group);
        return arrival == null
                ? "its new replica has stopped"
                : (arrival.givenUp() ? "" : "its new replica has stopped: ") + arrival.failure();
    }

    /**
     * Returns how many of a group's replicas have all of its data. This excludes replicas on removed hosts, replicas on
     * unreachable non-voting hosts, and the new replica of an unfinished or aborted move.
     */
    int copies(GroupMetadata group, List<Long> voters) {
        return (int) group.replicas().stream()
                .filter(replica -> replica.host() != group.target() && !isLost(replica.host(), voters))
                .filter(replica -> !(replica.leaving() && group.target() == 0 && voters.contains(replica.host())))
                .count();
    }

    /** Returns whether a host is lost: it no longer votes, and is unreachable or removed. */
    private boolean isLost(long host, List<Long> voters) {
        return !voters.contains(host) && !answers(host);
    }

    /**
     * Returns whether a group has fewer complete replicas than it should, or still lists a replica on a host that is
     * lost.
     */
    public boolean missesCopy(GroupMetadata group, List<Long> voters) {
        ReplicaAssignment assignment = group.assignment();
        return assignment != null
                && (copies(group, voters) < assignment.replicas()
                        || group.hosts().stream().anyMatch(host -> isLost(host, voters)));
    }

    public boolean answers(long host) {
        return profiles.containsKey(host);
    }

    public String zoneOf(long host) {
        return zones.getOrDefault(host, "");
    }

    /** Returns whether a host has responded and does not support the given group type. */
    public boolean lacks(long host, String type) {
        HostPlacementInfo profile = profiles.get(host);
        return profile != null && !profile.types().containsKey(type);
    }

    /**
     * Returns whether a host may be able to take a replica of the given group type later. This is true if the host is
     * unreachable, or if it has capacity but has not registered the group type.
     */
    boolean mayTakeLater(long host, String type) {
        HostPlacementInfo profile = profiles.get(host);
        return profile == null || (lacks(host, type) && profile.shortage().isEmpty());
    }

    /** Returns the ID of the host that reports leading the group, or 0 if none does. */
    public long leaderOf(GroupMetadata group) {
        for (var replica : group.replicas()) {
            HostPlacementInfo profile = profiles.get(replica.host());
            if (profile != null && profile.leading().contains(group.id())) {
                return replica.host();
            }
        }
        return 0;
    }

    /** Returns whether a host has responded, and has not reported its replica of the group as stopped. */
    public boolean runs(long host, GroupMetadata group) {
        HostPlacementInfo profile = profiles.get(host);
        return profile != null && !profile.stopped().contains(group.id());
    }

    /** Returns a sentence that says why a host cannot take a replica of the given group type, or null if it can. */
    public @Nullable String refusal(long host, String type) {
        HostPlacementInfo profile = profiles.get(host);
        if (profile == null) {
            return MemberIds.hostNameOf(host) + " does not answer";
        } else if (lacks(host, type)) {
            return MemberIds.hostNameOf(host) + " has no type \"" + type + "\"";
        }
        return profile.shortage().isEmpty()
                ? null
                : MemberIds.hostNameOf(host) + " has no capacity: " + profile.shortage();
    }

    /**
     * Returns the hosts' declarations of the group with the given name, by host ID. Hosts that do not declare the group
     * are omitted.
     */
    public SortedMap<Long, GroupDeclaration> declarers(String name) {
        SortedMap<Long, GroupDeclaration> found = new TreeMap<>();
        profiles.forEach((host, profile) -> profile.declarations().stream()
                .filter(declared -> declared.name().equals(name))
                .forEach(declared -> found.put(host, declared)));
        return found;
    }

    /** Returns the hosts that have not responded. */
    public List<Long> silent() {
        return members.stream().filter(host -> !answers(host)).toList();
    }

    /**
     * Returns the replication factor that the hosts have configured for a group type. The result is empty if a host has
     * not responded, or if the hosts have configured different values.
     */
    Optional<Integer> agreedReplicas(List<Long> hosts, String type) {
        return profiles.keySet().containsAll(hosts)
                ? agreed(hosts, profile -> profile.types().get(type))
                        .filter(count -> count >= 1 && count <= GroupCatalogueState.MAX_HOSTS)
                : Optional.empty();
    }

    /**
     * Returns the zone in which all responding hosts want leaders to be, or an empty optional if they disagree. The
     * zone is the empty string if they have no preference.
     */
    Optional<String> agreedLeaderZone(List<Long> hosts) {
        return agreed(hosts, HostPlacementInfo::leaderZone);
    }

    private <T> Optional<T> agreed(List<Long> hosts, Function<HostPlacementInfo, @Nullable T> setting) {
        List<T> values = hosts.stream()
                .map(profiles::get)
                .filter(Objects::nonNull)
                .<T>flatMap(profile -> Optional.ofNullable(setting.apply(profile)).stream())
                .distinct()
                .toList();
        return values.size() == 1 ? Optional.of(values.get(0)) : Optional.empty();
    }
}
