package dev.coracle.entities.internal.leader;

import dev.coracle.entities.internal.work.OutgoingEventsAndMessages;
import dev.coracle.internal.foundation.extension.DecidingStateMachine;

/**
 * Checks whether a shard has capacity for a command's events and messages. A command that produces neither always fits.
 */
final class OutboxCapacityChecker {
    private OutboxCapacityChecker() {}

    /**
     * Returns whether the shard has capacity for a command's events and messages. While the shard's inbox is full, a
     * command may send messages only if it is itself handling a received message. Such commands must keep running, or
     * the inbox would never shrink.
     */
    static boolean exists(OutgoingEventsAndMessages effects, boolean isMessage, DecidingStateMachine.Turn<?, ?> turn) {
        return effects.bytes() == 0
                || (turn.roomBytes() > 0 && (isMessage || effects.messageCount() == 0 || !turn.hasReceivedTooMuch()));
    }
}
