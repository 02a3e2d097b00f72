/**
 * The test application that exercises events, timers, messages and idempotency keys in the simulation, and the checks
 * of their guarantees.
 */
@NullMarked
package dev.coracle.scenarios.effects;

import org.jspecify.annotations.NullMarked;
