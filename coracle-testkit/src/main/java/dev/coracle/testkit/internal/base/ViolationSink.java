package dev.coracle.testkit.internal.base;

import dev.coracle.testkit.Invariant;

/**
 * Receives the violations that a check finds. It records them instead of throwing, because futures and callbacks would
 * swallow an exception.
 */
public interface ViolationSink {
    void report(Invariant invariant, String text);
}
