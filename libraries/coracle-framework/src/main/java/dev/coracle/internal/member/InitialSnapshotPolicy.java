package dev.coracle.internal.member;

import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.effects.state.EffectLogEntry;
import dev.coracle.internal.state.EntryEnvelope;
import dev.coracle.node.FirstSnapshotPolicy;
import dev.coracle.raft.Entry;
import java.util.function.BooleanSupplier;

/**
 * Tells the node which entries reach the application's state machine, and so must wait for the initial snapshot.
 *
 * @param postponed whether the current state must not be saved
 */
record InitialSnapshotPolicy(boolean isFounder, boolean replaysFirst, BooleanSupplier postponed)
        implements FirstSnapshotPolicy {
    /** Ignores timers and returned messages, because those can only follow a command. */
    @Override
    public boolean isCommand(Entry entry) {
        byte[] data = entry.data();
        if (data == null || data.length == 0 || data[0] == EntryEnvelope.FRAMEWORK) {
            return false;
        }
        try {
            if (data[0] == EntryEnvelope.EFFECTS) {
                EffectLogEntry decoded = EffectLogEntry.decode(data);
                return decoded instanceof EffectLogEntry.Keyed || decoded instanceof EffectLogEntry.Receive;
            }
            return true;
        } catch (MalformedException e) {
            // Applying the entry reports the error.
            return false;
        }
    }

    @Override
    public boolean isPostponed() {
        return postponed.getAsBoolean();
    }
}
