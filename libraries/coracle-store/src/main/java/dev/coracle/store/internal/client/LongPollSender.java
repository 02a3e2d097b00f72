package dev.coracle.store.internal.client;

import dev.coracle.RaftException;
import dev.coracle.store.StoreException;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreResponse;
import dev.coracle.store.internal.wire.Wire;
import java.time.Duration;
import java.util.LinkedList;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends the long-poll queries of this process's watches and lock waiters. Thread-safe.
 *
 * <p>A member keeps only a limited number of polls waiting. At that limit, it refuses any further poll that it cannot
 * answer immediately. This class queues the refused polls, and retries them in order at a limited rate. This class also
 * limits the number of polls in flight. Its limit is higher than the member's, so that some polls can still be sent
 * while the maximum number is waiting at the member.
 *
 * <p>A poll that times out is queued for a retry too, with twice the timeout. With a fixed timeout, a member with a
 * long backlog would reach each poll only as it expires, and would never respond in time.
 */
public final class LongPollSender {
    /**
     * The timeout of a long poll's first attempt. If the awaited change does not occur, the member responds after half
     * of this time.
     */
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private static final Duration MAX_TIMEOUT = TIMEOUT.multipliedBy(8);

    static final long ROUND_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /**
     * The maximum number of queued polls that are retried together. A poll that contains long keys counts as several
     * polls.
     */
    static final int ROUND_PLACES = 256;

    /**
     * How many more long polls this process may have in flight than a member is willing to keep waiting. A poll that
     * contains long keys counts as several polls.
     */
    static final int SPARE_PLACES = 768;

    private final StoreConnection cluster;
    private final StoreCallbackScheduler scheduler;
    private final BooleanSupplier stopped;
    private final Consumer<Throwable> onDelay;
    private final Sender waiters = new Sender(LongPollKind.WAITERS);
    private final Sender watches = new Sender(LongPollKind.WATCHES);
    private final LocalLockWaiterQueues localQueues = new LocalLockWaiterQueues();

    /**
     * Creates a poll sender.
     *
     * @param onDelay receives the error whenever a poll is queued for a retry at least {@link #TIMEOUT} after its first
     *     attempt
     */
    LongPollSender(
            StoreConnection cluster,
            StoreCallbackScheduler scheduler,
            BooleanSupplier stopped,
            Consumer<Throwable> onDelay) {
        this.cluster = cluster;
        this.scheduler = scheduler;
        this.stopped = stopped;
        this.onDelay = onDelay;
    }

    /**
     * Returns the in-process queues of lock waiters, which decide which of this process's waiters must poll the
     * cluster.
     */
    public LocalLockWaiterQueues localQueues() {
        return localQueues;
    }

    /**
     * Sends a long poll, and retries while the member is overloaded or starting. Canceling the future stops the
     * retries.
     */
    public CompletableFuture<StoreResponse> poll(Request.Question question) {
        try {
            var unused = Wire.check(question);
        } catch (StoreException refusal) {
            return CompletableFuture.failedFuture(refusal);
        }
        Poll poll = new Poll(question, scheduler.nanoTime());
        (LongPollKind.of(question) == LongPollKind.WAITERS ? waiters : watches).begin(poll);
        return poll;
    }

    private final class Poll extends CompletableFuture<StoreResponse> {
        final Request.Question question;
        final int places;
        final long sinceNanos;
        volatile Duration timeout = TIMEOUT;
        volatile @Nullable CompletableFuture<StoreResponse> sent;

        /** Whether this poll currently counts toward the limit on polls in flight. Guarded by its {@link Sender}. */
        boolean hasPlaces;

        Poll(Request.Question question, long sinceNanos) {
            this.question = question;
            this.sinceNanos = sinceNanos;
            places = LongPollKind.placesOf(question);
        }

        @Override
        public boolean cancel(boolean interrupt) {
            boolean canceled = super.cancel(interrupt);
            CompletableFuture<StoreResponse> last = sent;
            // Cancel the request only if the member is in this process. A remote member cannot be told of the
            // cancellation, so the poll counts as in flight until its response arrives.
            if (last != null && cluster.member().isPresent()) {
                last.cancel(false);
            }
            return canceled;
        }
    }

    /** Sends the polls of one {@link LongPollKind}. Polls are idempotent, so they are retried after an error. */
    private final class Sender {
        private final int newPlaces;

        /**
         * The polls that are waiting to be retried. Guarded by {@code this}, like the fields below. This is a linked
         * list, because an {@code ArrayDeque} loses its content if it runs out of memory while growing.
         */
        @SuppressWarnings("JdkObsolete")
        private final Queue<Poll> putOff = new LinkedList<>();

        private int takenPlaces;
        private boolean roundScheduled;

        Sender(LongPollKind kind) {
            newPlaces = kind.places() + SPARE_PLACES;
        }

        void begin(Poll poll) {
            if (maybeTake(poll, newPlaces)) {
                send(poll);
            } else {
                putOff(poll);
            }
        }

        private synchronized boolean maybeTake(Poll poll, int limit) {
            if (!poll.hasPlaces && takenPlaces < limit) {
                poll.hasPlaces = true;
                takenPlaces += poll.places;
            }
            return poll.hasPlaces;
        }

        private synchronized void release(Poll poll) {
            takenPlaces -= poll.hasPlaces ? poll.places : 0;
            poll.hasPlaces = false;
        }

        private void send(Poll poll) {
            try {
                CompletableFuture<StoreResponse> sent = stopped.getAsBoolean()
                        ? CompletableFuture.failedFuture(StoreExceptionFactory.stopped())
                        : cluster.poll(poll.question, poll.timeout);
                poll.sent = sent;
                long endNanos = scheduler.nanoTime() + poll.timeout.toNanos();
                scheduler.whenAnswered(
                        sent, endNanos, (reply, failure) -> onAnswer(poll, reply, failure), thrown -> putOff(poll));
            } catch (RuntimeException | Error thrown) {
                release(poll);
                throw thrown;
            }
        }

        private void onAnswer(Poll poll, StoreResponse reply, @Nullable Throwable failure) {
            release(poll);
            RuntimeException problem = failure != null
                    ? RaftException.of(failure)
                    : reply instanceof StoreResponse.Refused refused
                            ? new StoreException(refused.kind(), refused.text())
                            : null;
            boolean timedOut = problem instanceof RaftException raft && raft.kind() == RaftException.Kind.TIMED_OUT;
            if (timedOut && poll.timeout.compareTo(MAX_TIMEOUT) < 0) {
                poll.timeout = poll.timeout.multipliedBy(2);
            }
            if (problem == null) {
                poll.complete(reply);
            } else if (!timedOut
                    && !StoreExceptionFactory.isOverload(problem)
                    && (failure == null || !StoreErrorMessagePrefix.STARTING.matches(failure))) {
                poll.completeExceptionally(problem);
            } else {
                if (scheduler.nanoTime() - poll.sinceNanos >= TIMEOUT.toNanos()) {
                    onDelay.accept(failure == null ? problem : failure);
                }
                putOff(poll);
            }
        }

        private synchronized void putOff(Poll poll) {
            release(poll);
            if (!roundScheduled) {
                scheduler.schedule(this::round, ROUND_NANOS);
                roundScheduled = true;
            }
            putOff.add(poll);
        }

        /**
         * Retries the next group of queued polls. Each poll is removed from the queue only after it has been sent, so
         * no poll is lost if this method throws.
         */
        private void round() {
            int places = 0;
            for (int left = putOffCount(); left > 0; left--) {
                Poll poll = oldest();
                if (stopped.getAsBoolean()) {
                    poll.completeExceptionally(StoreExceptionFactory.stopped());
                } else if (!poll.isDone()) {
                    if (places >= ROUND_PLACES || !maybeTake(poll, newPlaces + ROUND_PLACES)) {
                        break;
                    }
                    places += poll.places;
                    send(poll);
                }
                removeOldest();
            }
            endRound();
        }

        private synchronized int putOffCount() {
            return putOff.size();
        }

        private synchronized Poll oldest() {
            return putOff.element();
        }

        private synchronized void removeOldest() {
            putOff.remove();
        }

        private synchronized void endRound() {
            roundScheduled = !putOff.isEmpty();
            if (roundScheduled) {
                scheduler.schedule(this::round, ROUND_NANOS);
            }
        }
    }
}
