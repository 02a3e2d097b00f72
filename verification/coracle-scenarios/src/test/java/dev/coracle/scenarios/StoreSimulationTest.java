package dev.coracle.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.store.Counter;
import dev.coracle.store.Election;
import dev.coracle.store.FencedLock;
import dev.coracle.store.FencedReadWriteLock;
import dev.coracle.store.FencedSemaphore;
import dev.coracle.store.Hold;
import dev.coracle.store.Keys;
import dev.coracle.store.LockDirectory;
import dev.coracle.store.Store;
import dev.coracle.store.StoreMap;
import dev.coracle.store.Watch;
import dev.coracle.testkit.SeedReport;
import dev.coracle.testkit.TestkitAccess;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A few worlds with a store; {@code ./coracle simulate --store} runs any others. */
@Tag("jdk")
@Tag("slow")
class StoreSimulationTest {
    /** In a single seed, half of the calls can fail, so a smaller sample would not show the usual share. */
    private static final int SEEDS = 8;

    /** Why some public calls are no operations of the simulation. */
    private static final Map<String, List<String>> REASONS = Map.of(
            "returns what this process knows, and asks nobody", List.of("Store.activity/0", "Store.member/0"),
            "ConsistencySimulation makes it", List.of("Keys.withConsistency/1", "StoreMap.withConsistency/1"),
            "only configures a view", List.of("StoreMap.acceptCodecShape/1"),
            "always throws", List.of("FencedLock.newCondition/0"));

    private static final List<SeedReport> REPORTS = new ArrayList<>();
    private static final Set<String> CALLS = new TreeSet<>();

    @BeforeAll
    static void run() {
        for (long seed = 1; seed <= SEEDS; seed++) {
            System.out.println("StoreSimulationTest: seed " + seed);
            REPORTS.add(TestkitAccess.run(Scenarios.ofSharedStructures(), seed, CALLS::addAll));
        }
    }

    @Test
    void mostCallsSucceedInSpiteOfTheFaults() {
        assertThat(REPORTS).allSatisfy(report -> assertThat(report.faults()).isNotEmpty());
        assertThat(REPORTS.stream().mapToInt(SeedReport::done).sum())
                .isGreaterThan(REPORTS.stream().mapToInt(SeedReport::operations).sum() * 3 / 4);
    }

    @Test
    @Tag("slow")
    void everyPublicMethodIsCalledDuringFaultsOrIsExempt() {
        List<String> calls = PublicCalls.of(
                Store.class,
                FencedLock.class,
                FencedReadWriteLock.class,
                FencedSemaphore.class,
                Hold.class,
                LockDirectory.class,
                Election.class,
                StoreMap.class,
                Counter.class,
                Keys.class,
                Watch.class);
        Set<String> covered = new TreeSet<>(CALLS);
        REASONS.values().forEach(covered::addAll);
        // Some calls are rare, and any change of timing changes the seeds that make them.
        for (long seed = SEEDS + 1; seed <= SEEDS + 100 && !covered.containsAll(calls); seed++) {
            System.out.println("StoreSimulationTest: seed " + seed);
            TestkitAccess.run(Scenarios.ofSharedStructures(), seed, covered::addAll);
        }
        covered.removeIf(call -> call.startsWith("Raft.") || call.startsWith("ClusterClient."));
        assertThat(covered).containsExactlyInAnyOrderElementsOf(calls);
    }

    @Test
    void theSameSeedGivesTheSameRun() {
        assertThat(Scenarios.ofSharedStructures().run(1)).isEqualTo(REPORTS.get(0));
    }
}
