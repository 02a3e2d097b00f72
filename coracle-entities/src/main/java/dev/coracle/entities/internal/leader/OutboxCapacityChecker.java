package dev.coracle.entities.internal.leader;

import dev.coracle.effects.DecidingStateMachine;
import dev.coracle.entities.internal.work.OutgoingEventsAndMessages;

/** Checks whether a shard has capacity for a command's events and messages. A command without effects always fits. */
final class OutboxCapacityChecker {
    private OutboxCapacityChecker() {}

    /**
     * Returns whether the shard has capacity for a command's events and messages. While the shard's inbox is full,
     * ordinary commands may not send messages. A command that handles a received message still may, because the inbox
     * can shrink only if such commands run.
     */
    static boolean exists(OutgoingEventsAndMessages effects, boolean isMessage, DecidingStateMachine.Turn<?, ?> turn) {
        return effects.bytes() == 0
                || (turn.roomBytes() > 0 && (isMessage || effects.messageCount() == 0 || !turn.hasReceivedTooMuch()));
    }
}
