package dev.coracle;

import dev.coracle.internal.status.PlacementFigures;
import java.util.List;

/**
 * Where the groups of a cluster of hosts run, and what is being moved. Later versions may add components, also to the nested
 * records: use the accessors.
 *
 * @param paused whether an operator has {@linkplain HostClient#pauseMoves paused} the planning of moves
 * @param hosts ascending by id
 * @param groups all groups that exist, in the order of their names
 * @param moving the moves that have begun
 * @param planned the next moves, at most one for each group
 * @param obstacles why groups are not where they should be, a sentence each
 * @param details sizes, the progress of moves, and zones at risk
 */
public record PlacementStatus(
        boolean paused,
        List<Host> hosts,
        List<Group> groups,
        List<Move> moving,
        List<Move> planned,
        List<String> obstacles,
        PlacementDetails details) {
    /**
     * One host.
     *
     * @param id its id
     * @param zone its {@link RaftHostBuilder#zone}; the last known one if it is silent. Empty if it has none, or nobody knows it
     * @param replicas how many it has, including those that are being moved there or away
     * @param leaders how many groups it leads
     * @param problem why it takes no further replicas; empty if it does
     */
    public record Host(long id, String zone, int replicas, int leaders, String problem) {}

    /**
     * One group.
     *
     * @param name its name
     * @param replicas how many it should have; 0 for one on every host
     * @param hosts the ids of the hosts with replicas, ascending. During a move they include its source and its target
     * @param leader the id of the host whose replica leads; 0 if none says so
     */
    public record Group(String name, int replicas, List<Long> hosts, long leader) {
        /** Copies the list. */
        public Group {
            hosts = List.copyOf(hosts);
        }
    }

    /**
     * A change of a group's hosts.
     *
     * @param group the group's name
     * @param from the ids of the hosts that give up their replicas; empty if the group grows
     * @param to the id of the host that gets a replica; 0 if the group shrinks
     */
    public record Move(String group, List<Long> from, long to) {
        /** Copies the list. */
        public Move {
            from = List.copyOf(from);
        }
    }

    /** Copies the lists. */
    public PlacementStatus {
        hosts = List.copyOf(hosts);
        groups = List.copyOf(groups);
        moving = List.copyOf(moving);
        planned = List.copyOf(planned);
        obstacles = List.copyOf(obstacles);
    }

    /** A status without details. */
    public PlacementStatus(
            boolean paused,
            List<Host> hosts,
            List<Group> groups,
            List<Move> moving,
            List<Move> planned,
            List<String> obstacles) {
        this(paused, hosts, groups, moving, planned, obstacles, PlacementFigures.NONE);
    }

    /** Whether no move is under way or planned, and nothing is in the way. */
    public boolean isSettled() {
        return moving.isEmpty() && planned.isEmpty() && obstacles.isEmpty();
    }
}
