package dev.coracle.internal.state.effects;

import java.io.DataOutputStream;
import java.io.IOException;

/**
 * A point-in-time copy of part of a group's effect state (such as its pending events, messages or timers), to be
 * written to a snapshot. Any thread may write it.
 */
interface EffectSnapshotSection {
    void write(DataOutputStream out) throws IOException;
}
