package dev.coracle.store.internal.client;

import dev.coracle.store.Event;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import dev.coracle.store.StoreException;
import dev.coracle.store.Watch;
import dev.coracle.store.internal.model.Names;
import dev.coracle.store.internal.model.Reply;
import dev.coracle.store.internal.model.Request;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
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
 * The open watches of a process. Each is a cursor, which asks for its next events when its listener is done. If a step throws, the
 * watch ends, so it never has a gap. Thread-safe.
 */
public final class Watches {
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);

    private final Requests requests;
    private final Scheduler scheduler;
    private final Executor listeners;
    private final Set<Subscription> open = Collections.synchronizedSet(new LinkedHashSet<>());

    public Watches(Requests requests, Executor callbacks) {
        this.requests = requests;
        scheduler = requests.scheduler();
        listeners = new ListenerExecutor(callbacks);
    }

    /** Reports the events from a revision on, one revision a call. */
    public Watch follow(Span span, long fromRevision, Consumer<List<Event>> onEvents) {
        Subscription watch = new Subscription(span, null, onEvents);
        watch.begin(() -> watch.poll(new Request.Cursor(0, fromRevision, 0)));
        return watch;
    }

    /** Reports the content and then its events, and the content again whenever events were missed. */
    public Watch mirror(Span span, Consumer<List<KeyValue>> onContent, Consumer<List<Event>> onEvents) {
        Subscription watch = new Subscription(span, onContent, onEvents);
        watch.begin(() -> watch.load(onContent));
        return watch;
    }

    public void close() {
        List.copyOf(open).forEach(Subscription::close);
    }

    private final class Subscription implements Watch {
        private final Span span;
        private final @Nullable Consumer<List<KeyValue>> onContent;
        private final Consumer<List<Event>> onEvents;
        private final CompletableFuture<Watch> ended = new CompletableFuture<>();

        /** Completes with true when the watch fails or is closed. Unlike failing {@link #ended}, that takes no memory. */
        private final CompletableFuture<Boolean> over = new CompletableFuture<>();

        private volatile @Nullable Throwable endedBy;

        /** The latest poll. */
        private volatile @Nullable CompletableFuture<Reply> polled;

        /** What {@link #ended()} has returned last. Guarded by this. */
        private @Nullable CompletableFuture<Watch> shown;

        /** The events of a revision whose end has not arrived. Used by one request's callback after the other. */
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
            step(() -> PagedRead.of(requests, Op.get(span)), () -> load(listener), content -> {
                listener.accept(content.result().entries());
                poll(new Request.Cursor(content.clusterId(), content.result().revision() + 1, 0));
            });
        }

        void poll(Request.Cursor from) {
            step(() -> ask(from), () -> poll(from), reply -> {
                Reply.Changes changes = (Reply.Changes) reply;
                for (Event event : changes.events()) {
                    deliverBefore(event.revision());
                    incomplete.add(event);
                }
                deliverBefore(changes.next().revision());
                poll(changes.next());
            });
        }

        private CompletableFuture<Reply> ask(Request.Cursor from) {
            CompletableFuture<Reply> poll = requests.polls().poll(new Request.AwaitChanges(span, from));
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

        /** Makes a request, and passes its result on, on a thread that may run the listener. */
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
                        } catch (Throwable thrown) {
                            fail(thrown);
                        }
                    }),
                    this::fail);
        }

        private void onFailure(Throwable failure, Runnable again) {
            if (onContent != null && Failures.is(StoreException.Kind.COMPACTED, failure)) {
                load(onContent);
            } else if (!requests.maybeRetry(failure, again)) {
                fail(Failures.cause(failure));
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
            CompletableFuture<Reply> last = polled;
            if (last != null) {
                last.cancel(false);
            }
            Throwable failure = endedBy;
            if (failure == null) {
                ended.complete(this);
            } else if (ended.completeExceptionally(new CompletionException(failure))) {
                LOG.warn("the watch of {} has ended", Names.quote(span.key()), failure);
            }
        }

        @Override
        public synchronized CompletableFuture<Watch> ended() {
            // Each copy takes memory until the watch ends, so a new one is made only if the last is done.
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
