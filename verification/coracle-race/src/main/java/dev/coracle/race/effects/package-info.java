/** Benchmarks of the cost of events, idempotency keys, messages and timers, compared with plain commands. */
@NullMarked
package dev.coracle.race.effects;

import org.jspecify.annotations.NullMarked;
