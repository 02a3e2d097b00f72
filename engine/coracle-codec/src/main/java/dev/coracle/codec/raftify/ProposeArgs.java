package dev.coracle.codec.raftify;

import dev.coracle.raft.Bytes;

/**
 * A raftify request to propose a log entry.
 *
 * @param msg the entry's data
 */
public record ProposeArgs(Bytes msg) {}
