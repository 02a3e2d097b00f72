package dev.coracle.internal.hosts.planner;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.hosts.catalogue.DesiredGroupHosts;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand.Rearrange;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupDeclaration;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.catalogue.ReplicaAssignment;
import dev.coracle.internal.hosts.catalogue.ReplicaMetadata;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Plans the next replica and leader moves, based on the catalogue and on each host's zone and capacity. Its goals, in
 * order of priority:
 *
 * <ol>
 *   <li>Each group has its configured number of replicas, on voting hosts that support the group's type.
 *   <li>Each group keeps a majority if one zone is lost.
 *   <li>The replicas of each type are spread evenly, and then those of all types together.
 *   <li>Leaders are spread evenly.
 * </ol>
 *
 * <p>A move starts only if the replica fits on its target. These goals can safely differ between versions, because the
 * catalogue validates each planned step. An instance is used for one request only.
 */
public final class PlacementPlanner {
    private static final String AWAITS_NEW_HOST = "missing replicas will be created once the new host is a voter";

    /** The maximum number of replicas that a host receives concurrently. */
    private static final int MOVES_PER_HOST = 2;

    private final GroupCatalogueState state;
    private final HostZonesAndCapacities hostInfo;
    private final FailedReplicaMoveIndex failures;
    private final HostLoadRanking loads;
    private final List<Rearrange.Step> steps = new ArrayList<>();
    private final List<String> obstacles = new ArrayList<>();
    private final Map<String, String> reasons = new HashMap<>();
    private final Set<String> awaitingNewHost = new HashSet<>();
    private boolean lacksHeap;

    /**
     * The hosts' free capacity, or null until it is first needed. It is computed lazily because that visits all groups,
     * which would slow down every group creation.
     */
    private @Nullable HostFreeCapacityCalculator freeCapacity;

    /**
     * The groups that may be moved to improve the balance, by group type. These are the groups that have all their
     * replicas, and have no move in progress or planned. The groups that have been moved most often come last.
     */
    private final Map<String, List<GroupMetadata>> movable = new TreeMap<>();

    public PlacementPlanner(GroupCatalogueState state, HostZonesAndCapacities hostInfo) {
        this.state = state;
        this.hostInfo = hostInfo;
        failures = new FailedReplicaMoveIndex(hostInfo);
        loads = new HostLoadRanking(state, hostInfo);
    }

    /** Returns the voting hosts that can take a replica of the given type. */
    public List<Long> takers(String type) {
        return state.hosts().stream()
                .filter(host -> refusal(host, type) == null)
                .toList();
    }

    private @Nullable String refusal(long host, String type) {
        if (!state.hosts().contains(host)) {
            return MemberIds.hostNameOf(host) + " is not one of the voting hosts, which are " + state.hosts();
        }
        String refusal = hostInfo.refusal(host, type);
        if (refusal == null && loads.isFull(host)) {
            return MemberIds.hostNameOf(host) + " has no capacity: it runs " + GroupCatalogueState.MAX_REPLICAS
                    + " replicas";
        }
        return refusal;
    }

    private HostFreeCapacityCalculator rooms() {
        if (freeCapacity == null) {
            freeCapacity = new HostFreeCapacityCalculator(state, hostInfo);
        }
        return freeCapacity;
    }

    /**
     * Returns why a host cannot take a replica of a group, or null if it can. Unlike {@link #refusal}, also checks the
     * group's size.
     */
    private @Nullable String refusalOf(GroupMetadata group, long host) {
        String refusal = refusal(host, group.traits().type());
        lacksHeap |= !rooms().fitsHeap(group, host);
        return refusal != null || rooms().fits(group, host) ? refusal : rooms().shortage(group, host);
    }

    /**
     * Returns why the planner cannot move a group's replica to a host, or null if it can. In addition to the checks of
     * {@link #refusalOf}, a recently failed move to that host prevents the move. Moves that an operator requests skip
     * this extra check.
     */
    private @Nullable String hindrance(GroupMetadata group, long host) {
        FailedReplicaMove failure = failures.barring(group, host);
        return failure == null ? refusalOf(group, host) : failure.describe();
    }

    /**
     * Returns whether planning has rejected a host because a replica would not fit in the host's heap. If so, planning
     * again may succeed after the groups have taken snapshots, which can lower the replicas' estimated sizes.
     */
    public boolean lacksHeap() {
        return lacksHeap;
    }

    /** Explains why the voting hosts, other than those in {@code except}, cannot take a replica of the given type. */
    public String refusals(String type, List<Long> except) {
        return refusals(except, host -> refusal(host, type));
    }

    private boolean awaitsPromotion(long host) {
        return !state.hosts().contains(host) && hostInfo.figuresOf(host).awaitsVote();
    }

    private String refusals(List<Long> except, Function<Long, @Nullable String> refusal) {
        String all = state.hosts().stream()
                .filter(host -> !except.contains(host))
                .map(refusal)
                .filter(Objects::nonNull)
                .collect(Collectors.joining("; "));
        return all.isEmpty() ? "no other voting host is available; add one" : all;
    }

    /**
     * Chooses the hosts for newly declared groups. If too few hosts can take a replica now, a minority of the replicas
     * may go to hosts that are unreachable or lack the group type. If that is still not enough, the groups get fewer
     * replicas.
     *
     * @throws IllegalArgumentException if no host can take a replica, or the hosts become full
     */
    public Map<String, DesiredGroupHosts> place(GroupDeclaration declared, int replicas) {
        return place(
                declared.groupNames(),
                declared.traits().type(),
                replicas,
                takers(declared.traits().type()).size());
    }

    /**
     * Chooses the hosts for a group that is created or restored at run time. A majority of the group's replicas must be
     * placed on hosts that can start them immediately. The remaining replicas may be placed on unreachable hosts.
     *
     * @param replicas the number of replicas, or 0 for a replica on every voting host. If 0, only the leader in the
     *     result is relevant
     * @throws IllegalArgumentException if too few hosts can take the group
     */
    public DesiredGroupHosts placeNow(String group, String type, int replicas) {
        int wanted = replicas == 0
                ? state.hosts().size()
                : Math.min(replicas, state.hosts().size());
        int silent = (int)
                state.hosts().stream().filter(host -> !hostInfo.answers(host)).count();
        int needed = replicas == 0 ? wanted / 2 + 1 : Math.max(wanted / 2 + 1, wanted - silent);
        if (takers(type).size() < needed
                || (replicas == 0 && state.hosts().stream().anyMatch(loads::isFull))) {
            throw tooFewHosts(group, type);
        }
        int count = replicas == 0 ? Math.min(wanted, GroupCatalogueState.MAX_HOSTS) : replicas;
        return Objects.requireNonNull(place(List.of(group), type, count, needed).get(group));
    }

    private IllegalArgumentException tooFewHosts(String group, String type) {
        return new IllegalArgumentException("too few hosts can take \"" + group + "\": " + refusals(type, List.of()));
    }

    private Map<String, DesiredGroupHosts> place(List<String> groups, String type, int replicas, int needed) {
        Map<String, DesiredGroupHosts> layouts = new LinkedHashMap<>();
        for (String name : groups) {
            List<Long> hosts = new ArrayList<>();
            for (int i = 0; i < replicas; i++) {
                bestAddition(hosts, type, replicas).ifPresent(hosts::add);
            }
            if (hosts.isEmpty() || hosts.size() < Math.min(replicas, needed)) {
                throw tooFewHosts(name, type);
            }
            long leader = loads.bestLeader(hosts);
            // Place the remaining replicas on hosts that are currently unreachable or lack the group type. Each such
            // replica starts to vote once its host is running and has the type. This is safer than omitting the
            // replicas, because a group with only two replicas cannot survive the loss of one disk.
            state.hosts().stream()
                    .filter(host -> hostInfo.mayTakeLater(host, type) && !loads.isFull(host))
                    .sorted(Comparator.comparing(hostInfo::answers).thenComparing(loads.emptiestFirst(type)))
                    .limit(Math.min(replicas, 2 * hosts.size() - 1) - hosts.size())
                    .forEach(hosts::add);
            loads.add(type, hosts, leader, 1);
            int minVoters = Math.min(replicas, state.hosts().size());
            layouts.put(name, new DesiredGroupHosts(hosts, new ReplicaAssignment(replicas, minVoters, leader, 0)));
        }
        return layouts;
    }

    /**
     * Returns the placement change for a replica move that an operator has requested.
     *
     * @throws IllegalArgumentException with the reason if the move is not possible
     */
    public Rearrange.Step move(GroupMetadata group, long from, long to) {
        ReplicaAssignment assignment = group.assignment();
        List<Long> hosts = group.hosts(false);
        String refusal;
        if (assignment == null) {
            refusal = "it runs on every host; give its type a number of replicas";
        } else if (group.target() != 0 || !group.hosts(true).isEmpty()) {
            refusal = "it is being moved already; wait until the move completes, or cancel it";
        } else if (!hosts.contains(from) || hosts.contains(to)) {
            refusal = "its replicas are on the hosts " + hosts
                    + "; name one of those as the source, and another as the target";
        } else if (hostInfo.leaderOf(group) == 0) {
            refusal = "it has no leader";
        } else if (movesTo().getOrDefault(to, 0) >= MOVES_PER_HOST) {
            refusal = MemberIds.hostNameOf(to) + " is receiving " + MOVES_PER_HOST + " replicas already; wait for them";
        } else {
            refusal = refusalOf(group, to);
        }
        if (refusal != null) {
            throw new IllegalArgumentException("\"" + group.name() + "\" cannot be moved: " + refusal);
        }
        addMove(group, from, to, "");
        return steps.get(0);
    }

    /**
     * Returns the placement change that undoes a group's current replica move.
     *
     * @throws IllegalArgumentException if the group has no move to undo
     */
    public Rearrange.Step cancel(GroupMetadata group) {
        if (group.target() != 0) {
            undo(group);
        }
        if (steps.isEmpty()) {
            throw new IllegalArgumentException("\"" + group.name()
                    + "\" has no move to cancel; its replicas are on the hosts " + group.hosts(false));
        }
        return steps.get(0);
    }

    /**
     * Checks that the voting hosts have enough capacity to take over the replicas of the drained hosts. The planner
     * must have been given a catalogue in which the drained hosts are already non-voters. The check also passes if
     * every host that could take a replica is unreachable. The move then waits for one of them.
     *
     * @throws IllegalArgumentException if a replica fits on no other host
     */
    public void requireRoomFor(List<Long> drained) {
        for (GroupMetadata group : byUrgency()) {
            List<Long> hosts = new ArrayList<>(keepers(group));
            while (group.assignment() != null && hosts.size() < replicasOf(group)) {
                Optional<Long> target =
                        bestTarget(group, hosts, replicasOf(group), host -> refusalOf(group, host) == null);
                if (target.isEmpty()) {
                    boolean lacksRoom = state.hosts().stream()
                            .anyMatch(host -> !hosts.contains(host) && mayKeep(host, group) && hostInfo.answers(host));
                    if (!Collections.disjoint(group.hosts(false), drained) && lacksRoom) {
                        throw new IllegalArgumentException(
                                "\"" + group.name() + "\" fits on no other host: "
                                        + refusals(hosts, host -> refusalOf(group, host))
                                        + ". Add a host or free up capacity first. If the host's files are gone, run `cluster remove ID --lost`");
                    }
                    break;
                }
                hosts.add(target.get());
                rooms().reserve(group, target.get());
                loads.add(group.traits().type(), List.of(target.get()), 0, 1);
            }
        }
    }

    /**
     * Returns all groups, with those that need another replica first. Among those, groups with fewer replicas come
     * first, then groups with fewer failed moves, and then larger groups.
     */
    private List<GroupMetadata> byUrgency() {
        Map<Boolean, List<GroupMetadata>> needy = state.groups().values().stream()
                .sorted(Comparator.comparingInt(GroupMetadata::additions).thenComparingLong(GroupMetadata::id))
                .collect(Collectors.partitioningBy(
                        group -> group.assignment() != null && keepers(group).size() < replicasOf(group)));
        Comparator<GroupMetadata> order = Comparator.<GroupMetadata, Boolean>comparing(group -> !missesCopy(group))
                .thenComparingInt(group -> hostInfo.copies(group, state.hosts()))
                .thenComparingInt(group -> failures.of(group).size())
                .thenComparingLong(group -> -hostInfo.sizeOf(group).bytes());
        return Stream.concat(
                        needy.getOrDefault(true, List.of()).stream().sorted(order),
                        needy.getOrDefault(false, List.of()).stream())
                .toList();
    }

    private boolean missesCopy(GroupMetadata group) {
        return hostInfo.missesCopy(group, state.hosts());
    }

    /**
     * Plans the next placement step for every group. The plan also undoes the replica moves that have failed.
     *
     * @param failed the reason for each failed move, by group ID
     */
    public PlacementPlan plan(Map<Long, String> failed) {
        Map<String, Optional<Integer>> agreed = new HashMap<>();
        List<GroupMetadata> groups = byUrgency();
        for (GroupMetadata group : groups) {
            ReplicaAssignment assignment = group.assignment();
            int replicas = agreed.computeIfAbsent(
                            group.traits().type(), type -> hostInfo.agreedReplicas(state.hosts(), type))
                    .orElse(assignment == null ? 0 : assignment.replicas());
            if (isMovedWithoutLeader(group, replicas)) {
                obstacles.add("\"" + group.name() + "\" has a move that cannot complete: " + whyNoLeader(group));
            }
            if (group.target() == 0) {
                if (replicas > 0) {
                    mend(group, replicas);
                }
            } else if (failed.containsKey(group.id()) || !mayKeep(group.target(), group)) {
                reasons.put(group.name(), failed.getOrDefault(group.id(), whyGone(group.target())));
                undo(group);
            } else {
                // A move is in progress. Unassign the group from any host that has left the cluster in the meantime.
                // The move waits for the replicas on all assigned hosts, so a departed host would block it forever.
                add(group, filledUp(keepers(group), group, replicasOf(group)), replicasOf(group), group.target());
            }
        }
        int needed = steps.size();
        movable.forEach(this::spreadOverZones);
        movable.forEach(this::evenOut);
        movable.forEach(this::noteBarredMoves);
        if (steps.isEmpty()
                && groups.stream().allMatch(group -> group.target() == 0 || hostInfo.leaderOf(group) == 0)) {
            spreadLeaders();
        }
        return schedule(needed, failed.keySet());
    }

    // ---- the number of replicas

    /**
     * Returns whether a group's replica move is stuck because the group has no leader. A move is not considered stuck
     * if all of the group's replicas are running, because they will soon elect a leader. The result is also false for a
     * group that lacks replicas, because {@link #mend} reports that problem instead.
     */
    private boolean isMovedWithoutLeader(GroupMetadata group, int replicas) {
        return group.assignment() != null
                && (group.target() != 0
                        || (!group.hosts(true).isEmpty() && keepers(group).size() >= replicas))
                && hostInfo.leaderOf(group) == 0
                && !allRun(group.hosts(), group);
    }

    private String whyGone(long host) {
        return MemberIds.hostNameOf(host)
                + (state.hosts().contains(host)
                        ? " lacks its type"
                        : hostInfo.members().contains(host) ? " no longer votes" : " was removed");
    }

    private boolean mayKeep(long host, GroupMetadata group) {
        return state.hosts().contains(host)
                && !hostInfo.lacks(host, group.traits().type());
    }

    private List<Long> keepers(GroupMetadata group) {
        return group.hosts(false).stream().filter(host -> mayKeep(host, group)).toList();
    }

    /**
     * Fills up a group's list of hosts to at most {@code replicas} entries. The added hosts are reachable non-voters
     * that still run a replica of the group, so that those replicas are kept until they can be replaced.
     */
    private List<Long> filledUp(List<Long> hosts, GroupMetadata group, int replicas) {
        Stream<Long> running = group.replicas().stream()
                .map(ReplicaMetadata::host)
                .filter(host -> !state.hosts().contains(host) && hostInfo.runs(host, group))
                .sorted(Comparator.comparingInt(host -> loads.zoneExcess(with(hosts, host), replicas)));
        return Stream.concat(hosts.stream(), running.limit(Math.max(0, replicas - hosts.size())))
                .toList();
    }

    private void undo(GroupMetadata group) {
        int replicas = replicasOf(group);
        List<Long> hosts = Stream.concat(
                        group.hosts(false).stream().filter(host -> host != group.target()),

                        // Cancel the removal of replicas that were leaving the group. Prefer hosts to which no move has
                        // failed, because a failed move may be the reason why a replica was leaving.
                        group.hosts(true).stream()
                                .filter(host -> mayKeep(host, group))
                                .sorted(Comparator.comparingInt(host -> failures.rank(group, host))))
                .limit(replicas)
                .toList();
        // If no suitable host remains, leave the group's replica where it is until another host can take it, even if
        // its current host is being drained.
        add(group, hosts.isEmpty() ? group.hosts(true) : hosts, replicas, 0);
    }

    private void mend(GroupMetadata group, int replicas) {
        String type = group.traits().type();
        List<Long> hosts = keepers(group);
        boolean hasLeader = hostInfo.leaderOf(group) != 0;
        if (hosts.size() != replicas) {
            reasons.put(
                    group.name(),
                    group.hosts().stream()
                            .filter(host -> !mayKeep(host, group))
                            .findFirst()
                            .map(this::whyGone)
                            .orElse("it has " + hosts.size() + " replicas, and should have " + replicas));
        }
        if (hosts.size() < replicas) {
            Optional<Long> target = hasLeader
                    ? bestTarget(group, hosts, replicas, host -> hindrance(group, host) == null)
                    : Optional.empty();
            if (target.isEmpty()
                    && hasLeader
                    && hostInfo.members().stream().anyMatch(this::awaitsPromotion)
                    && state.hosts().stream()
                            .allMatch(host -> hosts.contains(host) || refusalOf(group, host) != null)) {
                awaitingNewHost.add(group.name());
            }
            if (awaitingNewHost.contains(group.name()) && hosts.containsAll(state.hosts())) {
                if (!obstacles.contains(AWAITS_NEW_HOST)) {
                    obstacles.add(AWAITS_NEW_HOST);
                }
            } else if (target.isEmpty()) {
                obstacles.add("\"" + group.name() + "\" has " + hosts.size() + " of its " + replicas
                        + " replicas on hosts that can keep them: "
                        + (hasLeader ? refusals(hosts, host -> hindrance(group, host)) : whyNoLeader(group)));
            }
            // If no host can take a new replica, and all of the group's current hosts are voters, leave the replicas
            // where they are. One of those hosts may lack the group type only temporarily, during an upgrade.
            List<Long> next = target.isEmpty() && state.hosts().containsAll(group.hosts())
                    ? group.hosts(false)
                    : filledUp(target.map(host -> with(hosts, host)).orElse(hosts), group, replicas);
            add(group, next, replicas, target.orElse(0L));
        } else if (hosts.size() > replicas) {
            add(group, withoutSurplus(group, hosts, replicas), replicas, 0);
        } else if (!add(group, hosts, replicas, 0)
                && hasLeader
                && group.hosts(true).isEmpty()
                && allRun(hosts, group)) {
            movable.computeIfAbsent(type, absent -> new ArrayList<>()).add(group);
        }
    }

    private String whyNoLeader(GroupMetadata group) {
        List<Long> lacking = group.hosts().stream()
                .filter(host -> hostInfo.lacks(host, group.traits().type()))
                .toList();
        return "it has no leader, which a move needs. "
                + (lacking.isEmpty() ? "" : "Start the hosts " + lacking + " with its type. ")
                + "If its majority is lost, see `cluster recover-group`";
    }

    private boolean allRun(List<Long> hosts, GroupMetadata group) {
        return hosts.stream().allMatch(host -> hostInfo.runs(host, group));
    }

    /**
     * Chooses the hosts that keep their replicas when a group has more than {@code replicas} of them. Only hosts whose
     * replica is running are chosen. If there are too few of those, returns all of the given hosts.
     */
    private List<Long> withoutSurplus(GroupMetadata group, List<Long> hosts, int replicas) {
        List<Long> kept =
                hosts.stream().filter(host -> hostInfo.runs(host, group)).toList();
        while (kept.size() > replicas) {
            List<Long> current = kept;
            kept = without(
                    kept,
                    kept.stream()
                            .min(Comparator.<Long>comparingInt(
                                            host -> loads.zoneExcess(without(current, host), replicas))
                                    .thenComparing(
                                            loads.emptiestFirst(group.traits().type())
                                                    .reversed()))
                            .orElseThrow());
        }
        return kept.size() == replicas ? kept : hosts;
    }

    private Optional<Long> bestAddition(List<Long> hosts, String type, int replicas) {
        return takers(type).stream().filter(host -> !hosts.contains(host)).min(bestFirst(hosts, type, replicas));
    }

    private Optional<Long> bestTarget(GroupMetadata group, List<Long> hosts, int replicas, Predicate<Long> takes) {
        return state.hosts().stream()
                .filter(host -> !hosts.contains(host))
                .sorted(Comparator.<Long>comparingInt(host -> failures.rank(group, host))
                        .thenComparing(bestFirst(hosts, group.traits().type(), replicas)))
                .filter(takes)
                .findFirst();
    }

    private Comparator<Long> bestFirst(List<Long> hosts, String type, int replicas) {
        return Comparator.<Long>comparingInt(host -> loads.zoneExcess(with(hosts, host), replicas))
                .thenComparing(loads.emptiestFirst(type));
    }

    // ---- spreading replicas evenly

    private static int replicasOf(GroupMetadata group) {
        return Objects.requireNonNull(group.assignment()).replicas();
    }

    /**
     * Returns the change in a group's {@link HostLoadRanking#zoneExcess} if its replica moved from one host to another.
     * A negative result means that the move would spread the replicas better over the zones.
     */
    private int zoneCost(GroupMetadata group, long from, long to) {
        List<Long> hosts = group.hosts(false);
        return loads.zoneExcess(with(without(hosts, from), to), replicasOf(group))
                - loads.zoneExcess(hosts, replicasOf(group));
    }

    private void spreadOverZones(String type, List<GroupMetadata> groups) {
        groups.removeIf(
                group -> loads.zoneExcess(group.hosts(false), replicasOf(group)) > 0 && moveToOtherZone(group, type));
    }

    private boolean moveToOtherZone(GroupMetadata group, String type) {
        for (long to : takers(type).stream().sorted(loads.emptiestFirst(type)).toList()) {
            Optional<Long> from = group.hosts(false).stream()
                    .filter(host -> group.replicaOn(to) == null && zoneCost(group, host, to) < 0)
                    .max(loads.emptiestFirst(type));
            if (from.isPresent() && mayMove(group, to)) {
                addMove(group, from.get(), to, "too many of its replicas are in zone " + hostInfo.zoneOf(from.get()));
                return true;
            }
        }
        return false;
    }

    private void evenOut(String type, List<GroupMetadata> groups) {
        for (boolean moved = true; moved; ) {
            moved = moveFromFullestToEmptiest(type, groups);
        }
    }

    private boolean moveFromFullestToEmptiest(String type, List<GroupMetadata> groups) {
        List<Long> sources = state.hosts().stream()
                .sorted(loads.emptiestFirst(type).reversed())
                .toList();
        for (long to : takers(type).stream().sorted(loads.emptiestFirst(type)).toList()) {
            for (long from : sources) {
                Optional<GroupMetadata> chosen = loads.evensOut(type, from, to)
                        ? groups.stream()
                                .filter(group -> group.replicaOn(from) != null
                                        && group.replicaOn(to) == null
                                        && mayMove(group, to)
                                        && zoneCost(group, from, to) <= 0)
                                .findFirst()
                        : Optional.empty();
                if (chosen.isPresent()) {
                    groups.remove(chosen.get());
                    addMove(chosen.get(), from, to, "the hosts' shares are uneven");
                    return true;
                }
            }
        }
        return false;
    }

    private boolean mayMove(GroupMetadata group, long to) {
        return failures.barring(group, to) == null && rooms().fits(group, to);
    }

    /**
     * Adds a note to the plan for each group that is blocked by a recently failed move. Such a group should move a
     * replica to a certain host, but must wait because its last move to that host failed.
     */
    private void noteBarredMoves(String type, List<GroupMetadata> groups) {
        for (long to : takers(type)) {
            for (GroupMetadata group : groups) {
                FailedReplicaMove failure = failures.barring(group, to);
                if (failure != null
                        && group.replicaOn(to) == null
                        && group.hosts().stream()
                                .anyMatch(
                                        from -> zoneCost(group, from, to) < (loads.evensOut(type, from, to) ? 1 : 0))) {
                    obstacles.add("\"" + group.name() + "\" waits, since " + failure.describe());
                    break;
                }
            }
        }
    }

    private void spreadLeaders() {
        if (hostInfo.agreedLeaderZone(state.hosts()).isEmpty()) {
            return;
        }
        List<GroupMetadata> groups =
                movable.values().stream().flatMap(List::stream).toList();
        for (GroupMetadata group : groups) {
            long current = group.leaderHost();
            long best = loads.bestLeader(group.hosts(false));
            if (loads.isOutsideLeaderZone(current) != loads.isOutsideLeaderZone(best)
                    || loads.leaders(current) - loads.leaders(best) >= 2) {
                add(group, group.hosts(false), replicasOf(group), 0, best);
            }
        }
        for (long host : state.hosts()) {
            if (steps.isEmpty()) {
                passLeadershipAlong(host, groups);
            }
        }
    }

    /**
     * Looks for a chain of leadership transfers from the host {@code first} to a host that leads at least two fewer
     * groups. A chain is needed to balance two hosts that have no group in common.
     */
    private void passLeadershipAlong(long first, List<GroupMetadata> groups) {
        Map<Long, GroupMetadata> reachedBy = new HashMap<>();
        Deque<Long> open = new ArrayDeque<>(List.of(first));
        for (Long host = open.poll(); host != null; host = open.poll()) {
            if (loads.leaders(first) - loads.leaders(host) >= 2) {
                long next = host;
                for (GroupMetadata group = reachedBy.get(next); group != null; group = reachedBy.get(next)) {
                    add(group, group.hosts(false), replicasOf(group), 0, next);
                    next = group.leaderHost();
                }
                return;
            }
            for (GroupMetadata group : groups) {
                for (long other : group.leaderHost() == host ? group.hosts(false) : List.<Long>of()) {
                    if (other != first
                            && loads.isOutsideLeaderZone(other) == loads.isOutsideLeaderZone(first)
                            && reachedBy.putIfAbsent(other, group) == null) {
                        open.add(other);
                    }
                }
            }
        }
    }

    // ---- steps

    private void addMove(GroupMetadata group, long from, long to, String reason) {
        reasons.put(group.name(), reason);
        add(group, with(without(group.hosts(false), from), to), replicasOf(group), to);
    }

    /**
     * Adds a step to the plan that assigns a group to the given hosts. Does nothing if the list of hosts is empty, or
     * if the step would not change the group's placement. Returns whether a step was added.
     */
    private boolean add(GroupMetadata group, List<Long> hosts, int replicas, long target) {
        long leader = group.leaderHost();
        return !hosts.isEmpty()
                && add(group, hosts, replicas, target, hosts.contains(leader) ? leader : loads.bestLeader(hosts));
    }

    private boolean add(GroupMetadata group, List<Long> hosts, int replicas, long target, long leader) {
        // Count the group's replicas on non-voting hosts. Until those hosts leave the cluster, these replicas count
        // toward the number of voters that the group must keep (minVoters). Skip a replica if its host is unreachable
        // and a replacement has already been chosen.
        long waiting = group.replicas().stream()
                .map(ReplicaMetadata::host)
                .filter(host -> hostInfo.members().contains(host)
                        && !state.hosts().contains(host)
                        && (target == 0 || hostInfo.answers(host)))
                .count();
        int minVoters = (int) Math.min(replicas, state.hosts().size() + waiting);
        DesiredGroupHosts next =
                new DesiredGroupHosts(hosts, new ReplicaAssignment(replicas, minVoters, leader, target));
        if (next.hosts().equals(group.hosts(false)) && next.assignment().equals(group.assignment())) {
            return false;
        }
        loads.add(group.traits().type(), group.hosts(false), group.leaderHost(), -1);
        loads.add(group.traits().type(), hosts, leader, 1);
        if (target != 0 && target != group.target()) {
            rooms().reserve(group, target);
        }
        return steps.add(new Rearrange.Step(group, next));
    }

    /**
     * Returns the number of replicas that are being moved to each host. Moves of leaderless groups are not counted,
     * because they transfer no data and should not block other moves.
     */
    private Map<Long, Integer> movesTo() {
        Map<Long, Integer> counts = new HashMap<>();
        state.groups().values().stream()
                .filter(group -> group.target() != 0 && hostInfo.leaderOf(group) != 0)
                .forEach(group -> counts.merge(group.target(), share(group, group.target()), Integer::sum));
        return counts;
    }

    /**
     * Returns how much a move counts toward the target host's limit on concurrent moves. A retry of a failed move uses
     * up the whole limit and so runs alone, because a concurrent move may have caused the failure.
     */
    private int share(GroupMetadata group, long target) {
        return failures.rank(group, target) > 0 ? MOVES_PER_HOST : 1;
    }

    /**
     * Splits the planned steps into those that start now and those that wait. If a move's best target host is busy, the
     * move waits instead of using another host, from which the replica would have to move again.
     *
     * @param needed the number of essential steps at the start of the list; the remaining steps only improve the
     *     distribution of replicas and leaders
     */
    private PlacementPlan schedule(int needed, Set<Long> failed) {
        boolean copying = steps.stream()
                        .anyMatch(step -> step.layout().assignment().target()
                                        != step.expected().target()
                                && missesCopy(step.expected()))
                || state.groups().values().stream()
                        .anyMatch(group -> group.target() != 0 && hostInfo.leaderOf(group) != 0 && missesCopy(group));
        Map<Long, Integer> moves = movesTo();
        List<Rearrange.Step> due = new ArrayList<>();
        List<Rearrange.Step> later = new ArrayList<>();
        for (int i = 0; i < steps.size(); i++) {
            Rearrange.Step step = steps.get(i);
            GroupMetadata group = step.expected();
            long target = step.layout().assignment().target();
            boolean waits = (copying && i >= needed)
                    || (state.paused() && !missesCopy(group) && !failed.contains(group.id()))
                    || (target != 0
                            && target != group.target()
                            && moves.merge(target, share(group, target), Integer::sum) > MOVES_PER_HOST);
            (waits ? later : due).add(step);
        }
        return new PlacementPlan(due, later, obstacles, reasons, lacksHeap, awaitingNewHost);
    }

    private static List<Long> with(List<Long> hosts, long added) {
        return Stream.concat(hosts.stream(), Stream.of(added)).toList();
    }

    private static List<Long> without(List<Long> hosts, long removed) {
        return hosts.stream().filter(host -> host != removed).toList();
    }
}
