package dev.coracle.entities.internal.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.RaftException;
import dev.coracle.entities.Page;
import dev.coracle.entities.internal.format.ShardRowPage;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Pages from shards that respond in a random order. */
class PageMergerTest {
    private static final int SHARDS = 32;

    private final long seed = new Random().nextLong();
    private final Random random = new Random(seed);
    private final NavigableMap<String, Integer> shardOfKey = new TreeMap<>();
    private final List<Runnable> responses = new ArrayList<>();
    private int rowBytes = 2000;
    private int fetchedRows;

    private void store(int count, IntUnaryOperator shard) {
        shardOfKey.clear();
        IntStream.range(0, count).forEach(i -> shardOfKey.put("k" + (10_000 + i), shard.applyAsInt(i)));
    }

    private CompletableFuture<Page<String, Integer>> request(PageBudget budget, String after, int limit) {
        return new PageMerger<Integer>(SHARDS, budget, after, limit, key -> new String(key, UTF_8), (part, count) -> {
                    return CompletableFuture.runAsync(() -> respond(part, count), responses::add);
                })
                .start();
    }

    private void respond(PageMerger<Integer>.Part part, int count) {
        int left = count;
        for (var row : shardOfKey.tailMap(part.after(), false).entrySet()) {
            if (row.getValue() == part.shard) {
                if (left-- == 0 || part.isFull()) {
                    return;
                }
                fetchedRows++;
                part.add(List.of(new PageMerger.Row<>(row.getKey().getBytes(UTF_8), part.shard, rowBytes)));
            }
        }
        part.finish();
    }

    private <T> T await(CompletableFuture<T> future) {
        while (!responses.isEmpty()) {
            responses.remove(random.nextInt(responses.size())).run();
        }
        assertThat(future).isDone();
        return future.join();
    }

    @Test
    void pagesHaveNoGapsHoweverTheKeysAreSpread() {
        System.out.println("seed " + seed);
        for (int round = 0; round < 40; round++) {
            int usedShards = 1 << random.nextInt(6);
            int run = 1 + random.nextInt(30);
            store(random.nextInt(300), i -> i / run % usedShards);
            boolean isLarge = random.nextBoolean();
            rowBytes = isLarge ? ShardRowPage.FULL_BYTES / 3 : 10;
            int limit = 1 + random.nextInt(100);
            List<String> keys = new ArrayList<>();
            for (Optional<String> after = Optional.of(""); after.isPresent(); ) {
                Page<String, Integer> page = await(request(new PageBudget(1), after.get(), limit));
                keys.addAll(page.keys());
                after = page.next();
                assertThat(page.hasMore()).isEqualTo(keys.size() < shardOfKey.size());
                assertThat(page.entries()).hasSizeBetween(page.hasMore() && !isLarge ? limit : 0, limit);
            }
            assertThat(keys).isEqualTo(List.copyOf(shardOfKey.keySet()));
        }
    }

    @Test
    void eachShardIsAskedForLittleMoreThanItsShare() {
        store(4000, i -> i % SHARDS);

        assertThat(await(request(new PageBudget(), "", 100)).entries()).hasSize(100);
        assertThat(fetchedRows).isLessThan(300);
    }

    @Test
    void concurrentPagesBeyondTheBudgetAreRefusedAndTheOthersComplete() {
        System.out.println("seed " + seed);
        store(400, i -> i % SHARDS);
        PageBudget budget = new PageBudget(2_000_000);

        List<String> outcomes = IntStream.range(0, 60)
                .mapToObj(i -> request(budget, "", 100)
                        .handle((page, failure) -> failure == null
                                ? page.entries().size() + " entries"
                                : RaftException.of(failure).kind().name()))
                .toList()
                .stream()
                .map(this::await)
                .toList();

        assertThat(outcomes).containsOnly("100 entries", "OVERLOADED");
        assertThat(budget.reserve(2_000_000, 0)).as("all bytes are released").isTrue();
    }

    @Test
    void aCancelledPageReleasesItsBytes() {
        store(400, i -> i % SHARDS);
        PageBudget budget = new PageBudget(1);
        CompletableFuture<Page<String, Integer>> cancelled = request(budget, "", 100);
        responses.remove(0).run();

        cancelled.cancel(false);

        assertThat(await(request(budget, "", 100)).entries()).hasSize(100);
    }
}
