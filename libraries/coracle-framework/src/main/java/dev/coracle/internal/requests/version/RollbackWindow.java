package dev.coracle.internal.requests.version;

import dev.coracle.codec.Dialect;
import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.state.directory.DataDirectory;
import dev.coracle.node.Clock;
import dev.coracle.node.StorageException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures how much longer this process must run before its cluster may require level 11 automatically. Only running
 * time counts, so neither a wrong wall clock nor a week of downtime ends the window. Thread-safe.
 */
public final class RollbackWindow {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    private static final long MAX_SAVE_INTERVAL_MILLIS = TimeUnit.MINUTES.toMillis(1);
    private static final long MIN_SAVE_INTERVAL_MILLIS = 100;

    private final long windowMillis;
    private final boolean hasLevel;
    private final DataDirectory directory;
    private final World.Worker worker;
    private final Clock clock;
    private final long beginNanos;
    private volatile long earlierMillis;

    public RollbackWindow(
            MemberConfiguration<?, ?, ?> settings, DataDirectory directory, World.Worker worker, Clock clock) {
        windowMillis = settings.rollbackWindow.toMillis();
        hasLevel = settings.version().covers(CompatibilityVersion.LEVEL_11);
        this.directory = directory;
        this.worker = worker;
        this.clock = clock;
        beginNanos = clock.nanoTime();
    }

    /** Continues the time of the previous start. Called right after the directory has recorded this start. */
    public void start() {
        earlierMillis = directory.runMillis();
        save();
    }

    /** Returns the remaining running time, which is zero if this process's directory rules out a rollback. */
    public Duration remaining() {
        return Duration.ofMillis(isOpen() ? Math.max(0, windowMillis - runMillis()) : 0);
    }

    private boolean isOpen() {
        return hasLevel
                && directory.member().dialect() == Dialect.NATIVE
                && !directory.member().floor().covers(CompatibilityVersion.LEVEL_11);
    }

    private long runMillis() {
        return earlierMillis + TimeUnit.NANOSECONDS.toMillis(clock.nanoTime() - beginNanos);
    }

    /** Saves the running time periodically. A restart loses the time since the last save. */
    private void save() {
        if (isOpen()) {
            try {
                directory.setRunMillis(runMillis());
            } catch (StorageException e) {
                LOG.debug("the running time cannot be recorded, which may prolong the rollback window", e);
            }
            long millis = Math.max(MIN_SAVE_INTERVAL_MILLIS, Math.min(MAX_SAVE_INTERVAL_MILLIS, windowMillis / 100));
            worker.schedule(this::save, TimeUnit.MILLISECONDS.toNanos(millis));
        }
    }
}
