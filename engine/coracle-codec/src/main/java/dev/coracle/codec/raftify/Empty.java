package dev.coracle.codec.raftify;

/** The empty message, for raftify calls that have no argument or no result. */
public record Empty() {}
