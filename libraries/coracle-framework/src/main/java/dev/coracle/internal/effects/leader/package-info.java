/**
 * The leader's part of effects: admitting commands, publishing events, firing timers and delivering messages.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code command} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.effects.leader;

import org.jspecify.annotations.NullMarked;
