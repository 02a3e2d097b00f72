/**
 * The replicated part of effects: pending events, timers, messages and keys, and the rules by which entries change them.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code state} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.effects.state;

import org.jspecify.annotations.NullMarked;
