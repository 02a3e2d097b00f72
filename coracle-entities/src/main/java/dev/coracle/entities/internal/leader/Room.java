package dev.coracle.entities.internal.leader;

import dev.coracle.effects.DecidingStateMachine;
import dev.coracle.entities.internal.work.Outgoing;

/** Whether a command's effects fit the group. A command without effects always does. */
final class Room {
    private Room() {}

    /** A message must not wait for the inbox to shrink, since only messages shrink it. */
    static boolean exists(Outgoing effects, boolean isMessage, DecidingStateMachine.Turn<?, ?> turn) {
        return effects.bytes() == 0
                || (turn.roomBytes() > 0 && (isMessage || effects.messageCount() == 0 || !turn.hasReceivedTooMuch()));
    }
}
