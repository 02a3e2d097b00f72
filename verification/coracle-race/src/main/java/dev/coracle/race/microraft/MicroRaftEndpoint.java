package dev.coracle.race.microraft;

import io.microraft.RaftEndpoint;

/**
 * The identity of a MicroRaft node.
 *
 * @param number the node's number in its cluster
 */
record MicroRaftEndpoint(int number) implements RaftEndpoint {
    @Override
    public Object getId() {
        return number;
    }
}
