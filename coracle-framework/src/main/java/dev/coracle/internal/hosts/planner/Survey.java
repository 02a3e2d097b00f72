package dev.coracle.internal.hosts.planner;

import dev.coracle.internal.base.Ids;
import dev.coracle.internal.catalogue.Assignment;
import dev.coracle.internal.catalogue.CatalogueState;
import dev.coracle.internal.catalogue.Declaration;
import dev.coracle.internal.catalogue.GroupRow;
import dev.coracle.internal.status.PlacementFigures.GroupSize;
import dev.coracle.node.text.Phrase;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The hosts' answers at about one moment.
 *
 * @param members the ids of all hosts, whether or not they vote
 * @param profiles by id. Silent hosts are missing
 * @param zones the last known zone of each host, also of silent ones
 * @param older the hosts without a profile that run, but know no placement
 */
public record Survey(List<Long> members, Map<Long, HostProfile> profiles, Map<Long, String> zones, Set<Long> older) {
    public HostFigures figuresOf(long host) {
        HostProfile profile = profiles.get(host);
        return profile == null ? HostFigures.UNKNOWN : profile.figures();
    }

    /** The most that a host reports for a replica of a group; empty if none does. */
    Optional<GroupSize> reportedSize(GroupRow row) {
        return row.replicas().stream()
                .flatMap(replica ->
                        Stream.ofNullable(figuresOf(replica.host()).sizes().get(row.id())))
                .reduce((one, other) -> new GroupSize(
                        Math.max(one.bytes(), other.bytes()), Math.max(one.heapBytes(), other.heapBytes())));
    }

    /** A group of an unknown size counts as empty, so that older hosts can give up their replicas. */
    public GroupSize sizeOf(GroupRow row) {
        return reportedSize(row).orElse(new GroupSize(0, 0));
    }

    /** Null if the group has no target, or that votes, or does not report. */
    public HostFigures.@Nullable Arrival arrivalOf(GroupRow row) {
        return figuresOf(row.target()).arrivals().get(row.id());
    }

    List<FailedMove> failures() {
        return new TreeMap<>(profiles)
                .values().stream()
                        .flatMap(profile -> profile.failures().stream())
                        .toList();
    }

    /** Why a group's move cannot go on at its target; null if it can, or there is none. */
    public @Nullable String troubleOfMove(GroupRow row) {
        if (row.target() == 0) {
            return null;
        }
        if (!answers(row.target()) || lacks(row.target(), row.traits().type()) || runs(row.target(), row)) {
            return refusal(row.target(), row.traits().type());
        }
        HostFigures.Arrival arrival = arrivalOf(row);
        return arrival == null
                ? "its new replica has stopped"
                : (arrival.givenUp() ? "" : "its new replica has stopped: ") + arrival.failure();
    }

    /** How many copies a group has, without the targets of its moves, also of undone ones, and without lost hosts. */
    int copies(GroupRow row, List<Long> voters) {
        return (int) row.replicas().stream()
                .filter(replica -> replica.host() != row.target() && !isLost(replica.host(), voters))
                .filter(replica -> !(replica.leaving() && row.target() == 0 && voters.contains(replica.host())))
                .count();
    }

    /** Whether a host was removed, or is silent and no longer votes. */
    private boolean isLost(long host, List<Long> voters) {
        return !voters.contains(host) && !answers(host);
    }

    /** Whether a group has fewer {@link #copies} than it should, or still lists a lost one. */
    public boolean missesCopy(GroupRow row, List<Long> voters) {
        Assignment assignment = row.assignment();
        return assignment != null
                && (copies(row, voters) < assignment.replicas()
                        || row.hosts().stream().anyMatch(host -> isLost(host, voters)));
    }

    public boolean answers(long host) {
        return profiles.containsKey(host);
    }

    public String zoneOf(long host) {
        return zones.getOrDefault(host, "");
    }

    /** Whether a host has answered without a type. */
    public boolean lacks(long host, String type) {
        HostProfile profile = profiles.get(host);
        return profile != null && !profile.types().containsKey(type);
    }

    /** Whether a host is silent, or has room and only lacks a type. */
    boolean mayTakeLater(long host, String type) {
        HostProfile profile = profiles.get(host);
        return profile == null || (lacks(host, type) && profile.shortage().isEmpty());
    }

    /** The host that says that it leads a group; 0 if none does. */
    public long leaderOf(GroupRow row) {
        for (var replica : row.replicas()) {
            HostProfile profile = profiles.get(replica.host());
            if (profile != null && profile.leading().contains(row.id())) {
                return replica.host();
            }
        }
        return 0;
    }

    /** Whether a host answers, and its replica of a group has not stopped. */
    public boolean runs(long host, GroupRow row) {
        HostProfile profile = profiles.get(host);
        return profile != null && !profile.stopped().contains(row.id());
    }

    /** Why a host can take no replica of a type, as a sentence; null if it can. */
    public @Nullable String refusal(long host, String type) {
        HostProfile profile = profiles.get(host);
        if (profile == null) {
            return Ids.nameOf(host) + (older.contains(host) ? " " + Phrase.OLDER_HOST.words() : " does not answer");
        } else if (lacks(host, type)) {
            return Ids.nameOf(host) + " has no type \"" + type + "\"";
        }
        return profile.shortage().isEmpty() ? null : Ids.nameOf(host) + " has no room: " + profile.shortage();
    }

    /** The hosts that declare a name, each with its declaration. */
    public SortedMap<Long, Declaration> declarers(String name) {
        SortedMap<Long, Declaration> found = new TreeMap<>();
        profiles.forEach((host, profile) -> profile.declarations().stream()
                .filter(declared -> declared.name().equals(name))
                .forEach(declared -> found.put(host, declared)));
        return found;
    }

    /** The members that do not answer. */
    public List<Long> silent() {
        return members.stream().filter(host -> !answers(host)).toList();
    }

    /** The number of replicas that all hosts with a type want. Empty unless all hosts answer, and agree on a number. */
    Optional<Integer> agreedReplicas(List<Long> hosts, String type) {
        return profiles.keySet().containsAll(hosts)
                ? agreed(hosts, profile -> profile.types().get(type))
                        .filter(count -> count >= 1 && count <= CatalogueState.MAX_HOSTS)
                : Optional.empty();
    }

    /** The zone in which all hosts that answer want the leaders, which may be the empty string. Empty if they disagree. */
    Optional<String> agreedLeaderZone(List<Long> hosts) {
        return agreed(hosts, HostProfile::leaderZone);
    }

    private <T> Optional<T> agreed(List<Long> hosts, Function<HostProfile, @Nullable T> setting) {
        List<T> values = hosts.stream()
                .map(profiles::get)
                .filter(Objects::nonNull)
                .<T>flatMap(profile -> Optional.ofNullable(setting.apply(profile)).stream())
                .distinct()
                .toList();
        return values.size() == 1 ? Optional.of(values.get(0)) : Optional.empty();
    }
}
