package dev.coracle.store.internal.client;

import dev.coracle.Consistency;
import dev.coracle.node.text.LogText;
import dev.coracle.store.Event;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import dev.coracle.store.StoreException;
import dev.coracle.store.Watch;
import dev.coracle.store.internal.model.LockAndMapKeyNaming;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreResponse;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the open watches of a process. Each watch long-polls for its next events after its listener has handled the
 * previous ones. If polling or delivery throws an exception, the watch ends instead of skipping events. Thread-safe.
 */
public final class WatchManager {
    private static final Logger LOG = LoggerFactory.getLogger(StoreLogging.NAME);

    private final StoreRequestSender requests;
    private final StoreCallbackScheduler scheduler;
    private final Executor listeners;
    private final Set<Subscription> open = Collections.synchronizedSet(new LinkedHashSet<>());

    public WatchManager(StoreRequestSender requests, Executor callbacks) {
        this.requests = requests;
        scheduler = requests.scheduler();
        listeners = new WatchListenerExecutor(callbacks);
    }

    /** Starts a watch that delivers all events from the given revision on, with one listener call per revision. */
    public Watch follow(Span span, long fromRevision, Consumer<List<Event>> onEvents) {
        Subscription watch = new Subscription(span, null, onEvents);
        watch.begin(() -> watch.poll(new Request.Cursor(0, fromRevision, 0)));
        return watch;
    }

    /**
     * Starts a watch that delivers the current content of the key range, and then its events. If events were lost to
     * compaction, it delivers the content again.
     */
    public Watch mirror(Span span, Consumer<List<KeyValue>> onContent, Consumer<List<Event>> onEvents) {
        Subscription watch = new Subscription(span, onContent, onEvents);
        watch.begin(() -> watch.load(onContent));
        return watch;
    }

    /** Thrown by a listener of {@link #mirror} to receive the current content instead of what it was given. */
    public static final class OutdatedException extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }

    public void close() {
        List.copyOf(open).forEach(Subscription::close);
    }

    private final class Subscription implements Watch {
        private final Span span;
        private final @Nullable Consumer<List<KeyValue>> onContent;
        private final Consumer<List<Event>> onEvents;
        private final CompletableFuture<Watch> ended = new CompletableFuture<>();

        /**
         * Completes with true when the watch fails or is closed. It exists in addition to {@link #ended}, because
         * completing a future with a constant needs no memory, whereas failing one does.
         */
        private final CompletableFuture<Boolean> over = new CompletableFuture<>();

        private volatile @Nullable Throwable endedBy;

        /** The most recent long poll, which is canceled when the watch ends. */
        private volatile @Nullable CompletableFuture<StoreResponse> polled;

        /** The future that {@link #ended()} most recently returned. Guarded by {@code this}. */
        private @Nullable CompletableFuture<Watch> shown;

        /**
         * The events of a revision that has been only partly received. No locking is needed, because the polls run one
         * at a time.
         */
        private final List<Event> incomplete = new ArrayList<>();

        Subscription(Span span, @Nullable Consumer<List<KeyValue>> onContent, Consumer<List<Event>> onEvents) {
            this.span = span;
            this.onContent = onContent;
            this.onEvents = onEvents;
        }

        void begin(Runnable first) {
            scheduler.whenDone(over, this::finish);
            try {
                open.add(this);
                first.run();
            } catch (RuntimeException | Error thrown) {
                fail(thrown);
            }
        }

        void load(Consumer<List<KeyValue>> listener) {
            incomplete.clear();
            step(
                    () -> Receiver.<PagedKeyRangeRead.Content>toFuture(receiver ->
                            PagedKeyRangeRead.start(requests, Op.get(span), Consistency.LINEARIZABLE, receiver)),
                    () -> load(listener),
                    content -> {
                        listener.accept(content.result().entries());
                        poll(new Request.Cursor(
                                content.clusterId(), content.result().revision() + 1, 0));
                    });
        }

        void poll(Request.Cursor from) {
            step(() -> ask(from), () -> poll(from), reply -> {
                StoreResponse.Changes changes = (StoreResponse.Changes) reply;
                for (Event event : changes.events()) {
                    deliverBefore(event.revision());
                    incomplete.add(event);
                }
                deliverBefore(changes.next().revision());
                poll(changes.next());
            });
        }

        private CompletableFuture<StoreResponse> ask(Request.Cursor from) {
            CompletableFuture<StoreResponse> poll = requests.polls().poll(new Request.AwaitChanges(span, from));
            polled = poll;
            if (over.isDone()) {
                poll.cancel(false);
            }
            return poll;
        }

        private void deliverBefore(long revision) {
            if (!incomplete.isEmpty() && incomplete.get(0).revision() < revision) {
                List<Event> events = List.copyOf(incomplete);
                incomplete.clear();
                if (!over.isDone()) {
                    onEvents.accept(events);
                }
            }
        }

        /**
         * Sends a request, and passes its result to {@code next} on a thread that may run the application's listeners.
         * {@code again} repeats the request if it has to be retried.
         */
        private <T> void step(Supplier<CompletableFuture<T>> request, Runnable again, Consumer<T> next) {
            if (over.isDone()) {
                return;
            }
            scheduler.whenDone(
                    request.get(),
                    (result, failure) -> listeners.execute(() -> {
                        try {
                            if (over.isDone()) {
                                return;
                            }
                            if (failure == null) {
                                next.accept(result);
                            } else {
                                onFailure(failure, again);
                            }
                        } catch (OutdatedException e) {
                            load(Objects.requireNonNull(onContent));
                        } catch (Throwable thrown) {
                            fail(thrown);
                        }
                    }),
                    this::fail);
        }

        private void onFailure(Throwable failure, Runnable again) {
            if (onContent != null && StoreExceptionFactory.is(StoreException.Kind.COMPACTED, failure)) {
                load(onContent);
            } else if (!requests.maybeRetry(failure, again)) {
                fail(StoreExceptionFactory.cause(failure));
            }
        }

        private void fail(Throwable failure) {
            if (!over.isDone()) {
                endedBy = failure;
                over.complete(true);
            }
        }

        private void finish() {
            open.remove(this);
            CompletableFuture<StoreResponse> last = polled;
            if (last != null) {
                last.cancel(false);
            }
            Throwable failure = endedBy;
            if (failure == null) {
                ended.complete(this);
            } else if (ended.completeExceptionally(new CompletionException(failure))) {
                LOG.warn("the watch of {} has ended", LockAndMapKeyNaming.quote(span.key()), LogText.loggable(failure));
            }
        }

        @Override
        public synchronized CompletableFuture<Watch> ended() {
            // Reuse the previously returned future while it is pending. Each new future stays in memory until the watch
            // ends, so creating one per call would leak memory.
            if (shown == null || shown.isDone()) {
                shown = scheduler.forApplication(ended);
            }
            return shown;
        }

        @Override
        public void close() {
            over.complete(true);
            finish();
        }
    }
}
