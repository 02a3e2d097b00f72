package dev.coracle.lab.violating;

/** Stands for an entry point. */
public interface Raft {}
