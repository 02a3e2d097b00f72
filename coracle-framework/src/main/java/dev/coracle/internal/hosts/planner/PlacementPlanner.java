package dev.coracle.internal.hosts.planner;

import dev.coracle.internal.base.MemberIds;
import dev.coracle.internal.catalogue.DesiredGroupHosts;
import dev.coracle.internal.catalogue.GroupCatalogueCommand.Rearrange;
import dev.coracle.internal.catalogue.GroupCatalogueState;
import dev.coracle.internal.catalogue.GroupDeclaration;
import dev.coracle.internal.catalogue.GroupMetadata;
import dev.coracle.internal.catalogue.ReplicaAssignment;
import dev.coracle.internal.catalogue.ReplicaMetadata;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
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
    /** The maximum number of replicas that a host receives concurrently. */
    private static final int MOVES_PER_HOST = 2;

    private final GroupCatalogueState state;
    private final HostZonesAndCapacities survey;
    private final FailedReplicaMoveIndex failures;
    private final HostLoadRanking loads;
    private final List<Rearrange.Step> steps = new ArrayList<>();
    private final List<String> obstacles = new ArrayList<>();
    private final Map<String, String> reasons = new HashMap<>();
    private boolean lacksHeap;

    /**
     * The hosts' free capacity, or null until it is first needed. It is computed lazily because that visits all groups,
     * which would slow down every group creation.
     */
    private @Nullable HostFreeCapacityCalculator rooms;

    /**
     * The groups that may be moved to improve the balance, by group type. These are the groups that have all their
     * replicas, and have no move in progress or planned. The groups that have been moved most often come last.
     */
    private final Map<String, List<GroupMetadata>> movable = new TreeMap<>();

    public PlacementPlanner(GroupCatalogueState state, HostZonesAndCapacities survey) {
        this.state = state;
        this.survey = survey;
        failures = new FailedReplicaMoveIndex(survey);
        loads = new HostLoadRanking(state, survey);
    }

    /** Returns the voting hosts that can take a replica of the given type. */
    public List<Long> takers(String type) {
        return state.hosts().stream()
                .filter(host -> refusal(host, type) == null)
                .toList();
    }

    private @Nullable String refusal(long host, String type) {
        if (!state.hosts().contains(host)) {
            return MemberIds.nameOf(host) + " is none of the hosts that vote, which are " + state.hosts();
        }
        String refusal = survey.refusal(host, type);
        if (refusal == null && loads.isFull(host)) {
            return MemberIds.nameOf(host) + " has no room: it runs " + GroupCatalogueState.MAX_REPLICAS + " replicas";
        }
        return refusal;
    }

    private HostFreeCapacityCalculator rooms() {
        if (rooms == null) {
            rooms = new HostFreeCapacityCalculator(state, survey);
        }
        return rooms;
    }

    /**
     * Returns why a host cannot take a replica of a group, or null if it can. Unlike {@link #refusal}, also checks the
     * group's size.
     */
    private @Nullable String refusalOf(GroupMetadata row, long host) {
        String refusal = refusal(host, row.traits().type());
        lacksHeap |= !rooms().fitsHeap(row, host);
        return refusal != null || rooms().fits(row, host) ? refusal : rooms().shortage(row, host);
    }

    /**
     * Returns why the planner cannot move a group's replica to a host, or null if it can. In addition to the checks of
     * {@link #refusalOf}, a recently failed move to that host prevents the move. Moves that an operator requests skip
     * this extra check.
     */
    private @Nullable String hindrance(GroupMetadata row, long host) {
        FailedReplicaMove failure = failures.barring(row, host);
        return failure == null ? refusalOf(row, host) : failure.describe();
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

    private String refusals(List<Long> except, Function<Long, @Nullable String> refusal) {
        String all = state.hosts().stream()
                .filter(host -> !except.contains(host))
                .map(refusal)
                .filter(Objects::nonNull)
                .collect(Collectors.joining("; "));
        return all.isEmpty() ? "there is no further host that votes; add one" : all;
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
                state.hosts().stream().filter(host -> !survey.answers(host)).count();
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
                    .filter(host -> survey.mayTakeLater(host, type) && !loads.isFull(host))
                    .sorted(Comparator.comparing(survey::answers).thenComparing(loads.emptiestFirst(type)))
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
    public Rearrange.Step move(GroupMetadata row, long from, long to) {
        ReplicaAssignment assignment = row.assignment();
        List<Long> hosts = row.hosts(false);
        String refusal;
        if (assignment == null) {
            refusal = "it runs on every host; give its type a number of replicas";
        } else if (row.target() != 0 || !row.hosts(true).isEmpty()) {
            refusal = "it is being moved already; wait until that has ended, or cancel it";
        } else if (!hosts.contains(from) || hosts.contains(to)) {
            refusal = "its replicas are on the hosts " + hosts
                    + "; name one of those as the source, and another as the target";
        } else if (survey.leaderOf(row) == 0) {
            refusal = "it has no leader";
        } else if (movesTo().getOrDefault(to, 0) >= MOVES_PER_HOST) {
            refusal = MemberIds.nameOf(to) + " is receiving " + MOVES_PER_HOST + " replicas already; wait for them";
        } else {
            refusal = refusalOf(row, to);
        }
        if (refusal != null) {
            throw new IllegalArgumentException("\"" + row.name() + "\" cannot be moved: " + refusal);
        }
        addMove(row, from, to, "");
        return steps.get(0);
    }

    /**
     * Returns the placement change that undoes a group's current replica move.
     *
     * @throws IllegalArgumentException if the group has no move to undo
     */
    public Rearrange.Step cancel(GroupMetadata row) {
        if (row.target() != 0) {
            undo(row);
        }
        if (steps.isEmpty()) {
            throw new IllegalArgumentException(
                    "\"" + row.name() + "\" has no move to cancel; its replicas are on the hosts " + row.hosts(false));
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
        for (GroupMetadata row : byUrgency()) {
            List<Long> hosts = new ArrayList<>(keepers(row));
            while (row.assignment() != null && hosts.size() < replicasOf(row)) {
                Optional<Long> target = bestTarget(row, hosts, replicasOf(row), host -> refusalOf(row, host) == null);
                if (target.isEmpty()) {
                    boolean lacksRoom = state.hosts().stream()
                            .anyMatch(host -> !hosts.contains(host) && mayKeep(host, row) && survey.answers(host));
                    if (!Collections.disjoint(row.hosts(false), drained) && lacksRoom) {
                        throw new IllegalArgumentException("\"" + row.name() + "\" fits on no other host: "
                                + refusals(hosts, host -> refusalOf(row, host))
                                + ". Add a host or make room first. If the host's files are gone, remove it as lost");
                    }
                    break;
                }
                hosts.add(target.get());
                rooms().reserve(row, target.get());
                loads.add(row.traits().type(), List.of(target.get()), 0, 1);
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
                        row -> row.assignment() != null && keepers(row).size() < replicasOf(row)));
        Comparator<GroupMetadata> order = Comparator.<GroupMetadata, Boolean>comparing(row -> !missesCopy(row))
                .thenComparingInt(row -> survey.copies(row, state.hosts()))
                .thenComparingInt(row -> failures.of(row).size())
                .thenComparingLong(row -> -survey.sizeOf(row).bytes());
        return Stream.concat(
                        needy.getOrDefault(true, List.of()).stream().sorted(order),
                        needy.getOrDefault(false, List.of()).stream())
                .toList();
    }

    private boolean missesCopy(GroupMetadata row) {
        return survey.missesCopy(row, state.hosts());
    }

    /**
     * Plans the next placement step for every group. The plan also undoes the replica moves that have failed.
     *
     * @param failed the reason for each failed move, by group ID
     */
    public PlacementPlan plan(Map<Long, String> failed) {
        Map<String, Optional<Integer>> agreed = new HashMap<>();
        List<GroupMetadata> rows = byUrgency();
        for (GroupMetadata row : rows) {
            ReplicaAssignment assignment = row.assignment();
            int replicas = agreed.computeIfAbsent(
                            row.traits().type(), type -> survey.agreedReplicas(state.hosts(), type))
                    .orElse(assignment == null ? 0 : assignment.replicas());
            if (isMovedWithoutLeader(row, replicas)) {
                obstacles.add("\"" + row.name() + "\" has a move that cannot end: " + whyNoLeader(row));
            }
            if (row.target() == 0) {
                if (replicas > 0) {
                    mend(row, replicas);
                }
            } else if (failed.containsKey(row.id()) || !mayKeep(row.target(), row)) {
                reasons.put(row.name(), failed.getOrDefault(row.id(), whyGone(row.target())));
                undo(row);
            } else {
                // A move is in progress. Unassign the group from any host that has left the cluster in the meantime.
                // The move waits for the replicas on all assigned hosts, so a departed host would block it forever.
                add(row, filledUp(keepers(row), row, replicasOf(row)), replicasOf(row), row.target());
            }
        }
        int needed = steps.size();
        movable.forEach(this::spreadOverZones);
        movable.forEach(this::evenOut);
        movable.forEach(this::noteBarredMoves);
        if (steps.isEmpty() && rows.stream().allMatch(row -> row.target() == 0 || survey.leaderOf(row) == 0)) {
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
    private boolean isMovedWithoutLeader(GroupMetadata row, int replicas) {
        return row.assignment() != null
                && (row.target() != 0
                        || (!row.hosts(true).isEmpty() && keepers(row).size() >= replicas))
                && survey.leaderOf(row) == 0
                && !allRun(row.hosts(), row);
    }

    private String whyGone(long host) {
        return MemberIds.nameOf(host)
                + (state.hosts().contains(host)
                        ? " lacks its type"
                        : survey.members().contains(host) ? " no longer votes" : " was removed");
    }

    private boolean mayKeep(long host, GroupMetadata row) {
        return state.hosts().contains(host) && !survey.lacks(host, row.traits().type());
    }

    private List<Long> keepers(GroupMetadata row) {
        return row.hosts(false).stream().filter(host -> mayKeep(host, row)).toList();
    }

    /**
     * Fills up a group's list of hosts to at most {@code replicas} entries. The added hosts are reachable non-voters
     * that still run a replica of the group, so that those replicas are kept until they can be replaced.
     */
    private List<Long> filledUp(List<Long> hosts, GroupMetadata row, int replicas) {
        Stream<Long> running = row.replicas().stream()
                .map(ReplicaMetadata::host)
                .filter(host -> !state.hosts().contains(host) && survey.runs(host, row))
                .sorted(Comparator.comparingInt(host -> loads.zoneExcess(with(hosts, host), replicas)));
        return Stream.concat(hosts.stream(), running.limit(Math.max(0, replicas - hosts.size())))
                .toList();
    }

    private void undo(GroupMetadata row) {
        int replicas = replicasOf(row);
        List<Long> hosts = Stream.concat(
                        row.hosts(false).stream().filter(host -> host != row.target()),

                        // Cancel the removal of replicas that were leaving the group. Prefer hosts to which no move has
                        // failed, because a failed move may be the reason why a replica was leaving.
                        row.hosts(true).stream()
                                .filter(host -> mayKeep(host, row))
                                .sorted(Comparator.comparingInt(host -> failures.rank(row, host))))
                .limit(replicas)
                .toList();
        // If no suitable host remains, leave the group's replica where it is until another host can take it, even if
        // its current host is being drained.
        add(row, hosts.isEmpty() ? row.hosts(true) : hosts, replicas, 0);
    }

    private void mend(GroupMetadata row, int replicas) {
        String type = row.traits().type();
        List<Long> hosts = keepers(row);
        boolean hasLeader = survey.leaderOf(row) != 0;
        if (hosts.size() != replicas) {
            reasons.put(
                    row.name(),
                    row.hosts().stream()
                            .filter(host -> !mayKeep(host, row))
                            .findFirst()
                            .map(this::whyGone)
                            .orElse("it has " + hosts.size() + " replicas, and should have " + replicas));
        }
        if (hosts.size() < replicas) {
            Optional<Long> target = hasLeader
                    ? bestTarget(row, hosts, replicas, host -> hindrance(row, host) == null)
                    : Optional.empty();
            if (target.isEmpty()) {
                obstacles.add("\"" + row.name() + "\" has " + hosts.size() + " of its " + replicas
                        + " replicas on hosts that can keep them: "
                        + (hasLeader ? refusals(hosts, host -> hindrance(row, host)) : whyNoLeader(row)));
            }
            // If no host can take a new replica, and all of the group's current hosts are voters, leave the replicas
            // where they are. One of those hosts may lack the group type only temporarily, during an upgrade.
            List<Long> next = target.isEmpty() && state.hosts().containsAll(row.hosts())
                    ? row.hosts(false)
                    : filledUp(target.map(host -> with(hosts, host)).orElse(hosts), row, replicas);
            add(row, next, replicas, target.orElse(0L));
        } else if (hosts.size() > replicas) {
            add(row, withoutSurplus(row, hosts, replicas), replicas, 0);
        } else if (!add(row, hosts, replicas, 0) && hasLeader && row.hosts(true).isEmpty() && allRun(hosts, row)) {
            movable.computeIfAbsent(type, absent -> new ArrayList<>()).add(row);
        }
    }

    private String whyNoLeader(GroupMetadata row) {
        List<Long> lacking = row.hosts().stream()
                .filter(host -> survey.lacks(host, row.traits().type()))
                .toList();
        return "it has no leader, which a move needs. "
                + (lacking.isEmpty() ? "" : "Start the hosts " + lacking + " with its type. ")
                + "If its majority is lost, see `cluster recover-group`";
    }

    private boolean allRun(List<Long> hosts, GroupMetadata row) {
        return hosts.stream().allMatch(host -> survey.runs(host, row));
    }

    /**
     * Chooses the hosts that keep their replicas when a group has more than {@code replicas} of them. Only hosts whose
     * replica is running are chosen. If there are too few of those, returns all of the given hosts.
     */
    private List<Long> withoutSurplus(GroupMetadata row, List<Long> hosts, int replicas) {
        List<Long> kept = hosts.stream().filter(host -> survey.runs(host, row)).toList();
        while (kept.size() > replicas) {
            List<Long> current = kept;
            kept = without(
                    kept,
                    kept.stream()
                            .min(Comparator.<Long>comparingInt(
                                            host -> loads.zoneExcess(without(current, host), replicas))
                                    .thenComparing(
                                            loads.emptiestFirst(row.traits().type())
                                                    .reversed()))
                            .orElseThrow());
        }
        return kept.size() == replicas ? kept : hosts;
    }

    private Optional<Long> bestAddition(List<Long> hosts, String type, int replicas) {
        return takers(type).stream().filter(host -> !hosts.contains(host)).min(bestFirst(hosts, type, replicas));
    }

    private Optional<Long> bestTarget(GroupMetadata row, List<Long> hosts, int replicas, Predicate<Long> takes) {
        return state.hosts().stream()
                .filter(host -> !hosts.contains(host))
                .sorted(Comparator.<Long>comparingInt(host -> failures.rank(row, host))
                        .thenComparing(bestFirst(hosts, row.traits().type(), replicas)))
                .filter(takes)
                .findFirst();
    }

    private Comparator<Long> bestFirst(List<Long> hosts, String type, int replicas) {
        return Comparator.<Long>comparingInt(host -> loads.zoneExcess(with(hosts, host), replicas))
                .thenComparing(loads.emptiestFirst(type));
    }

    // ---- spreading replicas evenly

    private static int replicasOf(GroupMetadata row) {
        return Objects.requireNonNull(row.assignment()).replicas();
    }

    /**
     * Returns the change in a group's {@link HostLoadRanking#zoneExcess} if its replica moved from one host to another.
     * A negative result means that the move would spread the replicas better over the zones.
     */
    private int zoneCost(GroupMetadata row, long from, long to) {
        List<Long> hosts = row.hosts(false);
        return loads.zoneExcess(with(without(hosts, from), to), replicasOf(row))
                - loads.zoneExcess(hosts, replicasOf(row));
    }

    private void spreadOverZones(String type, List<GroupMetadata> rows) {
        rows.removeIf(row -> loads.zoneExcess(row.hosts(false), replicasOf(row)) > 0 && moveToOtherZone(row, type));
    }

    private boolean moveToOtherZone(GroupMetadata row, String type) {
        for (long to : takers(type).stream().sorted(loads.emptiestFirst(type)).toList()) {
            Optional<Long> from = row.hosts(false).stream()
                    .filter(host -> row.replicaOn(to) == null && zoneCost(row, host, to) < 0)
                    .max(loads.emptiestFirst(type));
            if (from.isPresent() && mayMove(row, to)) {
                addMove(row, from.get(), to, "too many of its replicas are in zone " + survey.zoneOf(from.get()));
                return true;
            }
        }
        return false;
    }

    private void evenOut(String type, List<GroupMetadata> rows) {
        for (boolean moved = true; moved; ) {
            moved = moveFromFullestToEmptiest(type, rows);
        }
    }

    private boolean moveFromFullestToEmptiest(String type, List<GroupMetadata> rows) {
        List<Long> sources = state.hosts().stream()
                .sorted(loads.emptiestFirst(type).reversed())
                .toList();
        for (long to : takers(type).stream().sorted(loads.emptiestFirst(type)).toList()) {
            for (long from : sources) {
                Optional<GroupMetadata> chosen = loads.evensOut(type, from, to)
                        ? rows.stream()
                                .filter(row -> row.replicaOn(from) != null
                                        && row.replicaOn(to) == null
                                        && mayMove(row, to)
                                        && zoneCost(row, from, to) <= 0)
                                .findFirst()
                        : Optional.empty();
                if (chosen.isPresent()) {
                    rows.remove(chosen.get());
                    addMove(chosen.get(), from, to, "the hosts' shares are uneven");
                    return true;
                }
            }
        }
        return false;
    }

    private boolean mayMove(GroupMetadata row, long to) {
        return failures.barring(row, to) == null && rooms().fits(row, to);
    }

    /**
     * Adds a note to the plan for each group that is blocked by a recently failed move. Such a group should move a
     * replica to a certain host, but must wait because its last move to that host failed.
     */
    private void noteBarredMoves(String type, List<GroupMetadata> rows) {
        for (long to : takers(type)) {
            for (GroupMetadata row : rows) {
                FailedReplicaMove failure = failures.barring(row, to);
                if (failure != null
                        && row.replicaOn(to) == null
                        && row.hosts().stream()
                                .anyMatch(from -> zoneCost(row, from, to) < (loads.evensOut(type, from, to) ? 1 : 0))) {
                    obstacles.add("\"" + row.name() + "\" waits, since " + failure.describe());
                    break;
                }
            }
        }
    }

    private void spreadLeaders() {
        if (survey.agreedLeaderZone(state.hosts()).isEmpty()) {
            return;
        }
        List<GroupMetadata> rows =
                movable.values().stream().flatMap(List::stream).toList();
        for (GroupMetadata row : rows) {
            long current = row.leaderHost();
            long best = loads.bestLeader(row.hosts(false));
            if (loads.isOutsideLeaderZone(current) != loads.isOutsideLeaderZone(best)
                    || loads.leaders(current) - loads.leaders(best) >= 2) {
                add(row, row.hosts(false), replicasOf(row), 0, best);
            }
        }
        for (long host : state.hosts()) {
            if (steps.isEmpty()) {
                passLeadershipAlong(host, rows);
            }
        }
    }

    /**
     * Looks for a chain of leadership transfers from the host {@code first} to a host that leads at least two fewer
     * groups. A chain is needed to balance two hosts that have no group in common.
     */
    private void passLeadershipAlong(long first, List<GroupMetadata> rows) {
        Map<Long, GroupMetadata> reachedBy = new HashMap<>();
        Deque<Long> open = new ArrayDeque<>(List.of(first));
        for (Long host = open.poll(); host != null; host = open.poll()) {
            if (loads.leaders(first) - loads.leaders(host) >= 2) {
                long next = host;
                for (GroupMetadata row = reachedBy.get(next); row != null; row = reachedBy.get(next)) {
                    add(row, row.hosts(false), replicasOf(row), 0, next);
                    next = row.leaderHost();
                }
                return;
            }
            for (GroupMetadata row : rows) {
                for (long other : row.leaderHost() == host ? row.hosts(false) : List.<Long>of()) {
                    if (other != first
                            && loads.isOutsideLeaderZone(other) == loads.isOutsideLeaderZone(first)
                            && reachedBy.putIfAbsent(other, row) == null) {
                        open.add(other);
                    }
                }
            }
        }
    }

    // ---- steps

    private void addMove(GroupMetadata row, long from, long to, String reason) {
        reasons.put(row.name(), reason);
        add(row, with(without(row.hosts(false), from), to), replicasOf(row), to);
    }

    /**
     * Adds a step to the plan that assigns a group to the given hosts. Does nothing if the list of hosts is empty, or
     * if the step would not change the group's placement. Returns whether a step was added.
     */
    private boolean add(GroupMetadata row, List<Long> hosts, int replicas, long target) {
        long leader = row.leaderHost();
        return !hosts.isEmpty()
                && add(row, hosts, replicas, target, hosts.contains(leader) ? leader : loads.bestLeader(hosts));
    }

    private boolean add(GroupMetadata row, List<Long> hosts, int replicas, long target, long leader) {
        // Count the group's replicas on non-voting hosts. Until those hosts leave the cluster, these replicas count
        // toward the number of voters that the group must keep (minVoters). Skip a replica if its host is unreachable
        // and a replacement has already been chosen.
        long waiting = row.replicas().stream()
                .map(ReplicaMetadata::host)
                .filter(host -> survey.members().contains(host)
                        && !state.hosts().contains(host)
                        && (target == 0 || survey.answers(host)))
                .count();
        int minVoters = (int) Math.min(replicas, state.hosts().size() + waiting);
        DesiredGroupHosts next =
                new DesiredGroupHosts(hosts, new ReplicaAssignment(replicas, minVoters, leader, target));
        if (next.hosts().equals(row.hosts(false)) && next.assignment().equals(row.assignment())) {
            return false;
        }
        loads.add(row.traits().type(), row.hosts(false), row.leaderHost(), -1);
        loads.add(row.traits().type(), hosts, leader, 1);
        if (target != 0 && target != row.target()) {
            rooms().reserve(row, target);
        }
        return steps.add(new Rearrange.Step(row, next));
    }

    /**
     * Returns the number of replicas that are being moved to each host. Moves of leaderless groups are not counted,
     * because they transfer no data and should not block other moves.
     */
    private Map<Long, Integer> movesTo() {
        Map<Long, Integer> counts = new HashMap<>();
        state.groups().values().stream()
                .filter(row -> row.target() != 0 && survey.leaderOf(row) != 0)
                .forEach(row -> counts.merge(row.target(), share(row, row.target()), Integer::sum));
        return counts;
    }

    /**
     * Returns how much a move counts toward the target host's limit on concurrent moves. A retry of a failed move uses
     * up the whole limit and so runs alone, because a concurrent move may have caused the failure.
     */
    private int share(GroupMetadata row, long target) {
        return failures.rank(row, target) > 0 ? MOVES_PER_HOST : 1;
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
                        .anyMatch(row -> row.target() != 0 && survey.leaderOf(row) != 0 && missesCopy(row));
        Map<Long, Integer> moves = movesTo();
        List<Rearrange.Step> due = new ArrayList<>();
        List<Rearrange.Step> later = new ArrayList<>();
        for (int i = 0; i < steps.size(); i++) {
            Rearrange.Step step = steps.get(i);
            GroupMetadata row = step.expected();
            long target = step.layout().assignment().target();
            boolean waits = (copying && i >= needed)
                    || (state.paused() && !missesCopy(row) && !failed.contains(row.id()))
                    || (target != 0
                            && target != row.target()
                            && moves.merge(target, share(row, target), Integer::sum) > MOVES_PER_HOST);
            (waits ? later : due).add(step);
        }
        return new PlacementPlan(due, later, obstacles, reasons, lacksHeap);
    }

    private static List<Long> with(List<Long> hosts, long added) {
        return Stream.concat(hosts.stream(), Stream.of(added)).toList();
    }

    private static List<Long> without(List<Long> hosts, long removed) {
        return hosts.stream().filter(host -> host != removed).toList();
    }
}
