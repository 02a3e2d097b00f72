package dev.coracle.internal.hosts.backup;

import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Delays a host's changes to the catalogue (the list of hosted groups) while a backup chooses a consistent end point in
 * all groups. A catalogue change at that time forces the backup to try again, so the delay helps the backup to finish.
 * The delay is not needed for correctness. Thread-safe.
 */
public final class GroupCatalogueChangeDelayer {
    /**
     * How long a running backup can delay changes to the cluster's list of groups without renewing its request. The
     * request expires so that a client that has disappeared cannot delay changes forever.
     */
    private static final long LEASE_NANOS = TimeUnit.SECONDS.toNanos(15);

    private static final int MAX_WAITING = 1024;

    private final MemberTiming timing;
    private final World.Worker worker;

    /**
     * The time at which each running backup last asked to delay changes to the cluster's list of groups, by backup
     * number.
     */
    private final Map<Long, Long> holders = new ConcurrentHashMap<>();

    /** The delayed changes. Accessed only by the worker thread. */
    private final List<Runnable> waiting = new ArrayList<>();

    public GroupCatalogueChangeDelayer(MemberTiming timing, World.Worker worker) {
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
     * Runs a catalogue change on the worker thread, after delaying it if a backup has asked for that. The delay is at
     * most a third of the time that remains until the change's deadline.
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
     * Runs all delayed catalogue changes together. A backup needs a period without changes. Delaying each change
     * separately would only shift a steady stream of changes in time, and would leave no such period.
     */
    private void runAll() {
        List<Runnable> changes = List.copyOf(waiting);
        waiting.clear();
        changes.forEach(Runnable::run);
    }
}
