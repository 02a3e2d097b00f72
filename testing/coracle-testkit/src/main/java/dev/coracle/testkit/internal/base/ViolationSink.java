package dev.coracle.testkit.internal.base;

import dev.coracle.testkit.Invariant;

/**
 * Receives the invariant violations that checks find. A check reports a violation here instead of throwing it, because
 * checks often run in futures and callbacks, which would swallow the exception.
 */
public interface ViolationSink {
    void report(Invariant invariant, String text);
}
