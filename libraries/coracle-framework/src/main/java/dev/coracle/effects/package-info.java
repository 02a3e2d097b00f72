/**
 * Side effects of replicated commands: events for external systems (a transactional outbox), timers, and messages to
 * other groups. This package also contains idempotency keys. Start with {@link dev.coracle.effects.ActiveStateMachine}.
 */
@NullMarked
package dev.coracle.effects;

import org.jspecify.annotations.NullMarked;
