package dev.coracle.entities.internal.client;

import dev.coracle.effects.DecidingStateMachine.Mode;
import dev.coracle.entities.Entities;
import dev.coracle.entities.Page;
import dev.coracle.entities.internal.conversion.ValueSchema;
import dev.coracle.entities.internal.format.EntityStringValidator;
import dev.coracle.entities.internal.format.FieldSearch;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.ShardResponse;
import dev.coracle.entities.internal.format.ShardRowPage;
import dev.coracle.entities.internal.schema.StateField;
import dev.coracle.entities.internal.schema.VersionedCodec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link Entities#where}. Shards only rule out states, and this class compares the rest after decoding them
 * as {@code list} does.
 *
 * @param comparable the IDs of the schemas from which the field is known to be read unchanged. Searches share this set.
 *     It stays empty if a record's own code may change the field
 */
record FieldSelection<S>(
        EntityShardRouter router,
        VersionedCodec states,
        StateField field,
        String wanted,
        Set<Long> comparable,
        Mode mode,
        @Nullable Duration timeout)
        implements Entities.Selection<S> {
    @Override
    public CompletableFuture<Page<String, S>> list(String after, int limit) {
        EntityStringValidator.checkLimit(limit);
        List<CompletableFuture<MergedShardResultPage<S>>> shards = IntStream.range(0, router.shards())
                .mapToObj(shard -> new ShardSearch(shard, after, limit).start())
                .toList();
        CompletableFuture<Page<String, S>> page = MergedShardResultPage.merge(shards.stream(), limit)
                .thenApply(merged -> merged.toPage(row -> RowKeys.textAt(row, 1)));
        // The merge waits for all shards. A failure must stop the scans of the others immediately.
        shards.forEach(shard -> {
            var unused = shard.exceptionally(failure -> {
                page.completeExceptionally(failure);
                return null;
            });
        });
        var unused = page.whenComplete((result, failure) -> shards.forEach(shard -> shard.cancel(false)));
        return page;
    }

    /** Collects one shard's page, and one more match that shows whether another page follows. */
    private final class ShardSearch {
        private final int shard;
        private final int limit;
        private final List<Page.Entry<byte[], S>> matches = new ArrayList<>();
        private String after;
        private long bytes;
        private boolean hasMore;

        ShardSearch(int shard, String after, int limit) {
            this.shard = shard;
            this.after = after;
            this.limit = limit;
        }

        CompletableFuture<MergedShardResultPage<S>> start() {
            CompletableFuture<Boolean> first = requestStep();
            CompletableFuture<MergedShardResultPage<S>> result = first.newIncompleteFuture();
            proceed(first, result);
            return result;
        }

        /** Requests steps until the page is complete. It loops, because steps that are already done would fill the stack. */
        private void proceed(CompletableFuture<Boolean> first, CompletableFuture<MergedShardResultPage<S>> result) {
            try {
                CompletableFuture<Boolean> step = first;
                for (; step.isDone(); step = requestStep()) {
                    if (step.join() || result.isDone()) {
                        result.complete(new MergedShardResultPage<>(matches, hasMore));
                        return;
                    }
                }
                CompletableFuture<Boolean> pending = step;
                var unused = pending.whenComplete((isLast, failure) -> proceed(pending, result));
            } catch (RuntimeException | Error e) {
                result.completeExceptionally(EntityShardRouter.explainOlderLeader("where", e));
            }
        }

        private CompletableFuture<Boolean> requestStep() {
            int missing = Math.min(Page.MAX_LIMIT, limit + 1 - matches.size());
            return router.request(
                    shard,
                    new FieldSearch(
                            field.path,
                            StateField.hash(wanted),
                            after,
                            missing,
                            List.copyOf(comparable),
                            states.schema.id),
                    mode,
                    timeout,
                    this::collect);
        }

        /** Adds the matches in a response, and returns whether the page is complete. */
        private boolean collect(ShardResponse response) {
            FieldSearch.Candidates candidates = FieldSearch.Candidates.CODEC.decode(response.orThrow());
            for (byte[] encoded : candidates.otherSchemas()) {
                ValueSchema writer = ValueSchema.withId(ValueSchema.hash(encoded), () -> encoded);
                if (!comparable.isEmpty() && field.isReadUnchanged(writer, states)) {
                    comparable.add(writer.id);
                }
            }
            for (ShardRowPage.Item item : candidates.states()) {
                S state = states.read(item.value(), response);
                if (field.textIn(states.schema.values.decode(states.plain.encode(state)))
                        .equals(wanted)) {
                    hasMore = matches.size() == limit || bytes >= ShardRowPage.FULL_BYTES;
                    if (hasMore) {
                        return true;
                    }
                    matches.add(new Page.Entry<>(item.row(), state));
                    bytes += item.row().length + item.value().length;
                }
            }
            after = Objects.requireNonNullElse(candidates.next(), after);
            return candidates.next() == null;
        }
    }
}
