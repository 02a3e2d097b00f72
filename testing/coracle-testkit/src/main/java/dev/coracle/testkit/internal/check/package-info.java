/**
 * Checks the invariants of one Raft cluster, by observing its logs, its state machines and the calls of its clients.
 *
 * <p>Of the testkit's internal packages, this one may depend only on {@code base}, {@code world} and {@code fault}.
 * From the public API it may use only value types and interfaces. It is internal, and may change in any release.
 */
@NullMarked
package dev.coracle.testkit.internal.check;

import org.jspecify.annotations.NullMarked;
