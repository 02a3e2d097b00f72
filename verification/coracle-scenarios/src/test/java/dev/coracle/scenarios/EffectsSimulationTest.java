package dev.coracle.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.testkit.SeedReport;
import dev.coracle.testkit.Simulation;
import dev.coracle.testkit.TestkitAccess;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class EffectsSimulationTest {
    private static final Simulation<?, ?, ?> ALL = Scenarios.ofEffects();
    private static final int LONG_SEEDS = 12;
    private static final int MAX_SEEDS = 100;

    /** The calls that only this simulation makes. */
    static final List<String> CALLS = List.of(
            "Raft.propose/3",
            "Raft.effects/0",
            "Raft.effectsStatus/0",
            "RaftClient.propose/3",
            "ClientSession.propose/3",
            "ClusterClient.effects/0");

    private static SeedReport run(long seed, Set<String> calls) {
        System.out.println("EffectsSimulationTest: seed " + seed);
        return TestkitAccess.run(ALL, seed, calls::addAll);
    }

    @Test
    @Tag("slow")
    void effectsSurviveTheFaultsAndASeedIsReproducible() {
        SeedReport report = run(1, new TreeSet<>());

        assertThat(report.applied()).isGreaterThan(report.done());
        assertThat(SeedRange.hash(ALL.run(1))).isEqualTo(SeedRange.hash(report));
    }

    @Test
    @Tag("long")
    @Tag("background")
    void everyCallOccursDuringTheFaults() {
        Set<String> calls = new TreeSet<>();
        for (long seed = 2; seed <= LONG_SEEDS || (seed <= MAX_SEEDS && !calls.containsAll(CALLS)); seed++) {
            var unused = run(seed, calls);
        }

        assertThat(calls).containsAll(CALLS).contains("HostClient.effects/1");
    }
}
