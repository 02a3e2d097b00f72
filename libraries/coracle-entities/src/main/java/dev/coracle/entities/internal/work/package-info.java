/**
 * The pending work that a shard stores in its rows: timers, messages, parked work, idempotency keys and the rows of
 * deleted entities.
 */
@NullMarked
package dev.coracle.entities.internal.work;

import org.jspecify.annotations.NullMarked;
