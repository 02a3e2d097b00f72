package dev.coracle.internal.hosts.planner;

import dev.coracle.internal.catalogue.CatalogueState;
import dev.coracle.internal.catalogue.Census;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;

/** Counts the replicas and the leaders that each host will have, and ranks hosts by them and by their zones. */
final class Loads {

    private final Survey survey;
    private final String leaderZone;
    private final Map<Census.Share, Integer> ofTypes;
    private final Map<Long, Integer> totals = new HashMap<>();
    private final Map<Long, Integer> leaders;
    private final Map<Long, Integer> leaving;

    Loads(CatalogueState state, Survey survey) {
        this.survey = survey;
        leaderZone = survey.agreedLeaderZone(state.hosts()).orElse("");
        Census census = state.groups().census();
        ofTypes = new HashMap<>(census.staying());
        leaders = new HashMap<>(census.leaders());
        leaving = new HashMap<>(census.replicas());
        ofTypes.forEach((share, count) -> totals.merge(share.host(), count, Integer::sum));
        leaving.replaceAll((host, all) -> all - replicas(host));
    }

    /** Whether a host runs as many replicas as it may, including those that are leaving. */
    boolean isFull(long host) {
        return replicas(host) + leaving.getOrDefault(host, 0) >= CatalogueState.MAX_REPLICAS;
    }

    /** Adds a group's replicas and its leader, or with a count of -1 takes them away. */
    void add(String type, Collection<Long> hosts, long leader, int count) {
        for (long host : hosts) {
            ofTypes.merge(new Census.Share(host, type), count, Integer::sum);
            totals.merge(host, count, Integer::sum);
        }
        leaders.merge(leader, count, Integer::sum);
    }

    int replicas(long host, String type) {
        return ofTypes.getOrDefault(new Census.Share(host, type), 0);
    }

    int replicas(long host) {
        return totals.getOrDefault(host, 0);
    }

    int leaders(long host) {
        return leaders.getOrDefault(host, 0);
    }

    /** How many replicas are in zones whose loss a group of so many would not survive. A host without a zone is one by itself. */
    int zoneExcess(Collection<Long> hosts, int replicas) {
        Map<String, Integer> counts = new HashMap<>();
        hosts.stream()
                .map(survey::zoneOf)
                .filter(zone -> !zone.isEmpty())
                .forEach(zone -> counts.merge(zone, 1, Integer::sum));
        int dispensable = Math.max(1, (replicas - 1) / 2);
        return counts.values().stream()
                .mapToInt(count -> Math.max(0, count - dispensable))
                .sum();
    }

    /** The hosts with the fewest replicas of a type come first, and among them those with the fewest of all. */
    Comparator<Long> emptiestFirst(String type) {
        return Comparator.<Long>comparingInt(host -> replicas(host, type))
                .thenComparingInt(this::replicas)
                .thenComparingLong(host -> host);
    }

    /** Whether moving a replica makes its type more even, or else all replicas together. Such moves cannot go on for ever. */
    boolean evensOut(String type, long from, long to) {
        int difference = replicas(from, type) - replicas(to, type);
        return difference >= 2 || (difference == 1 && replicas(from) - replicas(to) >= 2);
    }

    boolean isOutsideLeaderZone(long host) {
        return !leaderZone.isEmpty() && !leaderZone.equals(survey.zoneOf(host));
    }

    /** The host that should lead a group that has no leader among them yet. */
    long bestLeader(Collection<Long> hosts) {
        return hosts.stream()
                .min(Comparator.comparing(this::isOutsideLeaderZone)
                        .thenComparingInt(this::leaders)
                        .thenComparingLong(host -> host))
                .orElseThrow();
    }
}
