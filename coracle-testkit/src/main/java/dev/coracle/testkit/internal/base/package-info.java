/**
 * The queue of events, simulated threads, shared constants, and the shrinking of a failing seed.
 *
 * <p>May use the API's values and interfaces, and no other internal package. Internal: not covered by the API's
 * compatibility promise.
 */
@NullMarked
package dev.coracle.testkit.internal.base;

import org.jspecify.annotations.NullMarked;
