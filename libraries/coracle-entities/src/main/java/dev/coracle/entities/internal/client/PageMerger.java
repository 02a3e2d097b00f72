package dev.coracle.entities.internal.client;

import dev.coracle.RaftException;
import dev.coracle.entities.Page;
import dev.coracle.entities.internal.format.EntityStringValidator;
import dev.coracle.entities.internal.format.ShardRowPage;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Collects one page from all shards, in key order and without gaps. Keys are spread by a hash, so each shard is asked for
 * little more than its share of the page, and is asked again only if its rows end before the page does. Thread-safe.
 */
final class PageMerger<V> {
    /** The approximate heap that a row takes besides its encoded key and value. */
    private static final int ROW_OVERHEAD_BYTES = 100;

    /** A row's key and value, and the size of their encoding. */
    record Row<V>(byte[] key, V value, int bytes) {
        static <V> Row<V> of(ShardRowPage.Item item, V value) {
            return new Row<>(item.row(), value, item.row().length + item.value().length);
        }
    }

    /** Reads rows from the shards. */
    interface Source<V> {
        /** Adds a shard's next {@code count} rows to its part. Adds fewer only if the part fills up or finishes. */
        CompletableFuture<?> fetch(PageMerger<V>.Part part, int count);
    }

    private final PageBudget budget;
    private final String after;
    private final int limit;
    private final Function<byte[], String> keys;
    private final Source<V> source;
    private final List<Part> parts;

    // These fields, and those of the parts, are guarded by this object's lock while a fetch is running.
    private final List<Row<V>> rows = new ArrayList<>();
    private long reservedBytes;
    private @Nullable RaftException firstFailure;
    private volatile boolean isClosed;

    /**
     * Prepares a page.
     *
     * @param keys converts a row's key to the key in the page, which is also the cursor for the following rows
     */
    PageMerger(
            int shards, PageBudget budget, String after, int limit, Function<byte[], String> keys, Source<V> source) {
        EntityStringValidator.checkLimit(limit);
        this.budget = budget;
        this.after = after;
        this.limit = limit;
        this.keys = keys;
        this.source = source;
        parts = IntStream.range(0, shards).mapToObj(Part::new).toList();
    }

    /** One shard's progress. */
    final class Part {
        final int shard;
        private byte[] lastKey = {};
        private long bytes;
        private boolean hasMore = true;

        private Part(int shard) {
            this.shard = shard;
        }

        /** Returns the cursor for the shard's next rows. */
        String after() {
            return lastKey.length == 0 ? after : keys.apply(lastKey);
        }

        /** Adds the shard's next rows. Throws if the budget is exhausted, or if the page has already failed. */
        void add(List<Row<V>> next) {
            long size = 0;
            for (Row<V> row : next) {
                size += row.bytes;
            }
            synchronized (PageMerger.this) {
                reserve(size + (long) ROW_OVERHEAD_BYTES * next.size());
                rows.addAll(next);
                lastKey = next.isEmpty() ? lastKey : next.get(next.size() - 1).key;
                bytes += size;
            }
        }

        /** Records that the shard has no further rows. */
        void finish() {
            hasMore = false;
        }

        /** Returns true if the shard may add no further bytes. The page then ends with its last row at the latest. */
        boolean isFull() {
            return bytes >= ShardRowPage.FULL_BYTES;
        }

        /** Returns true if the page has failed or was cancelled. */
        boolean isAbandoned() {
            return isClosed;
        }
    }

    /** Sends the first requests. The page fails as soon as one request does. */
    CompletableFuture<Page<String, V>> start() {
        List<CompletableFuture<?>> first = fetch(parts, limit);
        CompletableFuture<Page<String, V>> page = first.get(0).newIncompleteFuture();
        var unused = page.whenComplete((value, failure) -> close());
        mergeAfter(first, page);
        return page;
    }

    /** Asks each shard for its expected share of the missing rows, plus two standard deviations. */
    private List<CompletableFuture<?>> fetch(List<Part> behind, int missing) {
        double share = (double) missing / behind.size();
        int count = Math.min(missing, (int) (share + 2 * Math.sqrt(share)) + 2);
        return behind.stream()
                .<CompletableFuture<?>>map(part -> source.fetch(part, count))
                .toList();
    }

    private void mergeAfter(List<CompletableFuture<?>> fetches, CompletableFuture<Page<String, V>> page) {
        AtomicInteger pending = new AtomicInteger(fetches.size());
        for (CompletableFuture<?> fetch : fetches) {
            var unused = fetch.whenComplete((done, failure) -> {
                try {
                    fetch.join();
                    if (pending.decrementAndGet() == 0) {
                        merge(page);
                    }
                } catch (RuntimeException | Error e) {
                    page.completeExceptionally(fail(RaftException.of(e)));
                }
            });
        }
    }

    private void merge(CompletableFuture<Page<String, V>> page) {
        List<Row<V>> sorted = sortedRows();
        byte[] end = sorted.size() < limit ? null : sorted.get(limit - 1).key;
        for (Part part : parts) {
            end = part.isFull() && endsBefore(part, end) ? part.lastKey : end;
        }
        List<Part> behind = new ArrayList<>();
        byte[] gap = end;
        for (Part part : parts) {
            if (endsBefore(part, end)) {
                behind.add(part);
                gap = endsBefore(part, gap) ? part.lastKey : gap;
            }
        }
        List<Page.Entry<String, V>> entries = new ArrayList<>();
        for (Row<V> row : sorted) {
            if (entries.size() == limit || (gap != null && Arrays.compareUnsigned(row.key, gap) > 0)) {
                break;
            }
            entries.add(new Page.Entry<>(keys.apply(row.key), row.value));
        }
        if (behind.isEmpty()) {
            close();
            page.complete(new Page<>(
                    entries, entries.size() < sorted.size() || parts.stream().anyMatch(part -> part.hasMore)));
        } else {
            mergeAfter(fetch(behind, limit - entries.size()), page);
        }
    }

    /** Returns true if a shard may have further rows up to the given key. Null follows all keys. */
    private boolean endsBefore(Part part, byte @Nullable [] key) {
        return part.hasMore && (key == null || Arrays.compareUnsigned(part.lastKey, key) < 0);
    }

    private synchronized List<Row<V>> sortedRows() {
        requireOpen();
        rows.sort((one, other) -> Arrays.compareUnsigned(one.key, other.key));
        return new ArrayList<>(rows);
    }

    private synchronized void reserve(long bytes) {
        requireOpen();
        reservedBytes += bytes;
        if (!budget.reserve(bytes, reservedBytes)) {
            throw fail(budget.refusal());
        }
    }

    private void requireOpen() {
        if (isClosed) {
            throw new CancellationException();
        }
    }

    /** Closes the page, and returns its first failure, which may have caused the later ones. */
    private synchronized RaftException fail(RaftException failure) {
        firstFailure = Objects.requireNonNullElse(firstFailure, failure);
        close();
        return firstFailure;
    }

    /** Releases the rows. This precedes the page's callbacks, which may block. */
    private synchronized void close() {
        isClosed = true;
        rows.clear();
        budget.release(reservedBytes);
        reservedBytes = 0;
    }
}
