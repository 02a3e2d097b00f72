package dev.coracle.internal.foundation.base;

/** The result of an operation that returns no value. */
public enum VoidResult {
    DONE
}
