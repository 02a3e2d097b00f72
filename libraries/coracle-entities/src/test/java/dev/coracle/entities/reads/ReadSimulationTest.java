package dev.coracle.entities.reads;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.entities.reads.ReadRun.Promise;
import dev.coracle.entities.simulation.EntityBugsTest;
import dev.coracle.internal.foundation.extension.EntityReadCounters;
import dev.coracle.testsupport.mutants.Mutant;
import dev.coracle.testsupport.mutants.MutantDetectionHints;
import dev.coracle.testsupport.mutants.MutatingClassLoader;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** Runs seeds of {@link ReadRun}, on the product and on copies with a planted bug. */
class ReadSimulationTest {
    private static final int MAX_SEEDS = 100;

    private static final List<Mutant> BUGS = List.of(
            bug(
                    "an index misses a changed value",
                    Promise.SEARCH,
                    "leader/FieldIndexMaintainer",
                    "oldHash == newHash",
                    "oldHash != 0"),
            bug(
                    "a leader without an index leaves it complete",
                    Promise.SEARCH,
                    "leader/FieldIndexMaintainer",
                    "!indexes.equals(stored)",
                    "!indexes.equals(stored) && stored.stream().allMatch(each -> declared.contains(each.field()))"),
            bug(
                    "an index serves unconverted values",
                    Promise.SEARCH,
                    "leader/FieldSearchStep",
                    "others.isEmpty()",
                    "true"),
            bug(
                    "a refused scan looks finished",
                    Promise.SEARCH,
                    "leader/ScanQueue",
                    "step.response.completeExceptionally(capacity.refuse(message, environment.nanoTime()));",
                    "step.response.complete(ShardResponse.ofValue(FieldSearch.Candidates.CODEC.encode(new FieldSearch.Candidates(List.of(), null, List.of()))));"),
            bug(
                    "a waiting scan skips its discarded response",
                    Promise.SEARCH,
                    "client/FieldSelection",
                    ": () -> false;",
                    ": () -> { comparison.items.forEachRemaining(item -> {}); return comparison.compareNext(); };"),
            bug(
                    "a waiter ignores a reported change",
                    Promise.WAIT,
                    "client/ShardWaiters",
                    "changes.keys()",
                    "List.<String>of()"),
            bug(
                    "a waiter misses a change during a failover",
                    Promise.WAIT,
                    "client/ShardWaiters",
                    "changes.hasGap()",
                    "false"),
            bug(
                    "a stale read sees a proposed state",
                    Promise.STALE,
                    "leader/ShardBatchBuilder",
                    "cursors.save(queue);",
                    "cursors.save(queue); ((dev.coracle.entities.internal.rows.RowStore) applied).write(batch.rows.writes().stream().filter(write -> write.key()[0] == 's').toList());"));

    private static Mutant bug(String name, Promise rule, String file, String oldText, String newText) {
        return new Mutant(name, rule.name(), "entities/internal/" + file + ".java", oldText, newText);
    }

    /** Runs the seeds that {@code coracle.seed} (the first seed) and {@code coracle.seeds} (their number) select. */
    @TestFactory
    @Tag("long")
    @Tag("background")
    Stream<DynamicTest> selectedSeedsPass() {
        Long selected = Long.getLong("coracle.seed");
        return LongStream.iterate(selected == null ? 0 : selected, seed -> seed + 1)
                .limit(Long.getLong("coracle.seeds", selected == null ? 10 : 1))
                .mapToObj(seed -> DynamicTest.dynamicTest("seed " + seed, () -> {
                    System.out.println("ReadSimulationTest: seed " + seed);
                    long refused = EntityReadCounters.REFUSED_SCANS.sum();
                    assertThat(ReadRun.failureOf(seed)).as("seed %d", seed).isEmpty();
                    System.out.println("  refused scans: " + (EntityReadCounters.REFUSED_SCANS.sum() - refused));
                }));
    }

    @Test
    void eachBugCanBePlantedAndEachPromiseHasOne() {
        BUGS.forEach(bug ->
                assertThat(bug.plantIn(MutatingClassLoader.source(bug.file()))).isNotEmpty());
        assertThat(BUGS)
                .extracting(Mutant::rule)
                .containsAll(Stream.of(Promise.values()).map(Promise::name).toList());
    }

    @TestFactory
    @Tag("long")
    @Tag("background")
    Stream<DynamicTest> eachBugIsFoundByItsPromise() {
        MutantDetectionHints known = new MutantDetectionHints("entities");
        return BUGS.stream().map(bug -> DynamicTest.dynamicTest(bug.name(), () -> detect(bug, known)));
    }

    private static void detect(Mutant bug, MutantDetectionHints known) throws Exception {
        long first = known.placeOf(bug).map(Long::valueOf).orElse(0L);
        try (MutatingClassLoader copy = EntityBugsTest.copyWith(bug)) {
            for (long seed = first; seed < first + MAX_SEEDS; seed++) {
                System.out.println("ReadSimulationTest: seed " + seed + " for: " + bug.name());
                if (String.valueOf(copy.call("entities.reads.ReadRun", "failureOf", seed))
                        .startsWith(bug.rule() + ": ")) {
                    known.found(bug, Long.toString(seed));
                    return;
                }
            }
        }
        throw new AssertionError("no seed shows that " + bug.name());
    }
}
