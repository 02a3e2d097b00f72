package dev.coracle.internal.backup;

import dev.coracle.World;
import dev.coracle.internal.settings.MemberTiming;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Delays a host's catalogue changes while backups set their barriers (marks), so that a backup finds a period without
 * changes. Correctness does not depend on this delay, because each backup compares the catalogue afterwards.
 * Thread-safe.
 */
public final class CatalogueChangeDelayer {
    /** The time after which a backup's hold expires unless it is renewed, in case the backup's client has gone away. */
    private static final long LEASE_NANOS = TimeUnit.SECONDS.toNanos(15);

    private static final int MAX_WAITING = 1024;

    private final MemberTiming timing;
    private final World.Worker worker;

    /** The time at which each backup last renewed its hold, by backup number. */
    private final Map<Long, Long> holders = new ConcurrentHashMap<>();

    /** The delayed changes. Accessed only by the worker thread. */
    private final List<Runnable> waiting = new ArrayList<>();

    public CatalogueChangeDelayer(MemberTiming timing, World.Worker worker) {
        this.timing = timing;
        this.worker = worker;
    }

    void hold(long backup) {
        long nowNanos = timing.nanoTime();
        holders.put(backup, nowNanos);
        worker.schedule(
                () -> {
                    if (holders.remove(backup, nowNanos)) {
                        onRelease();
                    }
                },
                LEASE_NANOS);
    }

    void release(long backup) {
        if (holders.remove(backup) != null) {
            worker.execute(this::onRelease);
        }
    }

    private void onRelease() {
        if (!isHeld()) {
            runAll();
        }
    }

    public boolean isHeld() {
        return !holders.isEmpty();
    }

    /**
     * Runs a change on the worker thread once no backup holds changes back, or at the latest after a third of the
     * request's remaining time.
     */
    public void delay(long deadlineNanos, Runnable change) {
        worker.execute(() -> {
            waiting.add(change);
            if (!isHeld() || waiting.size() == MAX_WAITING) {
                runAll();
            } else {
                worker.schedule(
                        () -> {
                            if (waiting.contains(change)) {
                                runAll();
                            }
                        },
                        Math.max(0, deadlineNanos - timing.nanoTime()) / 3);
            }
        });
    }

    /**
     * Runs all delayed changes together. If each ran after its own delay, a steady stream of changes would merely be
     * shifted in time and never pause.
     */
    private void runAll() {
        List<Runnable> changes = List.copyOf(waiting);
        waiting.clear();
        changes.forEach(Runnable::run);
    }
}
