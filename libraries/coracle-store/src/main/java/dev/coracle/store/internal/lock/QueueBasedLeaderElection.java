package dev.coracle.store.internal.lock;

import com.google.protobuf.ByteString;
import dev.coracle.node.text.LogText;
import dev.coracle.store.Election;
import dev.coracle.store.Event;
import dev.coracle.store.Hold;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Keys;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import dev.coracle.store.Watch;
import dev.coracle.store.internal.client.StoreCallbackScheduler;
import dev.coracle.store.internal.client.StoreLogging;
import dev.coracle.store.internal.client.WatchManager;
import dev.coracle.store.internal.model.LockAndMapKeyNaming;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Implements {@link Election} as a lock queue in which the oldest key is the leader. */
final class QueueBasedLeaderElection implements Election {
    private static final Logger LOG = LoggerFactory.getLogger(StoreLogging.NAME);

    private final LockManager.AcquisitionQueue contest;
    private final Keys keys;
    private final WatchManager watches;
    private final StoreCallbackScheduler scheduler;

    QueueBasedLeaderElection(
            LockManager.AcquisitionQueue contest, Keys keys, WatchManager watches, StoreCallbackScheduler scheduler) {
        this.contest = contest;
        this.keys = keys;
        this.watches = watches;
        this.scheduler = scheduler;
    }

    @Override
    public AcquiredLockHandle campaign(String value) throws InterruptedException {
        return contest.enter(LockAndMapKeyNaming.utf8("value", value), LockAcquisition.FOREVER)
                .orElseThrow();
    }

    @Override
    public Optional<Hold> tryCampaign(String value, Duration timeout) throws InterruptedException {
        return contest.enter(LockAndMapKeyNaming.utf8("value", value), LockManager.nanosOf(timeout))
                .map(Hold.class::cast);
    }

    @Override
    public CompletableFuture<Hold> campaignAsync(String value) {
        return contest.enterAsync(LockAndMapKeyNaming.utf8("value", value));
    }

    @Override
    public CompletableFuture<Optional<Hold>> tryCampaignAsync(String value, Duration timeout) {
        return contest.enterAsync(LockAndMapKeyNaming.utf8("value", value), timeout);
    }

    @Override
    public void runWhileLeader(String value, Task task) throws InterruptedException {
        Objects.requireNonNull(task, "task");
        boolean done = false;
        while (!done) {
            done = runOnce(campaign(value), task);
        }
    }

    /**
     * Runs the task, and then gives up the leadership. Returns whether this process was still the leader when the task
     * ended.
     */
    private static boolean runOnce(AcquiredLockHandle hold, Task task) throws InterruptedException {
        boolean held;
        try {
            runInterruptibly(hold, task);
        } catch (RuntimeException e) {
            if (hold.isValid() || hold.release()) {
                throw e;
            }
            LOG.warn("a task has failed after the loss of its {}", hold, LogText.loggable(e));
        } finally {
            held = hold.release();
        }
        return held;
    }

    /**
     * Runs the task, and interrupts it if the leadership is lost. That interrupt is cleared before this method returns.
     */
    // Calling Thread.interrupted() loses no interrupt here, because the exception is rethrown if the flag was set.
    @SuppressWarnings("InterruptedInCatchBlock")
    private static void runInterruptibly(AcquiredLockHandle hold, Task task) throws InterruptedException {
        Interrupter interrupter = new Interrupter();
        boolean taken = false;
        try {
            hold.onLoss(interrupter::interrupt);
            task.run(hold);
        } catch (InterruptedException e) {
            taken = true;
            // Swallow the exception only if this class caused it, by interrupting the task after a loss of leadership.
            // Throwing the exception has cleared the interrupt flag. So if the flag is set now, some other code has
            // also interrupted this thread, and the exception must be rethrown.
            if (!interrupter.disarm() || Thread.interrupted()) {
                throw e;
            }
        } finally {
            if (interrupter.disarm() && !taken) {
                Thread.interrupted();
            }
        }
    }

    /** Interrupts the thread that created it, at most once, and only while that thread is still running the task. */
    private static final class Interrupter {
        private @Nullable Thread thread = Thread.currentThread();
        private boolean fired;

        synchronized void interrupt() {
            if (thread != null && !fired) {
                fired = true;
                thread.interrupt();
            }
        }

        /** Prevents any further interrupt, and returns whether this object has interrupted the thread. */
        synchronized boolean disarm() {
            thread = null;
            return fired;
        }
    }

    @Override
    public Optional<String> leader() {
        Op.Get oldest = Op.get(contest.queue)
                .sortedBy(Op.Get.Sort.CREATE_REVISION, false)
                .withLimit(1);
        return scheduler
                .join(keys.get(oldest))
                .first()
                .map(entry -> entry.value().toStringUtf8());
    }

    @Override
    public Watch watch(Consumer<Optional<String>> listener) {
        Candidates candidates = new Candidates(Objects.requireNonNull(listener, "listener"));
        return watches.mirror(contest.queue, candidates::replace, candidates::change);
    }

    /**
     * A local copy of an election's queue. A watch keeps the copy up to date, and each change of leader is reported to
     * a listener.
     */
    private static final class Candidates {
        private final Consumer<Optional<String>> listener;
        private final Map<ByteString, KeyValue> byKey = new HashMap<>();
        private final NavigableSet<KeyValue> byAge = new TreeSet<>(
                Comparator.comparingLong(KeyValue::createRevision).thenComparing(KeyValue::key, Span.ORDER));
        private @Nullable KeyValue leader;
        private boolean reported;

        Candidates(Consumer<Optional<String>> listener) {
            this.listener = listener;
        }

        void replace(List<KeyValue> entries) {
            byKey.clear();
            byAge.clear();
            entries.forEach(this::add);
            report();
        }

        void change(List<Event> events) {
            for (Event event : events) {
                Optional.ofNullable(byKey.remove(event.entry().key())).ifPresent(byAge::remove);
                if (!event.isDeletion()) {
                    add(event.entry());
                }
            }
            report();
        }

        private void add(KeyValue entry) {
            byKey.put(entry.key(), entry);
            byAge.add(entry);
        }

        private void report() {
            Optional<KeyValue> oldest = byAge.stream().findFirst();
            if (!reported || !Objects.equals(oldest.orElse(null), leader)) {
                reported = true;
                leader = oldest.orElse(null);
                listener.accept(oldest.map(entry -> entry.value().toStringUtf8()));
            }
        }
    }
}
