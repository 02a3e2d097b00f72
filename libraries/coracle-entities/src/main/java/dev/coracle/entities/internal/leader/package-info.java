/**
 * The leader's side of a shard: builds batches from calls, timers and messages, and serves queries and admin requests.
 */
@NullMarked
package dev.coracle.entities.internal.leader;

import org.jspecify.annotations.NullMarked;
