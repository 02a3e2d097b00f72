package dev.coracle.store.internal.lock;

import com.google.protobuf.ByteString;
import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.Span;
import dev.coracle.store.StoreException;
import dev.coracle.store.StoreStatus;
import dev.coracle.store.internal.client.StoreCallbackScheduler;
import dev.coracle.store.internal.client.StoreExceptionFactory;
import dev.coracle.store.internal.client.StoreRequestSender;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Writes the informational keys ({@link LockOwnerKeyFormat}) that show a process's name and when it acquired its locks.
 * Writing them never delays or fails a lock. The name is written together with the lease's first lock key. The
 * acquisition times are written in the background, and are omitted for locks that are held only briefly.
 */
final class LockOwnerInfoPublisher {
    private static final long MIN_AGE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
    private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * The maximum number of keys per transaction when this process publishes the times at which it acquired its locks.
     * A transaction can have 128 operations, and one is reserved for the key that stores the process's name.
     */
    private static final int MAX_GROUPS = 127;

    private final long lease;
    private final Op.Put name;
    private final StoreRequestSender requests;
    private final StoreCallbackScheduler scheduler;

    /** Whether the key that stores the process's name has been written or is being written. */
    private final AtomicBoolean named = new AtomicBoolean();

    /**
     * Whether the store was found to be full. If so, this class adds no keys until there is ample free space again, to
     * leave that space for locks.
     */
    private volatile boolean crowded;

    /**
     * Whether somebody has deleted the key that stores the process's name. If so, the keys with its lock acquisition
     * times were probably deleted too.
     */
    private volatile boolean erased;

    /**
     * The locks whose acquisition times have been published, identified by fencing token and grouped by the store key
     * that lists them. No locking is needed, because only one write is in progress at a time.
     */
    private final Map<Long, Set<Long>> written = new TreeMap<>();

    // The next two fields are accessed only by the timer thread.
    private CompletableFuture<?> request = CompletableFuture.completedFuture(true);
    private long nextNanos;

    LockOwnerInfoPublisher(long lease, String processName, StoreRequestSender requests) {
        this.lease = lease;
        this.requests = requests;
        name = Op.put(LockOwnerKeyFormat.name(lease), ByteString.copyFromUtf8(processName))
                .withLease(lease);
        scheduler = requests.scheduler();
        nextNanos = scheduler.nanoTime();
    }

    /**
     * Runs the transaction that adds a key to a lock's queue. If the process's name has not been written yet and the
     * store has space, the same transaction also writes the name.
     */
    CompletableFuture<StoreResponse> writeWithName(Op.Txn txn, Duration timeout) {
        if (crowded || !named.compareAndSet(false, true)) {
            return requests.once(new Request.Write(txn), timeout);
        }
        List<Op> success = new ArrayList<>(txn.success());
        success.add(name);
        CompletableFuture<StoreResponse> outcome = new CompletableFuture<>();
        scheduler.whenDone(
                requests.once(new Request.Write(new Op.Txn(txn.conditions(), success, txn.failure())), timeout),
                (reply, failure) -> {
                    boolean put = failure == null
                            && ((StoreResponse.Ran) reply).result().succeeded();
                    named.set(put);
                    if (put) {
                        outcome.complete(withoutLastResult((StoreResponse.Ran) reply));
                    } else if (failure != null && StoreExceptionFactory.is(StoreException.Kind.FULL, failure)) {
                        crowded = true;
                        scheduler.whenDone(
                                requests.once(new Request.Write(txn), timeout),
                                (plain, refusal) -> complete(outcome, plain, refusal),
                                StoreCallbackScheduler.failing(outcome));
                    } else {
                        complete(outcome, reply, failure);
                    }
                },
                StoreCallbackScheduler.failing(outcome));
        return outcome;
    }

    private static StoreResponse withoutLastResult(StoreResponse.Ran ran) {
        List<Result> results = ran.result().results();
        return new StoreResponse.Ran(
                ran.clusterId(), new Result.Txn(ran.result().revision(), true, results.subList(0, results.size() - 1)));
    }

    private static void complete(
            CompletableFuture<StoreResponse> outcome, StoreResponse reply, @Nullable Throwable failure) {
        if (failure == null) {
            outcome.complete(reply);
        } else {
            outcome.completeExceptionally(failure);
        }
    }

    /** Records that the key with the process's name was not found in the store. */
    void onMissing() {
        erased = true;
    }

    /**
     * Updates the keys that show this process's name and when it acquired its locks. Sends at most one request per
     * second.
     */
    void tick(ClientSideLease holder) {
        if (!request.isDone() || scheduler.nanoTime() - nextNanos < 0) {
            return;
        }
        if (erased) {
            erased = false;
            named.set(false);
            written.replaceAll((group, tokens) -> Set.of());
        }
        long nowNanos = scheduler.nanoTime();
        Map<Long, List<ClientSideLease.Held>> groups = holder.holds().stream()
                .filter(held -> nowNanos - held.sinceNanos() >= MIN_AGE_NANOS)
                .collect(Collectors.groupingBy(
                        held -> LockOwnerKeyFormat.groupOf(held.token()), TreeMap::new, Collectors.toList()));
        List<Long> ended = written.keySet().stream()
                .filter(group -> !groups.containsKey(group))
                .limit(MAX_GROUPS)
                .toList();
        if (crowded && ended.isEmpty()) {
            send(
                    requests.ask(new Request.Status()),
                    reply -> crowded = !hasRoom(((StoreResponse.Status) reply).status()));
        } else {
            write(ended, crowded ? Map.of() : groups);
        }
    }

    private static boolean hasRoom(StoreStatus status) {
        return status.liveBytes() < status.limits().liveBytes() / 10 * 9 - 4096;
    }

    private void write(List<Long> ended, Map<Long, List<ClientSideLease.Held>> groups) {
        List<Op> ops = new ArrayList<>();
        ended.forEach(group -> ops.add(Op.delete(Span.of(LockOwnerKeyFormat.times(lease, group)))));
        Map<Long, Set<Long>> news = new TreeMap<>();
        groups.forEach((group, holds) -> {
            Set<Long> tokens = holds.stream().map(ClientSideLease.Held::token).collect(Collectors.toSet());
            if (ops.size() < MAX_GROUPS
                    && !written.computeIfAbsent(group, unused -> Set.of()).containsAll(tokens)) {
                ops.add(Op.put(LockOwnerKeyFormat.times(lease, group), LockOwnerKeyFormat.encode(holds))
                        .withLease(lease));
                news.put(group, tokens);
            }
        });
        boolean naming = !groups.isEmpty() && !named.get();
        if (naming) {
            ops.add(name);
        }
        if (!ops.isEmpty()) {
            send(requests.once(new Request.Write(Op.all(ops.toArray(Op[]::new))), requests.timeout()), reply -> {
                ended.forEach(written::remove);
                written.putAll(news);
                named.compareAndSet(false, naming);
            });
        }
    }

    /**
     * Records {@code sent} as the request in flight, and runs {@code onSuccess} if it succeeds. If the request fails, a
     * later call to {@code tick} retries it.
     */
    private void send(CompletableFuture<StoreResponse> sent, Consumer<StoreResponse> onSuccess) {
        nextNanos = scheduler.nanoTime() + PAUSE_NANOS;
        CompletableFuture<Boolean> done = new CompletableFuture<>();
        scheduler.whenDone(
                sent,
                (reply, failure) -> {
                    if (failure == null) {
                        onSuccess.accept(reply);
                    } else if (StoreExceptionFactory.is(StoreException.Kind.FULL, failure)) {
                        crowded = true;
                    }
                    done.complete(true);
                },
                StoreCallbackScheduler.failing(done));
        request = done;
    }
}
