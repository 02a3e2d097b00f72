/** Computes commit indexes and election results from sets of voters, for simple and joint majorities. */
@NullMarked
package dev.coracle.raft.quorum;

import org.jspecify.annotations.NullMarked;
