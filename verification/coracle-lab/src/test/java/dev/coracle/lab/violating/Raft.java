package dev.coracle.cli.violating;

/** Stands for an entry point. */
public interface Raft {}
