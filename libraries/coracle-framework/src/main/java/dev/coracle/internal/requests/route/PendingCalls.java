package dev.coracle.internal.requests.route;

import dev.coracle.internal.requests.retry.RemoteResponseHandler;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A concurrent set of calls, optimized for frequent additions and removals and rare iteration. Consecutive calls share
 * a fixed-size array of slots (a page), so most operations need neither a lock nor a hash table entry. Thread-safe.
 *
 * @param <T> the type of the calls
 */
final class PendingCalls<T extends PendingCalls.Call> {
    /** The number of slots per page. Kept small, because a single long-running call keeps its whole page in memory. */
    private static final int PAGE_SLOTS = 32;

    /** A call that stores its own page and slot, so that it can be removed in constant time. */
    abstract static class Call extends RemoteResponseHandler {
        // These fields need no synchronization, because they are written before the volatile write that stores the call
        // in its slot.
        private @Nullable Page<?> page;
        private int slot;

        Call(Executor elsewhere) {
            super(elsewhere);
        }
    }

    /** A fixed-size array of slots for calls. Slots are never reused. */
    private static final class Page<T> {
        final AtomicReferenceArray<@Nullable T> slots = new AtomicReferenceArray<>(PAGE_SLOTS);
        final AtomicInteger claimed = new AtomicInteger();
        final AtomicInteger emptied = new AtomicInteger();
    }

    /** The live pages: those with at least one slot that holds a call or has not been used yet. */
    private final Set<Page<T>> pages = ConcurrentHashMap.newKeySet();

    private volatile Page<T> newest = new Page<>();

    PendingCalls() {
        pages.add(newest);
    }

    /** Adds a call. Each call may be added only once. */
    void add(T call) {
        Page<T> page = newest;
        int slot = page.claimed.getAndIncrement();
        while (slot >= PAGE_SLOTS) {
            page = pageAfter(page);
            slot = page.claimed.getAndIncrement();
        }
        Call placed = call;
        placed.page = page;
        placed.slot = slot;
        page.slots.set(slot, call);
    }

    private synchronized Page<T> pageAfter(Page<T> full) {
        if (newest.equals(full)) {
            Page<T> page = new Page<>();
            pages.add(page);
            newest = page;
        }
        return newest;
    }

    /** Removes a call that was added earlier. If several threads remove the same call, exactly one gets true. */
    boolean remove(Call call) {
        Page<?> page = Objects.requireNonNull(call.page);
        if (page.slots.getAndSet(call.slot, null) == null) {
            return false;
        }
        if (page.emptied.incrementAndGet() == PAGE_SLOTS) {
            pages.remove(page);
        }
        return true;
    }

    /** Returns the pending calls, in no particular order. */
    Stream<T> stream() {
        return pages.stream()
                .flatMap(page -> IntStream.range(0, PAGE_SLOTS).mapToObj(page.slots::get))
                .filter(Objects::nonNull);
    }

    boolean isEmpty() {
        return stream().findAny().isEmpty();
    }
}
