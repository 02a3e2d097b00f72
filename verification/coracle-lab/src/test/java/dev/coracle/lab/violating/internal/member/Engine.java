package dev.coracle.lab.violating.internal.member;

/** Stands for a class of the last package. */
public interface Engine {}
