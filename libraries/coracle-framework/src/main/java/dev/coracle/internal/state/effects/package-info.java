/**
 * The replicated part of effects: pending events, timers, messages and keys, and the rules by which entries change
 * them.
 */
@NullMarked
package dev.coracle.internal.state.effects;

import org.jspecify.annotations.NullMarked;
