/**
 * The queue of events, simulated threads, shared constants, and the shrinking of a failing seed.
 *
 * <p>This package must not depend on any other internal package of the testkit. From the public API it may use only
 * value types and interfaces. It is internal, and may change in any release.
 */
@NullMarked
package dev.coracle.testkit.internal.base;

import org.jspecify.annotations.NullMarked;
