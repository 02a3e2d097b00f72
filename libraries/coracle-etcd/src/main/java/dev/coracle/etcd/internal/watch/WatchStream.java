package dev.coracle.etcd.internal.watch;

import dev.coracle.codec.CodecException;
import dev.coracle.etcd.internal.call.ConcurrencyLimiter;
import dev.coracle.etcd.internal.call.EtcdCall;
import dev.coracle.etcd.internal.call.EtcdErrors;
import dev.coracle.etcd.internal.call.LocalStoreBackend;
import dev.coracle.etcd.internal.call.StreamHandler;
import dev.coracle.etcd.internal.wire.EtcdRequestParsers;
import dev.coracle.etcd.internal.wire.EtcdResponseFactory;
import dev.coracle.etcd.internal.wire.ResponseBodyWriter;
import dev.coracle.etcd.internal.wire.WatchRequest;
import dev.coracle.store.internal.model.StoreState;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Serves the watches of one stream. It reads events and accepts requests only while the client keeps up, so a slow
 * client costs no memory and delays no other client. The watches continue after the client's half-close.
 */
public final class WatchStream implements StreamHandler {
    /**
     * The maximum number of event batches (pages) that a stream reads from the history before it lets the event loop do
     * other work.
     */
    private static final int PAGES_PER_PASS = 64;

    private record Notice(long revision, ResponseBodyWriter body) {}

    private final LocalStoreBackend backend;
    private final EtcdCall call;
    private final ConcurrencyLimiter.Share places;
    private final long maxResponseBytes;
    private final Duration progressInterval;
    private final Map<Long, WatchSubscription> watchers = new HashMap<>();

    /** The watches that may have events to read, in round-robin order. */
    private final Set<WatchSubscription> due = new LinkedHashSet<>();

    /**
     * The queued responses that carry no events, such as confirmations and progress notifications. The queue stays
     * short, because the stream handles no further watch or request until the queue is empty.
     */
    private final Deque<Notice> outbox = new ArrayDeque<>();

    private final WatchResponsePacer pacer = new WatchResponsePacer();

    /** The IDs of the watches that may have events to read, but pause so that more events share their next response. */
    private final Set<Long> paused = new LinkedHashSet<>();

    private @Nullable WatchRequest request;
    private boolean passScheduled;
    private long nextId;
    private boolean timerStarted;
    private boolean progressRequested;

    /**
     * Whether the first watch in {@code due} is in the middle of sending a response in fragments. If so, no other
     * response may be sent, because clients can reassemble only consecutive fragments.
     */
    private boolean fragmenting;

    public WatchStream(LocalStoreBackend backend, EtcdCall call, long maxResponseBytes, Duration progressInterval) {
        this.backend = backend;
        this.call = call;
        this.maxResponseBytes = maxResponseBytes;
        this.progressInterval = progressInterval;
        places = call.connection().watches();
        call.whenEnded(() -> List.copyOf(watchers.values()).forEach(this::remove));
    }

    @Override
    public void onRequest(byte[] bytes) throws CodecException {
        WatchRequest parsed = EtcdRequestParsers.watch(bytes);
        call.whenDone(backend.startedState(), unused -> {
            request = parsed;
            schedulePass();
        });
    }

    @Override
    public void onReady() {
        schedulePass();
    }

    @Override
    public void onTick() {
        if (fragmenting) {
            // Only some fragments of a response have been sent. Reset the stream if the client has stopped reading,
            // because the unsent fragments would keep their events in memory even after a compaction.
            call.resetIfStalled();
        }
    }

    private void notifyIdleWatchers() {
        if (!fragmenting && flush()) {
            StoreState state = backend.feed().state();
            for (WatchSubscription watcher : watchers.values()) {
                if (watcher.endPeriod(state)) {
                    add(state, EtcdResponseFactory.events(watcher.id, List.of(), false));
                }
            }
            schedulePass();
        }
    }

    private void schedulePass() {
        if (!passScheduled) {
            passScheduled = true;
            call.execute(this::pass);
        }
    }

    /**
     * Sends the pending events of the watches that may have new events. All watches read from the same store state, so
     * that a progress notification never reports an older revision than an event that was already sent.
     */
    private void pass() {
        passScheduled = false;
        StoreState state = backend.feed().state();
        for (int pages = Math.min(due.size(), PAGES_PER_PASS); pages > 0 && flush(); pages--) {
            WatchSubscription watcher = due.iterator().next();
            if (fragmenting || progressRequested || !maybePause(watcher)) {
                advance(watcher, state);
            }
        }
        WatchRequest taken = request;
        if (taken != null && !fragmenting && flush()) {
            request = null;
            serve(taken, state);
            call.requestNext();
        }
        if (progressRequested && !fragmenting && flush()) {
            maybeReportProgress(state);
        }
        if (flush() && !due.isEmpty()) {
            schedulePass();
        }
    }

    private boolean maybePause(WatchSubscription watcher) {
        long pauseNanos = pacer.pauseNanos(watcher.round, System.nanoTime());
        if (pauseNanos == 0) {
            return false;
        }
        if (paused.isEmpty()) {
            call.schedule(this::resume, pauseNanos);
        }
        paused.add(watcher.id);
        due.remove(watcher);
        return true;
    }

    private void resume() {
        pacer.endRound();
        paused.forEach(this::wake);
        paused.clear();
    }

    /** Sends the queued responses while the call is ready, and returns whether it is still ready. */
    private boolean flush() {
        while (call.isReady()) {
            Notice next = outbox.pollFirst();
            if (next == null) {
                return true;
            }
            call.send(backend.header(next.revision).with(next.body));
        }
        return false;
    }

    private void add(StoreState state, ResponseBodyWriter body) {
        outbox.addLast(new Notice(state.revision(), body));
    }

    private void advance(WatchSubscription watcher, StoreState state) {
        WatchSubscription.Next next = watcher.peek(state, maxResponseBytes);
        if (next instanceof WatchSubscription.End end) {
            remove(watcher);
            add(state, end.response());
        } else if (next instanceof WatchSubscription.Batch batch && maybeSend(watcher, batch, state)) {
            watcher.pass(batch);
            fragmenting = batch.isContinued();
            if (!fragmenting) {
                // A watch that is still reading the history has full responses already, and must not pause.
                if (!batch.events().isEmpty() && batch.next() > state.revision()) {
                    watcher.round = pacer.onResponse(watcher.round, System.nanoTime());
                }
                due.remove(watcher);
                if (!watcher.cursor.maybeWait()) {
                    due.add(watcher);
                }
            }
        }
    }

    private boolean maybeSend(WatchSubscription watcher, WatchSubscription.Batch batch, StoreState state) {
        return batch.events().isEmpty()
                || call.maybeSend(backend.header(state.revision())
                        .with(EtcdResponseFactory.events(watcher.id, batch.events(), batch.isContinued())));
    }

    private void serve(WatchRequest taken, StoreState state) {
        if (taken instanceof WatchRequest.Create create) {
            add(state, create(create, state));
        } else if (taken instanceof WatchRequest.Cancel cancel) {
            WatchSubscription watcher = watchers.get(cancel.id());
            if (watcher != null) {
                remove(watcher);
                add(state, EtcdResponseFactory.watchCanceled(watcher.id, 0));
            }
        } else if (taken instanceof WatchRequest.Progress) {
            progressRequested = true;
        }
    }

    private ResponseBodyWriter create(WatchRequest.Create options, StoreState state) {
        if (options.start() < 0) {
            return EtcdResponseFactory.watchRefused(String.valueOf(EtcdErrors.COMPACTED.getDescription()));
        } else if (options.span().isEmpty()) {
            return EtcdResponseFactory.watchRefused("mvcc: watcher range is empty");
        } else if (options.id() != 0 && watchers.containsKey(options.id())) {
            return EtcdResponseFactory.watchRefused("mvcc: duplicate watch ID provided on the WatchStream");
        }
        int weight = WatchSubscription.weightOf(options.span());
        if (!places.maybeTake(weight)) {
            return EtcdResponseFactory.watchRefused(String.valueOf(EtcdErrors.TOO_MANY_REQUESTS.getDescription()));
        }
        long id = options.id() == 0 ? unusedId() : options.id();
        long start = options.start() == 0 ? state.revision() + 1 : options.start();
        WatchHistoryCursor cursor =
                new WatchHistoryCursor(backend.feed(), options.span(), start, state, call, () -> wake(id));
        WatchSubscription watcher = new WatchSubscription(id, options, cursor);
        watchers.put(id, watcher);
        due.add(watcher);
        if (options.notifiesProgress() && !timerStarted) {
            timerStarted = true;
            call.repeat(this::notifyIdleWatchers, progressInterval);
        }
        return EtcdResponseFactory.watchCreated(id);
    }

    private long unusedId() {
        while (watchers.containsKey(nextId)) {
            nextId++;
        }
        return nextId++;
    }

    private void wake(long id) {
        // Since the wake-up was scheduled, the watch may have been canceled and its ID reused.
        WatchSubscription watcher = watchers.get(id);
        if (watcher != null && !watcher.cursor.isWaiting()) {
            due.add(watcher);
            schedulePass();
        }
    }

    private void remove(WatchSubscription watcher) {
        watcher.cursor.close();
        watchers.remove(watcher.id);
        due.remove(watcher);
        places.release(WatchSubscription.weightOf(watcher.cursor.span()));
    }

    private void maybeReportProgress(StoreState state) {
        if (watchers.values().stream().anyMatch(watcher -> watcher.startsAfter(state.revision() + 1))) {
            // At least one watch starts at a future revision, so ignore the progress request, as etcd does. A client
            // that reconnects resumes all its watches from the revision in the progress response, and would thus start
            // that watch too early.
            progressRequested = false;
        } else if (watchers.values().stream().allMatch(watcher -> watcher.cursor.hasReached(state))) {
            progressRequested = false;
            add(state, EtcdResponseFactory.events(EtcdResponseFactory.NO_WATCH, List.of(), false));
        }
    }
}
