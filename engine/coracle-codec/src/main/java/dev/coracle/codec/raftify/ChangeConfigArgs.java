package dev.coracle.codec.raftify;

import dev.coracle.raft.ConfChangeSingle;
import java.util.List;

/**
 * A request to change the membership of a raftify (Rust) cluster. A request with several changes creates a joint
 * configuration, which the caller must leave with a separate request.
 *
 * @param addrs one address for each change, including removals, because raftify panics if an address is missing
 * @param changes the changes, encoded with the type numbers of raft-rs
 */
public record ChangeConfigArgs(List<String> addrs, List<ConfChangeSingle> changes) {
    /** Creates a request with unmodifiable copies of the lists. */
    public ChangeConfigArgs {
        addrs = List.copyOf(addrs);
        changes = List.copyOf(changes);
    }
}
