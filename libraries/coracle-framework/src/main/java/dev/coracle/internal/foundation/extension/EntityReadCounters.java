package dev.coracle.internal.foundation.extension;

import java.util.concurrent.atomic.LongAdder;

/** Counts the scans and waits of all entity types in this process, for {@code coracle-metrics}. */
public final class EntityReadCounters {
    public static final LongAdder SCAN_STEPS = new LongAdder();
    public static final LongAdder QUEUED_SCANS = new LongAdder();
    public static final LongAdder REFUSED_SCANS = new LongAdder();
    public static final LongAdder PENDING_WAITS = new LongAdder();

    private EntityReadCounters() {}
}
