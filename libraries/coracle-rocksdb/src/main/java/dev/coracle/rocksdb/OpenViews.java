package dev.coracle.rocksdb;

import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tracks the open views of a database, limits their number, and reports those that seem forgotten. Thread-safe. */
final class OpenViews {
    static final int MAX_VIEWS = 10_000;

    /** The age at which a view is reported, and the minimum interval between reports. */
    static final long REPORT_NANOS = TimeUnit.MINUTES.toNanos(10);

    private static final Logger LOG = LoggerFactory.getLogger(RocksDbView.class);

    private final Path directory;

    /** When each view was opened, oldest first. */
    private final Map<RocksDbView, Long> openedNanos = new LinkedHashMap<>();

    private long nextReportNanos = System.nanoTime();

    OpenViews(Path directory) {
        this.directory = directory;
    }

    /** Adds a view. At the limit, closes the oldest idle view, so that forgotten views cannot make all reads fail. */
    void add(RocksDbView view, long nowNanos) {
        Optional<RocksDbView> excess = Optional.empty();
        synchronized (this) {
            reportForgotten(nowNanos);
            if (openedNanos.size() >= MAX_VIEWS) {
                excess = openedNanos.keySet().stream()
                        .filter(old -> !old.isScanning())
                        .findFirst();
            }
            openedNanos.put(view, nowNanos);
        }
        excess.ifPresent(old -> old.close("because it was the oldest of " + MAX_VIEWS + " open views"));
    }

    synchronized void remove(RocksDbView view) {
        openedNanos.remove(view);
    }

    synchronized void reportForgotten(long nowNanos) {
        if (openedNanos.isEmpty() || nowNanos - nextReportNanos < 0) {
            return;
        }
        long ageNanos = nowNanos - openedNanos.values().iterator().next();
        if (ageNanos >= REPORT_NANOS || openedNanos.size() >= MAX_VIEWS) {
            nextReportNanos = nowNanos + REPORT_NANOS;
            LOG.warn(
                    "open views of {}: {}, the oldest for {} s. They keep old rows on disk, and above {} the oldest are"
                            + " closed. Close each view after use, or use readView",
                    directory,
                    openedNanos.size(),
                    TimeUnit.NANOSECONDS.toSeconds(ageNanos),
                    MAX_VIEWS);
        }
    }

    void closeAll() {
        List<RocksDbView> all;
        synchronized (this) {
            all = List.copyOf(openedNanos.keySet());
        }
        all.forEach(view -> view.close("because the member stopped or restored a snapshot"));
    }
}
