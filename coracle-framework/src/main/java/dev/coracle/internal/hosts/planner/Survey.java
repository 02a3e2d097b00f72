package dev.coracle.internal.hosts.planner;

import dev.coracle.internal.base.Ids;
import dev.coracle.internal.catalogue.CatalogueState;
import dev.coracle.internal.catalogue.Declaration;
import dev.coracle.internal.catalogue.GroupRow;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The hosts' answers at about one moment.
 *
 * @param members the ids of all hosts, whether or not they vote
 * @param profiles by id. Silent hosts are missing
 * @param zones the last known zone of each host, also of silent ones
 */
public record Survey(List<Long> members, Map<Long, HostProfile> profiles, Map<Long, String> zones) {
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
            return Ids.nameOf(host) + " does not answer";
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
