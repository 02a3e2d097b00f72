package dev.coracle.internal.assembly.member;

import dev.coracle.codec.Dialect;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.state.effects.EffectLogEntry;
import dev.coracle.internal.state.machine.EntryEnvelope;
import dev.coracle.node.FirstSnapshotPolicy;
import dev.coracle.raft.Entry;
import java.util.function.BooleanSupplier;

/**
 * Tells the node which entries reach the application's state machine, and so must wait for the initial snapshot.
 *
 * @param postponed whether the current state must not be saved
 * @param deferred whether the snapshot is not taken until an entry waits for it
 * @param required whether nothing else can reset the state before a replay
 */
record InitialSnapshotPolicy(
        Dialect dialect,
        boolean isFounder,
        boolean replaysFirst,
        BooleanSupplier postponed,
        BooleanSupplier deferred,
        BooleanSupplier required)
        implements FirstSnapshotPolicy {
    /** Ignores timers and returned messages, because those can only follow a command. */
    @Override
    public boolean isCommand(Entry entry) {
        byte[] data = entry.data();
        if (data == null || data.length == 0) {
            return false;
        }
        if (dialect != Dialect.NATIVE) {
            return true;
        }
        try {
            if (data[0] == EntryEnvelope.EFFECTS) {
                EffectLogEntry decoded = EffectLogEntry.decode(data);
                return decoded instanceof EffectLogEntry.Keyed || decoded instanceof EffectLogEntry.Receive;
            }
            return data[0] != EntryEnvelope.FRAMEWORK;
        } catch (MalformedException e) {
            // Applying the entry reports the error.
            return false;
        }
    }

    @Override
    public boolean isPostponed() {
        return postponed.getAsBoolean();
    }

    @Override
    public boolean isDeferred() {
        return deferred.getAsBoolean();
    }

    @Override
    public boolean isRequired() {
        return required.getAsBoolean();
    }
}
