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
 * <p>The catalogue checks each step, so these rules are no part of any format. An instance answers one question.
 */
public final class Planner {
    /** How many replicas a host receives at once. */
    private static final int MOVES_PER_HOST = 2;

    private final CatalogueState state;
    private final Survey survey;
    private final Set<Long> avoided;
    private final Loads loads;
    private final List<Rearrange.Step> steps = new ArrayList<>();
    private final List<String> obstacles = new ArrayList<>();

    /** The groups that are whole and at rest, and have no step yet, by type. Those that were moved last come last. */
    private final Map<String, List<GroupRow>> movable = new TreeMap<>();

    /** @param avoided the hosts that get no replica, because a move to them has failed */
    public Planner(CatalogueState state, Survey survey, Set<Long> avoided) {
        this.state = state;
        this.survey = survey;
        this.avoided = avoided;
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
        return refusal == null && avoided.contains(host)
                ? "a recent move to " + Ids.nameOf(host) + " has failed"
                : refusal;
    }

    /** Why the voters apart from some cannot take a replica of a type. */
    public String refusals(String type, List<Long> except) {
        String reasons = state.hosts().stream()
                .filter(host -> !except.contains(host))
                .map(host -> refusal(host, type))
                .filter(Objects::nonNull)
                .collect(Collectors.joining("; "));
        return reasons.isEmpty() ? "there is no further host that votes; add one" : reasons;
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
            refusal =
                    "it is being moved already; wait until that has ended. A pause keeps a failed move from being undone";
        } else if (!hosts.contains(from) || hosts.contains(to)) {
            refusal = "its replicas are on the hosts " + hosts
                    + "; name one of those as the source, and another as the target";
        } else if (survey.leaderOf(row) == 0) {
            refusal = "it has no leader";
        } else if (movesTo().getOrDefault(to, 0) >= MOVES_PER_HOST) {
            refusal = Ids.nameOf(to) + " is receiving " + MOVES_PER_HOST + " replicas already; wait for them";
        } else {
            refusal = refusal(to, row.traits().type());
        }
        if (refusal != null) {
            throw new IllegalArgumentException("\"" + row.name() + "\" cannot be moved: " + refusal);
        }
        addMove(row, from, to);
        return steps.get(0);
    }

    /** Plans for all groups, and undoes the moves of those whose ids are in {@code failed}. */
    public Plan plan(Set<Long> failed) {
        Map<String, Optional<Integer>> agreed = new HashMap<>();
        List<GroupRow> rows = state.groups().values().stream()
                .sorted(Comparator.comparingInt(GroupRow::additions).thenComparingLong(GroupRow::id))
                .toList();
        for (GroupRow row : rows) {
            Assignment assignment = row.assignment();
            int replicas = agreed.computeIfAbsent(
                            row.traits().type(), type -> survey.agreedReplicas(state.hosts(), type))
                    .orElse(assignment == null ? 0 : assignment.replicas());
            if (row.target() == 0) {
                if (replicas > 0) {
                    mend(row, replicas);
                }
            } else if (failed.contains(row.id()) || !mayKeep(row.target(), row)) {
                undo(row);
            } else {
                // A move waits for all replicas that stay, so it must not count on a host that has gone meanwhile.
                add(row, filledUp(keepers(row), row, replicasOf(row)), replicasOf(row), row.target());
            }
        }
        movable.forEach(this::spreadOverZones);
        movable.forEach(this::evenOut);
        if (steps.isEmpty() && rows.stream().allMatch(row -> row.target() == 0 || survey.leaderOf(row) == 0)) {
            spreadLeaders();
        }
        return schedule();
    }

    // ---- the number of replicas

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
                .filter(host -> !state.hosts().contains(host) && survey.runs(host, row));
        return Stream.concat(hosts.stream(), running.limit(Math.max(0, replicas - hosts.size())))
                .toList();
    }

    private void undo(GroupRow row) {
        int replicas = replicasOf(row);
        List<Long> hosts = Stream.concat(
                        row.hosts(false).stream().filter(host -> host != row.target()),
                        row.hosts(true).stream().filter(host -> mayKeep(host, row)))
                .limit(replicas)
                .toList();
        // The only replica stays on its host, even if that is being drained, until there is another target.
        add(row, hosts.isEmpty() ? row.hosts(true) : hosts, replicas, 0);
    }

    private void mend(GroupRow row, int replicas) {
        String type = row.traits().type();
        List<Long> hosts = keepers(row);
        boolean hasLeader = survey.leaderOf(row) != 0;
        if (hosts.size() < replicas) {
            Optional<Long> target = hasLeader ? bestAddition(hosts, type, replicas) : Optional.empty();
            if (target.isEmpty()) {
                obstacles.add("\"" + row.name() + "\" has " + hosts.size() + " of its " + replicas
                        + " replicas on hosts that can keep them: "
                        + (hasLeader ? refusals(type, hosts) : whyNoLeader(row)));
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
        return takers(type).stream()
                .filter(host -> !hosts.contains(host))
                .min(Comparator.<Long>comparingInt(host -> loads.zoneExcess(with(hosts, host), replicas))
                        .thenComparing(loads.emptiestFirst(type)));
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
            if (from.isPresent()) {
                addMove(row, from.get(), to);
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
                                        && zoneCost(row, from, to) <= 0)
                                .findFirst()
                        : Optional.empty();
                if (chosen.isPresent()) {
                    rows.remove(chosen.get());
                    addMove(chosen.get(), from, to);
                    return true;
                }
            }
        }
        return false;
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

    private void addMove(GroupRow row, long from, long to) {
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
        return steps.add(new Rearrange.Step(row, next));
    }

    /** The moves that each host is receiving. One whose group has no leader transfers nothing, and must not block others. */
    private Map<Long, Integer> movesTo() {
        Map<Long, Integer> counts = new HashMap<>();
        state.groups().values().stream()
                .filter(row -> row.target() != 0 && survey.leaderOf(row) != 0)
                .forEach(row -> counts.merge(row.target(), 1, Integer::sum));
        return counts;
    }

    /** A move waits for the best target rather than take another, from which the replica would have to move again. */
    private Plan schedule() {
        Map<Long, Integer> moves = movesTo();
        List<Rearrange.Step> due = new ArrayList<>();
        List<Rearrange.Step> later = new ArrayList<>();
        for (Rearrange.Step step : steps) {
            long target = step.layout().assignment().target();
            (target == 0 || target == step.expected().target() || moves.merge(target, 1, Integer::sum) <= MOVES_PER_HOST
                            ? due
                            : later)
                    .add(step);
        }
        return new Plan(due, later, obstacles);
    }

    private static List<Long> with(List<Long> hosts, long added) {
        return Stream.concat(hosts.stream(), Stream.of(added)).toList();
    }

    private static List<Long> without(List<Long> hosts, long removed) {
        return hosts.stream().filter(host -> host != removed).toList();
    }
}
