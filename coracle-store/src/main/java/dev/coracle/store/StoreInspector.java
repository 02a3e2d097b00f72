package dev.coracle.store;

import dev.coracle.Inspector;
import dev.coracle.store.internal.wire.RequestText;
import dev.coracle.store.internal.wire.SnapshotFormat;
import dev.coracle.store.internal.wire.Wire;

/** Lets {@code describe} print the data directory of a store. */
public final class StoreInspector {
    private StoreInspector() {}

    /** An inspector that prints a store's commands as text, and sums up its newest snapshot. */
    public static Inspector<?> create() {
        return new Inspector<>(Wire.REQUESTS, RequestText::of).withSnapshots(SnapshotFormat::summarize);
    }
}
