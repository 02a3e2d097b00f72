package dev.coracle.internal.base;

/** The result of an operation that returns no value. */
public enum VoidResult {
    DONE
}
