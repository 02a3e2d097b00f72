package dev.coracle.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.HostClient;
import dev.coracle.RaftHost;
import dev.coracle.testkit.Fault;
import dev.coracle.testkit.SeedReport;
import dev.coracle.testkit.Simulation;
import dev.coracle.testkit.TestkitAccess;
import dev.coracle.testkit.internal.nemesis.GroupFaults;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Some worlds with hosts. {@code ./coracle simulate --hosts} runs any others. */
class HostSimulationTest {
    private static final Simulation<?, ?, ?> ALL = Scenarios.ofHosts();

    /** A seed with few groups. */
    private static final int SMALL_SEED = 1;

    private static final int LONG_SEEDS = 8;

    /** How many seeds may pass until every call and every fault of hosts has occurred. */
    private static final int MAX_SEEDS = 200;

    private static SeedReport run(long seed, Set<String> calls) {
        System.out.println("HostSimulationTest: seed " + seed);
        return TestkitAccess.run(ALL, seed, calls::addAll);
    }

    @Test
    @Tag("slow")
    void hostsSurviveTheFaultsAndASeedIsReproducible() {
        SeedReport report = run(SMALL_SEED, new HashSet<>());

        assertThat(report.done()).isGreaterThan(report.operations() / 2);
        assertThat(SeedRange.hash(ALL.run(SMALL_SEED))).isEqualTo(SeedRange.hash(report));
    }

    /** In this seed, a new replica crashes after receiving its first snapshot. The simulator checks the restart. */
    @Test
    @Tag("slow")
    void aNewReplicaDeletesASnapshotThatItsLogDoesNotRecord() {
        assertThat(run(830_235, new HashSet<>()).faults()).containsKey(Fault.NEW_LEADER_IN_TRANSFER);
    }

    @Test
    @Tag("long")
    @Tag("background")
    void aSubsetOfASeedsOperationsCanBeReplayed() {
        SeedReport none = ALL.only("", "").run(1);
        SeedReport some = ALL.only("", "0-4,60-64").run(1);

        assertThat(some.faults()).isEmpty();
        assertThat(some.operations() - none.operations()).isEqualTo(10);
    }

    @Test
    @Tag("long")
    @Tag("background")
    void everyPublicCallAndEveryFaultOfHostsOccurs() {
        List<String> expected = PublicCalls.of(RaftHost.class, HostClient.class);
        // The simulations of placement and of effects make these.
        Set<String> calls = new TreeSet<>(PlacementSimulationTest.CALLS);
        calls.add("HostClient.effects/1");
        // The bank makes these.
        calls.addAll(List.of(
                "HostClient.recover/2",
                "HostClient.backupMatching/2",
                "HostClient.require/2",
                "HostClient.gaps/0",
                "HostClient.acceptGaps/0",
                "HostClient.deleteAndReport/1",
                "RaftHost.deleteAndReport/1"));
        Set<Fault> faults = EnumSet.noneOf(Fault.class);
        for (long seed = 1; seed <= MAX_SEEDS; seed++) {
            faults.addAll(run(seed, calls).faults().keySet());
            if (seed >= LONG_SEEDS && calls.containsAll(expected) && faults.containsAll(GroupFaults.OF_HOSTS)) {
                break;
            }
        }

        assertThat(calls).containsAll(expected);
        assertThat(faults).containsAll(GroupFaults.OF_HOSTS);
    }
}
