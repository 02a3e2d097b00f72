package dev.coracle.store.internal.lock;

import com.google.protobuf.ByteString;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Keys;
import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.Span;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds locks by scanning the store's keys, because the store has no index of locks. Once the scan has found a lock, it
 * skips that lock's remaining keys. It also skips the keys of maps and counters. The scan's reads run one at a time, so
 * this class needs no synchronization.
 */
final class LockKeyScanner {
    private static final int KEYS_PER_READ = 1000;
    private static final int MAX_READS = 50;
    private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);
    private static final List<Span> WITHOUT_LOCKS =
            List.of(Span.prefix("map:"), Span.prefix("counter:"), Span.prefix(LockOwnerKeyFormat.PREFIX));

    /**
     * One page of locks found by a scan.
     *
     * @param next the key at which to resume the scan, or null if the scan is complete
     */
    record Found(List<LockKeyRange> queues, @Nullable ByteString next) {}

    private final Keys keys;
    private final List<Span> spans;
    private final Predicate<String> names;
    private final int limit;
    private final List<LockKeyRange> found = new ArrayList<>();

    /** The scan position. All keys before it have been processed. */
    private ByteString position;

    private int reads;

    /**
     * Creates a scan that starts at the key {@code from}, and finds at most {@code limit} locks.
     *
     * @param spans the key ranges to scan, which may overlap
     */
    LockKeyScanner(Keys keys, List<Span> spans, Predicate<String> names, ByteString from, int limit) {
        this.keys = keys;
        this.spans = spans.stream()
                .sorted(Comparator.comparing(Span::key, Span.ORDER))
                .toList();
        this.names = names;
        this.limit = limit;
        position = from;
    }

    CompletableFuture<Found> run() {
        return scan(0);
    }

    private CompletableFuture<Found> scan(int index) {
        if (index == spans.size()) {
            return end(null);
        }
        Span span = spans.get(index);
        moveTo(span.key());
        if (!span.contains(position)) {
            return scan(index + 1);
        } else if (reads++ == MAX_READS) {
            return end(position);
        }
        return keys.get(Op.get(new Span(position, span.end()))
                        .withContent(Op.Get.Content.KEYS)
                        .withLimit(KEYS_PER_READ))
                .thenCompose(page -> onPage(page, index));
    }

    private CompletableFuture<Found> onPage(Result.Get page, int index) {
        for (KeyValue entry : page.entries()) {
            if (Span.ORDER.compare(entry.key(), position) >= 0 && !maybeTake(entry)) {
                return end(entry.key());
            }
        }
        if (page.more()) {
            return scan(index);
        }
        return spans.get(index).isUnbounded() ? end(null) : scan(index + 1);
    }

    /**
     * Processes one scanned key, and records its lock if it belongs to one. Returns false if that lock cannot be
     * recorded because the scan has reached its limit on results.
     */
    private boolean maybeTake(KeyValue entry) {
        LockKeyRange queue = LockKeyRange.of(entry);
        if (queue != null && names.test(queue.name())) {
            if (found.size() == limit) {
                return false;
            }
            found.add(queue);
            moveTo(queue.span().end());
        }
        moveTo(entry.key().concat(ZERO));
        WITHOUT_LOCKS.stream().filter(span -> span.contains(entry.key())).forEach(span -> moveTo(span.end()));
        return true;
    }

    private void moveTo(ByteString key) {
        if (Span.ORDER.compare(key, position) > 0) {
            position = key;
        }
    }

    private CompletableFuture<Found> end(@Nullable ByteString next) {
        return CompletableFuture.completedFuture(new Found(found, next));
    }
}
