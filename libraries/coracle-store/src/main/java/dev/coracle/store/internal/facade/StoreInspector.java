package dev.coracle.store.internal.facade;

import dev.coracle.Inspector;
import dev.coracle.store.internal.wire.RequestFormatter;
import dev.coracle.store.internal.wire.StoreSnapshotFormat;
import dev.coracle.store.internal.wire.Wire;

/** Provides the {@link Inspector} with which the {@code describe} command prints a store's data directory. */
public final class StoreInspector {
    private StoreInspector() {}

    /** Returns an inspector that prints a store's commands as text and summarizes its latest snapshot. */
    public static Inspector<?> create() {
        return new Inspector<>(Wire.REQUESTS, RequestFormatter::of).withSnapshots(StoreSnapshotFormat::summarize);
    }
}
