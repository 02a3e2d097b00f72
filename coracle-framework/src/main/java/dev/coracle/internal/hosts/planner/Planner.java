package dev.coracle.internal.hosts.planner;

import dev.coracle.internal.base.Ids;
import dev.coracle.internal.catalogue.Assignment;
import dev.coracle.internal.catalogue.CatalogueCommand.Rearrange;
import dev.coracle.internal.catalogue.CatalogueState;
import dev.coracle.internal.catalogue.Declaration;
import dev.coracle.internal.catalogue.GroupLayout;
import dev.coracle.internal.catalogue.GroupRow;
import dev.coracle.internal.catalogue.ReplicaRow;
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
 * Derives the next changes from the catalogue and the hosts' answers. Its aims, the most important first:
 *
 * <ol>
 *   <li>Each group has its number of replicas, on voters that have its type.
 *   <li>The loss of one zone leaves each group a majority.
 *   <li>The replicas of each type are even, and then those of all types together.
 *   <li>Leaders are even.
 * </ol>
 *
 * <p>A move begins only if it fits into its target. The catalogue checks each step, so these rules are no part of any format. An instance answers one question.
 */
public final class Planner {
    /** How many replicas a host receives at once. */
    private static final int MOVES_PER_HOST = 2;

    private final CatalogueState state;
    private final Survey survey;
    private final FailedMoves failures;
    private final Loads loads;
    private final List<Rearrange.Step> steps = new ArrayList<>();
    private final List<String> obstacles = new ArrayList<>();
    private final Map<String, String> reasons = new HashMap<>();
    private boolean lacksHeap;

    /** Created at its first use, since it visits all rows, which a creation must not. */
    private @Nullable Rooms rooms;

    /** The groups that are whole and at rest, and have no step yet, by type. Those that were moved last come last. */
    private final Map<String, List<GroupRow>> movable = new TreeMap<>();

    public Planner(CatalogueState state, Survey survey) {
        this.state = state;
        this.survey = survey;
        failures = new FailedMoves(survey);
        loads = new Loads(state, survey);
    }

    /** The voters that can take a replica of a type. */
    public List<Long> takers(String type) {
        return state.hosts().stream()
                .filter(host -> refusal(host, type) == null)
                .toList();
    }

    private @Nullable String refusal(long host, String type) {
        if (!state.hosts().contains(host)) {
            return Ids.nameOf(host) + " is none of the hosts that vote, which are " + state.hosts();
        }
        String refusal = survey.refusal(host, type);
        if (refusal == null && loads.isFull(host)) {
            return Ids.nameOf(host) + " has no room: it runs " + CatalogueState.MAX_REPLICAS + " replicas";
        }
        return refusal;
    }

    private Rooms rooms() {
        if (rooms == null) {
            rooms = new Rooms(state, survey);
        }
        return rooms;
    }

    /** Like {@link #refusal}, and also by the size of a group. */
    private @Nullable String refusalOf(GroupRow row, long host) {
        String refusal = refusal(host, row.traits().type());
        lacksHeap |= !rooms().fitsHeap(row, host);
        return refusal != null || rooms().fits(row, host) ? refusal : rooms().shortage(row, host);
    }

    /** Like {@link #refusalOf}, and also by failed moves, which do not hold an operator back. */
    private @Nullable String hindrance(GroupRow row, long host) {
        FailedMove failure = failures.barring(row, host);
        return failure == null ? refusalOf(row, host) : failure.describe();
    }

    /** Whether a replica that needs a host did not fit into a heap. Snapshots may lower the estimated sizes. */
    public boolean lacksHeap() {
        return lacksHeap;
    }

    /** Why the voters apart from some cannot take a replica of a type. */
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
     * Chooses the hosts of new groups. If there are too few {@link #takers}, hosts that are silent or lack the type make up a minority,
     * or the groups get fewer replicas.
     *
     * @throws IllegalArgumentException if there is none, or they become full meanwhile
     */
    public Map<String, GroupLayout> place(Declaration declared, int replicas) {
        return place(
                declared.groupNames(),
                declared.traits().type(),
                replicas,
                takers(declared.traits().type()).size());
    }

    /**
     * Chooses the hosts of a group that is created or restored at run time. Only hosts that are silent may be missing, and only a minority.
     *
     * @param replicas 0 for one on every voter; only the leader of the result counts then
     * @throws IllegalArgumentException if too few hosts can take it
     */
    public GroupLayout placeNow(String group, String type, int replicas) {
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
        int count = replicas == 0 ? Math.min(wanted, CatalogueState.MAX_HOSTS) : replicas;
        return Objects.requireNonNull(place(List.of(group), type, count, needed).get(group));
    }

    private IllegalArgumentException tooFewHosts(String group, String type) {
        return new IllegalArgumentException("too few hosts can take \"" + group + "\": " + refusals(type, List.of()));
    }

    private Map<String, GroupLayout> place(List<String> groups, String type, int replicas, int needed) {
        Map<String, GroupLayout> layouts = new LinkedHashMap<>();
        for (String name : groups) {
            List<Long> hosts = new ArrayList<>();
            for (int i = 0; i < replicas; i++) {
                bestAddition(hosts, type, replicas).ifPresent(hosts::add);
            }
            if (hosts.isEmpty() || hosts.size() < Math.min(replicas, needed)) {
                throw tooFewHosts(name, type);
            }
            long leader = loads.bestLeader(hosts);
            // A host that is silent or lacks the type votes as soon as it is back with the type. Without it,
            // two replicas would not survive the loss of one disk until they have grown.
            state.hosts().stream()
                    .filter(host -> survey.mayTakeLater(host, type) && !loads.isFull(host))
                    .sorted(Comparator.comparing(survey::answers).thenComparing(loads.emptiestFirst(type)))
                    .limit(Math.min(replicas, 2 * hosts.size() - 1) - hosts.size())
                    .forEach(hosts::add);
            loads.add(type, hosts, leader, 1);
            int minVoters = Math.min(replicas, state.hosts().size());
            layouts.put(name, new GroupLayout(hosts, new Assignment(replicas, minVoters, leader, 0)));
        }
        return layouts;
    }

    /**
     * The step for an operator's move.
     *
     * @throws IllegalArgumentException if it is not possible, with the reason
     */
    public Rearrange.Step move(GroupRow row, long from, long to) {
        Assignment assignment = row.assignment();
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
            refusal = Ids.nameOf(to) + " is receiving " + MOVES_PER_HOST + " replicas already; wait for them";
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
     * The step that undoes a group's move.
     *
     * @throws IllegalArgumentException if there is none to undo
     */
    public Rearrange.Step cancel(GroupRow row) {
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
     * Checks that the voters have room for the replicas of some hosts, which do not vote in this planner's catalogue. If all candidates are silent, the moves wait.
     *
     * @throws IllegalArgumentException if they have not, with the figures
     */
    public void requireRoomFor(List<Long> drained) {
        for (GroupRow row : byUrgency()) {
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

    /** The groups that need a host come first: those with the fewest copies, then those that have failed least, then the largest. */
    private List<GroupRow> byUrgency() {
        Map<Boolean, List<GroupRow>> needy = state.groups().values().stream()
                .sorted(Comparator.comparingInt(GroupRow::additions).thenComparingLong(GroupRow::id))
                .collect(Collectors.partitioningBy(
                        row -> row.assignment() != null && keepers(row).size() < replicasOf(row)));
        Comparator<GroupRow> order = Comparator.<GroupRow, Boolean>comparing(row -> !missesCopy(row))
                .thenComparingInt(row -> survey.copies(row, state.hosts()))
                .thenComparingInt(row -> failures.of(row).size())
                .thenComparingLong(row -> -survey.sizeOf(row).bytes());
        return Stream.concat(
                        needy.getOrDefault(true, List.of()).stream().sorted(order),
                        needy.getOrDefault(false, List.of()).stream())
                .toList();
    }

    private boolean missesCopy(GroupRow row) {
        return survey.missesCopy(row, state.hosts());
    }

    /** Plans for all groups, and undoes the moves of those that have a reason in {@code failed}, by their ids. */
    public Plan plan(Map<Long, String> failed) {
        Map<String, Optional<Integer>> agreed = new HashMap<>();
        List<GroupRow> rows = byUrgency();
        for (GroupRow row : rows) {
            Assignment assignment = row.assignment();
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
                // A move waits for all replicas that stay, so it must not count on a host that has gone meanwhile.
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

    /** While all its replicas run, a group is merely electing. {@link #mend} reports one that has too few. */
    private boolean isMovedWithoutLeader(GroupRow row, int replicas) {
        return row.assignment() != null
                && (row.target() != 0
                        || (!row.hosts(true).isEmpty() && keepers(row).size() >= replicas))
                && survey.leaderOf(row) == 0
                && !allRun(row.hosts(), row);
    }

    private String whyGone(long host) {
        return Ids.nameOf(host)
                + (state.hosts().contains(host)
                        ? " lacks its type"
                        : survey.members().contains(host) ? " no longer votes" : " was removed");
    }

    private boolean mayKeep(long host, GroupRow row) {
        return state.hosts().contains(host) && !survey.lacks(host, row.traits().type());
    }

    private List<Long> keepers(GroupRow row) {
        return row.hosts(false).stream().filter(host -> mayKeep(host, row)).toList();
    }

    /** Lets hosts that no longer vote keep their replicas while nothing replaces them. A lost host can then leave in their stead. */
    private List<Long> filledUp(List<Long> hosts, GroupRow row, int replicas) {
        Stream<Long> running = row.replicas().stream()
                .map(ReplicaRow::host)
                .filter(host -> !state.hosts().contains(host) && survey.runs(host, row))
                .sorted(Comparator.comparingInt(host -> loads.zoneExcess(with(hosts, host), replicas)));
        return Stream.concat(hosts.stream(), running.limit(Math.max(0, replicas - hosts.size())))
                .toList();
    }

    private void undo(GroupRow row) {
        int replicas = replicasOf(row);
        List<Long> hosts = Stream.concat(
                        row.hosts(false).stream().filter(host -> host != row.target()),

                        // The target of an earlier move may still be leaving too.
                        row.hosts(true).stream()
                                .filter(host -> mayKeep(host, row))
                                .sorted(Comparator.comparingInt(host -> failures.rank(row, host))))
                .limit(replicas)
                .toList();
        // The only replica stays on its host, even if that is being drained, until there is another target.
        add(row, hosts.isEmpty() ? row.hosts(true) : hosts, replicas, 0);
    }

    private void mend(GroupRow row, int replicas) {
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
            // A voter that lacks the type keeps its place while nothing else changes, as it does during an upgrade.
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

    private String whyNoLeader(GroupRow row) {
        List<Long> lacking = row.hosts().stream()
                .filter(host -> survey.lacks(host, row.traits().type()))
                .toList();
        return "it has no leader, which a move needs. "
                + (lacking.isEmpty() ? "" : "Start the hosts " + lacking + " with its type. ")
                + "If its majority is lost, see `cluster recover-group`";
    }

    private boolean allRun(List<Long> hosts, GroupRow row) {
        return hosts.stream().allMatch(host -> survey.runs(host, row));
    }

    /** Keeps all hosts unless enough of them run the group. */
    private List<Long> withoutSurplus(GroupRow row, List<Long> hosts, int replicas) {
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

    private Optional<Long> bestTarget(GroupRow row, List<Long> hosts, int replicas, Predicate<Long> takes) {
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

    // ---- zones and evenness

    private static int replicasOf(GroupRow row) {
        return Objects.requireNonNull(row.assignment()).replicas();
    }

    /** How a move changes the {@link Loads#zoneExcess} of a group. */
    private int zoneCost(GroupRow row, long from, long to) {
        List<Long> hosts = row.hosts(false);
        return loads.zoneExcess(with(without(hosts, from), to), replicasOf(row))
                - loads.zoneExcess(hosts, replicasOf(row));
    }

    private void spreadOverZones(String type, List<GroupRow> rows) {
        rows.removeIf(row -> loads.zoneExcess(row.hosts(false), replicasOf(row)) > 0 && moveToOtherZone(row, type));
    }

    private boolean moveToOtherZone(GroupRow row, String type) {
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

    private void evenOut(String type, List<GroupRow> rows) {
        for (boolean moved = true; moved; ) {
            moved = moveFromFullestToEmptiest(type, rows);
        }
    }

    private boolean moveFromFullestToEmptiest(String type, List<GroupRow> rows) {
        List<Long> sources = state.hosts().stream()
                .sorted(loads.emptiestFirst(type).reversed())
                .toList();
        for (long to : takers(type).stream().sorted(loads.emptiestFirst(type)).toList()) {
            for (long from : sources) {
                Optional<GroupRow> chosen = loads.evensOut(type, from, to)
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

    private boolean mayMove(GroupRow row, long to) {
        return failures.barring(row, to) == null && rooms().fits(row, to);
    }

    /** A failed move is an obstacle while the group should still go to that host. */
    private void noteBarredMoves(String type, List<GroupRow> rows) {
        for (long to : takers(type)) {
            for (GroupRow row : rows) {
                FailedMove failure = failures.barring(row, to);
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
        List<GroupRow> rows = movable.values().stream().flatMap(List::stream).toList();
        for (GroupRow row : rows) {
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

    /** Searches for a chain of handovers from a host to one that leads two fewer, for hosts that have no group in common. */
    private void passLeadershipAlong(long first, List<GroupRow> rows) {
        Map<Long, GroupRow> reachedBy = new HashMap<>();
        Deque<Long> open = new ArrayDeque<>(List.of(first));
        for (Long host = open.poll(); host != null; host = open.poll()) {
            if (loads.leaders(first) - loads.leaders(host) >= 2) {
                long next = host;
                for (GroupRow row = reachedBy.get(next); row != null; row = reachedBy.get(next)) {
                    add(row, row.hosts(false), replicasOf(row), 0, next);
                    next = row.leaderHost();
                }
                return;
            }
            for (GroupRow row : rows) {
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

    private void addMove(GroupRow row, long from, long to, String reason) {
        reasons.put(row.name(), reason);
        add(row, with(without(row.hosts(false), from), to), replicasOf(row), to);
    }

    /** Adds a step unless the group is arranged so already, or would have no host. Returns whether it has. */
    private boolean add(GroupRow row, List<Long> hosts, int replicas, long target) {
        long leader = row.leaderHost();
        return !hosts.isEmpty()
                && add(row, hosts, replicas, target, hosts.contains(leader) ? leader : loads.bestLeader(hosts));
    }

    private boolean add(GroupRow row, List<Long> hosts, int replicas, long target, long leader) {
        // A host that no longer votes counts until it is removed as lost, unless it is silent and has a successor.
        long waiting = row.replicas().stream()
                .map(ReplicaRow::host)
                .filter(host -> survey.members().contains(host)
                        && !state.hosts().contains(host)
                        && (target == 0 || survey.answers(host)))
                .count();
        int minVoters = (int) Math.min(replicas, state.hosts().size() + waiting);
        GroupLayout next = new GroupLayout(hosts, new Assignment(replicas, minVoters, leader, target));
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

    /** The moves that each host is receiving. One whose group has no leader transfers nothing, and must not block others. */
    private Map<Long, Integer> movesTo() {
        Map<Long, Integer> counts = new HashMap<>();
        state.groups().values().stream()
                .filter(row -> row.target() != 0 && survey.leaderOf(row) != 0)
                .forEach(row -> counts.merge(row.target(), share(row, row.target()), Integer::sum));
        return counts;
    }

    /** A move that is repeated has its target to itself, since it may have failed for another's size. */
    private int share(GroupRow row, long target) {
        return failures.rank(row, target) > 0 ? MOVES_PER_HOST : 1;
    }

    /**
     * A move waits for the best target rather than take another, from which the replica would have to move again.
     *
     * @param needed the steps after so many only improve zones, evenness or leaders
     */
    private Plan schedule(int needed, Set<Long> failed) {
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
            GroupRow row = step.expected();
            long target = step.layout().assignment().target();
            boolean waits = (copying && i >= needed)
                    || (state.paused() && !missesCopy(row) && !failed.contains(row.id()))
                    || (target != 0
                            && target != row.target()
                            && moves.merge(target, share(row, target), Integer::sum) > MOVES_PER_HOST);
            (waits ? later : due).add(step);
        }
        return new Plan(due, later, obstacles, reasons, lacksHeap);
    }

    private static List<Long> with(List<Long> hosts, long added) {
        return Stream.concat(hosts.stream(), Stream.of(added)).toList();
    }

    private static List<Long> without(List<Long> hosts, long removed) {
        return hosts.stream().filter(host -> host != removed).toList();
    }
}
