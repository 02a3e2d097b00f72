package dev.coracle.testkit.internal.base;

import dev.coracle.testkit.Invariant;

/** Receives the violations that a check finds. It does not throw, because futures and callbacks would swallow that. */
public interface ViolationSink {
    void report(Invariant invariant, String text);
}
