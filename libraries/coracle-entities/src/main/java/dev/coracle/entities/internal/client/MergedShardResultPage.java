package dev.coracle.entities.internal.client;

import dev.coracle.entities.Page;
import dev.coracle.entities.internal.format.ShardRequest;
import dev.coracle.entities.internal.format.ShardResponse;
import dev.coracle.entities.internal.format.ShardRowPage;
import dev.coracle.internal.extension.DecidingStateMachine;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One page of rows, merged from several shards in key order. The page has no gaps: if a requested row in any of the
 * shards sorts before the page's last row, it is in the page.
 */
record MergedShardResultPage<V>(List<Page.Entry<byte[], V>> rows, boolean hasMore) {
    /** Requests a {@link ShardRowPage} from every shard, and merges them into one page. */
    static <V> CompletableFuture<MergedShardResultPage<V>> of(
            EntityShardRouter router,
            ShardRequest request,
            DecidingStateMachine.Mode mode,
            @Nullable Duration timeout,
            BiFunction<byte[], ShardResponse, V> values,
            int limit) {
        return merge(
                IntStream.range(0, router.shards())
                        .mapToObj(shard -> router.<MergedShardResultPage<V>>request(
                                shard, request, mode, timeout, answer -> read(answer, values))),
                limit);
    }

    static <V> CompletableFuture<MergedShardResultPage<V>> merge(
            Stream<CompletableFuture<MergedShardResultPage<V>>> pages, int limit) {
        return pages.reduce((some, others) -> some.thenCombine(others, (one, other) -> one.merge(other, limit)))
                .orElseThrow();
    }

    private static <V> MergedShardResultPage<V> read(
            ShardResponse answer, BiFunction<byte[], ShardResponse, V> values) {
        ShardRowPage listing = ShardRowPage.CODEC.decode(answer.orThrow());
        return new MergedShardResultPage<>(
                listing.items().stream()
                        .map(item -> new Page.Entry<>(item.row(), values.apply(item.value(), answer)))
                        .toList(),
                listing.hasMore());
    }

    private MergedShardResultPage<V> merge(MergedShardResultPage<V> other, int limit) {
        List<Page.Entry<byte[], V>> first = Stream.concat(rows.stream(), other.rows.stream())
                .filter(row -> covers(row.key()) && other.covers(row.key()))
                .sorted((one, two) -> Arrays.compareUnsigned(one.key(), two.key()))
                .limit(limit)
                .toList();
        return new MergedShardResultPage<>(
                first, hasMore || other.hasMore || first.size() < rows.size() + other.rows.size());
    }

    private boolean covers(byte[] row) {
        return !hasMore || Arrays.compareUnsigned(row, rows.get(rows.size() - 1).key()) <= 0;
    }

    Page<String, V> toPage(Function<byte[], String> keys) {
        return new Page<>(
                rows.stream()
                        .map(row -> new Page.Entry<>(keys.apply(row.key()), row.value()))
                        .toList(),
                hasMore);
    }
}
