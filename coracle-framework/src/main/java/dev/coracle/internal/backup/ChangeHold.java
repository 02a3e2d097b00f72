package dev.coracle.internal.backup;

import dev.coracle.World;
import dev.coracle.internal.settings.Timing;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Delays a host's changes of the catalogue while backups set their marks, so that those find a moment without one. No backup relies on
 * it: each compares the catalogue afterwards. Thread-safe.
 */
public final class ChangeHold {
    /** Ends the hold of a backup whose client has gone. */
    private static final long LEASE_NANOS = TimeUnit.SECONDS.toNanos(15);

    private static final int MAX_WAITING = 1024;

    private final Timing timing;
    private final World.Worker worker;

    /** When each backup has last asked, by its number. */
    private final Map<Long, Long> holders = new ConcurrentHashMap<>();

    /** Confined to the worker. */
    private final List<Runnable> waiting = new ArrayList<>();

    public ChangeHold(Timing timing, World.Worker worker) {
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

    /** Runs a change on the worker when no backup holds it, or after a third of the time that its request has left. */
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

    /** All go together. One at a time, a steady flow of changes would only be late, and never pause. */
    private void runAll() {
        List<Runnable> changes = List.copyOf(waiting);
        waiting.clear();
        changes.forEach(Runnable::run);
    }
}
