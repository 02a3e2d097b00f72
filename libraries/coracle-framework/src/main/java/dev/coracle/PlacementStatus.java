package dev.coracle;

import java.util.List;

/**
 * Describes which hosts run each group, and which replicas are being moved. Later versions may add components to this
 * record and its nested records, so use the accessors rather than the constructors or record patterns.
 *
 * @param paused whether an operator has {@linkplain HostClient#pauseMoves paused} automatic rebalancing
 * @param hosts all hosts, sorted by ID
 * @param groups all existing groups, sorted by name
 * @param moving the moves that are in progress
 * @param planned the next moves, at most one per group
 * @param obstacles the reasons why groups cannot be placed as intended, one sentence each
 * @param details host capacity, group sizes, the progress of moves, and the zones whose failure would cause an outage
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
     * The zone and load of one host.
     *
     * @param id the host's ID
     * @param zone the host's {@link RaftHostBuilder#zone}, or its last known zone if it is unresponsive; empty if the
     *     zone is unset or unknown
     * @param replicas the number of replicas on the host, including those being moved to or from it
     * @param leaders the number of groups that the host leads
     * @param problem why the host cannot accept more replicas, or an empty string if it can
     */
    public record Host(long id, String zone, int replicas, int leaders, String problem) {}

    /**
     * The placement of one group's replicas.
     *
     * @param name the group's name
     * @param replicas the desired number of replicas, or 0 for one on every host
     * @param hosts the sorted IDs of the hosts that have a replica, including both source and target during a move
     * @param leader the ID of the host that leads the group, or 0 if no host reports being the leader
     */
    public record Group(String name, int replicas, List<Long> hosts, long leader) {
        /** Creates a group placement with an unmodifiable copy of the host list. */
        public Group {
            hosts = List.copyOf(hosts);
        }
    }

    /**
     * A change in the hosts that run a group: a replica is moved, added or removed.
     *
     * @param group the group's name
     * @param from the IDs of the hosts that lose their replicas; empty if a replica is only added
     * @param to the ID of the host that gets a replica; 0 if replicas are only removed
     */
    public record Move(String group, List<Long> from, long to) {
        /** Creates a move with an unmodifiable copy of the source list. */
        public Move {
            from = List.copyOf(from);
        }
    }

    /** Creates a status with unmodifiable copies of the lists. */
    public PlacementStatus {
        hosts = List.copyOf(hosts);
        groups = List.copyOf(groups);
        moving = List.copyOf(moving);
        planned = List.copyOf(planned);
        obstacles = List.copyOf(obstacles);
    }

    /**
     * Returns true if the placement is stable: no replica move is in progress or planned, and nothing prevents a group
     * from being placed as intended.
     */
    public boolean isSettled() {
        return moving.isEmpty() && planned.isEmpty() && obstacles.isEmpty();
    }
}
