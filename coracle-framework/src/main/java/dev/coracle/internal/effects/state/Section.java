package dev.coracle.internal.effects.state;

import java.io.DataOutputStream;
import java.io.IOException;

/** A pinned part of the effects, which any thread may write to a snapshot. */
interface Section {
    void write(DataOutputStream out) throws IOException;
}
