/**
 * The test application that exercises events, timers, messages and idempotency keys in the simulation, and the checks
 * of their guarantees.
 *
 * <p>Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.testkit.internal.effects;

import org.jspecify.annotations.NullMarked;
