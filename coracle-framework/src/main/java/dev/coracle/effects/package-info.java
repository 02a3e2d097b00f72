/**
 * What a command can cause beside changing the state: events for other systems, timers, and messages to other groups. Also the
 * keys with which a command is applied once. Begin with {@link dev.coracle.effects.ActiveStateMachine}.
 */
@NullMarked
package dev.coracle.effects;

import org.jspecify.annotations.NullMarked;
