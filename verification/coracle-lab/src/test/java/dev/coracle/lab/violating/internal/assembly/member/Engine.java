package dev.coracle.lab.violating.internal.assembly.member;

/** Stands for a class of the last package. */
public interface Engine {}
