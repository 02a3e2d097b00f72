package dev.coracle.internal.management.backup;

import dev.coracle.BackupTarget;
import dev.coracle.internal.foundation.application.ApplicationCodeInvoker;
import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.base.GroupMemberIdentity;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.retry.RetryAndDeadlineScheduler;
import dev.coracle.internal.state.machine.MemberTable;
import dev.coracle.node.Clock;
import dev.coracle.node.StorageException;
import dev.coracle.node.text.LogText;
import dev.coracle.raft.RawNode;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes scheduled backups while this process leads the root group. Each attempt runs on its own thread, for which
 * neither requests nor the shutdown wait. Attempts overlap only if one hangs. That one is not interrupted, because most
 * blocked I/O ignores interrupts, and a slow upload may still succeed. Thread-safe.
 */
public final class BackupScheduler {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
    private static final long START_DELAY_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long MAX_BACKOFF_NANOS = TimeUnit.MINUTES.toNanos(15);
    private static final long MIN_STALL_NANOS = TimeUnit.SECONDS.toNanos(15);
    private static final long MAX_STALL_NANOS = TimeUnit.MINUTES.toNanos(10);
    private static final long MAX_CLOCK_SKEW_MILLIS = TimeUnit.MINUTES.toMillis(1);
    private static final long MAX_FAILOVER_DELAY_NANOS = TimeUnit.MINUTES.toNanos(2);
    private static final long HANG_NANOS = TimeUnit.HOURS.toNanos(1);
    private static final int MAX_RUNNING = 4;

    /** How often the cluster may fail to produce a backup without a warning, as it does during elections and moves. */
    private static final int TOLERATED_FAILURES = 5;

    /** Writes a backup of the whole cluster. */
    public interface Source {
        void writeTo(OutputStream out) throws IOException, StorageException;
    }

    private final BackupTarget target;
    private final Duration interval;
    private final int keep;
    private final GroupMemberIdentity identity;
    private final DeferredRaftNodeReference node;
    private final Supplier<MemberTable> table;
    private final LastBackupTracker tracker;
    private final RetryAndDeadlineScheduler timer;
    private final Clock clock;
    private final Executor threads;

    private final AtomicInteger running = new AtomicInteger();
    private final AtomicInteger failures = new AtomicInteger();
    private volatile @Nullable Attempt latest;
    private volatile @Nullable String warning;
    private volatile long retryNanos;

    /** A stale value is harmless, because each attempt lists the target again. */
    private volatile @Nullable Instant newestTime;

    public BackupScheduler(
            BackupTarget target,
            MemberConfiguration<?, ?, ?> settings,
            GroupMemberIdentity identity,
            DeferredRaftNodeReference node,
            Supplier<MemberTable> table,
            LastBackupTracker tracker,
            RetryAndDeadlineScheduler timer,
            Clock clock,
            Executor threads) {
        this.target = target;
        this.identity = identity;
        this.node = node;
        this.table = table;
        this.tracker = tracker;
        this.timer = timer;
        this.clock = clock;
        this.threads = threads;
        interval = settings.backupEvery;
        keep = settings.backupKeep;
        retryNanos = nanoTime();
    }

    /**
     * Starts the schedule, which ends when the member stops.
     *
     * @param hasData performs a linearizable read, and returns whether there is anything to back up
     */
    public void start(BooleanSupplier hasData, Source source) {
        timer.schedule(() -> poll(hasData, source), Math.min(interval.toNanos(), START_DELAY_NANOS));
    }

    private void poll(BooleanSupplier hasData, Source source) {
        if (node.hasStopped() || timer.isClosed()) {
            return;
        }
        timer.schedule(() -> poll(hasData, source), POLL_NANOS);
        Attempt previous = latest;
        if (previous != null && !previous.ended) {
            long idleNanos = nanoTime() - previous.progressNanos;
            long limitNanos = Math.max(MIN_STALL_NANOS, Math.min(interval.toNanos(), MAX_STALL_NANOS));
            if (idleNanos > limitNanos) {
                warn(
                        "a scheduled backup has made no progress for over " + TimeUnit.NANOSECONDS.toSeconds(limitNanos)
                                + " s; check the backup storage",
                        null);
            }
            if (idleNanos < HANG_NANOS || running.get() >= MAX_RUNNING) {
                return;
            }
            latest = null;
        }
        long leader = node.leader();
        if (leader != node.id()) {
            warning = null;
            failures.set(0);
            if (leader != RawNode.NONE) {
                // If a backup crashes that leader, let it restart before this member runs the same risk.
                retryNanos = nanoTime() + Math.min(interval.toNanos() / 20, MAX_FAILOVER_DELAY_NANOS);
            }
        } else if (nanoTime() - retryNanos >= 0 && isDue()) {
            Attempt attempt = new Attempt(hasData, source);
            latest = attempt;
            running.incrementAndGet();
            try {
                threads.execute(attempt);
            } catch (OutOfMemoryError noThread) {
                attempt.fail(noThread);
                attempt.end();
            }
        }
    }

    /** A backup from the future does not postpone the next one, because one of the clocks is wrong. */
    private boolean isDue() {
        Instant newest = newestTime;
        long ageMillis = newest == null ? Long.MAX_VALUE : clock.timeMillis() - newest.toEpochMilli();
        return ageMillis >= interval.toMillis() || ageMillis < -Math.min(interval.toMillis(), MAX_CLOCK_SKEW_MILLIS);
    }

    public List<String> warnings() {
        return Stream.ofNullable(warning).toList();
    }

    private void warn(String message, @Nullable Throwable cause) {
        if (!message.equals(warning)) {
            LOG.warn(LogText.oneLine(message), cause == null ? null : LogText.loggable(cause));
        }
        warning = message;
    }

    private long nanoTime() {
        return clock.nanoTime();
    }

    private final class Attempt implements Runnable {
        private final BooleanSupplier hasData;
        private final Source source;
        private volatile boolean clusterFailed;
        private volatile boolean complete;
        private volatile boolean ended;
        private volatile long progressNanos = nanoTime();

        Attempt(BooleanSupplier hasData, Source source) {
            this.hasData = hasData;
            this.source = source;
        }

        @Override
        public void run() {
            try {
                clusterFailed = true;
                if (hasData.getAsBoolean()) {
                    clusterFailed = false;
                    backUpIfDue();
                } else {
                    postpone();
                }
                failures.set(0);
            } catch (Throwable e) {
                fail(e);
            } finally {
                end();
            }
        }

        void end() {
            running.decrementAndGet();
            ended = true;
        }

        private void postpone() {
            retryNanos = nanoTime() + Math.min(interval.toNanos(), START_DELAY_NANOS);
        }

        private void backUpIfDue() throws IOException {
            if (table.get().isRehearsal(identity.clusterId())) {
                warn(
                        "this cluster is a rehearsal, and takes no scheduled backups until `cluster effects --release`",
                        null);
                postpone();
                return;
            }
            ScheduledBackupListing existing = new ScheduledBackupListing(target, identity, table.get());
            newestTime = existing.newest().map(ScheduledBackupName::time).orElse(null);
            if (!isDue()) {
                // The writer may have crashed before it told the other members.
                tracker.completedAt(Objects.requireNonNull(newestTime));
                warning = null;
                return;
            }
            ScheduledBackupName name = existing.nextName(clock.timeMillis());
            try {
                target.store(name.toString(), this::write);
            } catch (IOException e) {
                if (!clusterFailed) {
                    // These files may be what fills the target.
                    existing.deleteTemporaryFiles();
                }
                throw e;
            }
            if (!complete) {
                target.delete(name.toString());
                throw new IOException("BackupTarget.store returned without having written the whole backup");
            }
            newestTime = name.time();
            tracker.completed(() -> {});
            LOG.info("stored the scheduled backup {}", name);
            try {
                existing.deleteAllButNewest(keep - 1);
                existing.deleteTemporaryFiles();
                warning = null;
            } catch (IOException | RuntimeException e) {
                warn("old backups cannot be deleted: " + ApplicationCodeInvoker.describe(e), e);
            }
        }

        private void write(OutputStream out) throws IOException {
            complete = false;
            ScheduledBackupStream stream = new ScheduledBackupStream(out, this::onProgress);
            try {
                source.writeTo(stream);
                complete = stream.complete;
            } catch (StorageException | RuntimeException e) {
                throw new IOException(e.getMessage(), e);
            } finally {
                clusterFailed = !complete && !stream.targetFailed;
            }
            if (!complete) {
                throw new IOException("no majority of the hosts has confirmed the list of groups");
            }
        }

        private void onProgress() {
            if (node.hasStopped()) {
                throw new IllegalStateException("the member has stopped");
            }
            progressNanos = nanoTime();
        }

        void fail(Throwable cause) {
            long backoffNanos = TimeUnit.SECONDS.toNanos(1L << Math.min(failures.getAndIncrement(), 20));
            retryNanos = nanoTime() + Math.min(backoffNanos, Math.min(interval.toNanos(), MAX_BACKOFF_NANOS));
            String message =
                    "a scheduled backup failed, and will be retried: " + ApplicationCodeInvoker.describe(cause);
            if (node.hasStopped() || (clusterFailed && failures.get() <= TOLERATED_FAILURES)) {
                LOG.debug(LogText.oneLine(message), LogText.loggable(cause));
            } else {
                warn(message, cause);
            }
        }
    }
}
