package dev.coracle.internal.effects.state;

import java.io.DataOutputStream;
import java.io.IOException;

/** A part of the effects that was captured for a snapshot, and that any thread may write. */
interface EffectSnapshotSection {
    void write(DataOutputStream out) throws IOException;
}
