package dev.coracle.entities.internal.client;

import dev.coracle.RaftException;
import dev.coracle.entities.Page;
import dev.coracle.entities.internal.format.ShardRequest;
import dev.coracle.entities.internal.format.ShardResponse;
import dev.coracle.entities.internal.format.ShardRowPage;
import dev.coracle.internal.foundation.extension.DecidingStateMachine.Mode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Lists rows of which each shard returns a {@link ShardRowPage}.
 *
 * @param request creates a shard's request from a cursor and a limit
 * @param keys converts a row's key to a cursor
 */
record ShardListing(
        EntityShardRouter router,
        Mode mode,
        @Nullable Duration timeout,
        BiFunction<String, Integer, ShardRequest> request,
        Function<byte[], String> keys) {
    /** Requests one page. {@code reader} gets each of the page's values as a response of its own. */
    <V> CompletableFuture<Page<String, V>> page(String after, int limit, BiFunction<String, ShardResponse, V> reader) {
        return new PageMerger<ShardResponse>(
                        router.shards(), router.connectionTo(0).pageBudget(), after, limit, keys, this::fetch)
                .start()
                .thenApply(encoded -> decode(encoded, reader));
    }

    private CompletableFuture<?> fetch(PageMerger<ShardResponse>.Part part, int count) {
        return router.request(part.shard, request.apply(part.after(), count), mode, timeout, response -> {
            ShardRowPage found = ShardRowPage.CODEC.decode(response.orThrow());
            List<PageMerger.Row<ShardResponse>> rows =
                    new ArrayList<>(found.items().size());
            for (ShardRowPage.Item item : found.items()) {
                rows.add(PageMerger.Row.of(item, new ShardResponse(item.value(), null, response.shape())));
            }
            part.add(rows);
            if (!found.hasMore()) {
                part.finish();
            }
            return true;
        });
    }

    private <V> Page<String, V> decode(
            Page<String, ShardResponse> encoded, BiFunction<String, ShardResponse, V> reader) {
        List<Page.Entry<String, V>> entries = new ArrayList<>(encoded.entries().size());
        try {
            for (Page.Entry<String, ShardResponse> entry : encoded.entries()) {
                V value = EntityShardRouter.decode(entry.value(), mode, row -> reader.apply(entry.key(), row));
                entries.add(new Page.Entry<>(entry.key(), value));
            }
        } catch (Throwable e) {
            // The application's constructors and functions may throw anything.
            throw RaftException.of(e);
        }
        return new Page<>(entries, encoded.hasMore());
    }
}
