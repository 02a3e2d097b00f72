package dev.coracle.scenarios;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.ClientSession;
import dev.coracle.ClusterClient;
import dev.coracle.Raft;
import dev.coracle.RaftClient;
import dev.coracle.testkit.SeedReport;
import dev.coracle.testkit.Simulation;
import dev.coracle.testkit.TestkitAccess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs the simulation for a fixed range of seeds. {@code ./coracle simulate} runs any other seed.
 *
 * <p>{@code -Dcoracle.hashes.write=FILE} writes the hashes of the runs to {@code FILE.simulation}.
 * {@code -Dcoracle.hashes.compare=FILE} compares them with such a file, which another JVM may have written.
 */
@Tag("jdk")
@Tag("slow")
class SimulationTest {
    private static final Simulation<?, ?, ?> ALL = Scenarios.ofRegisters();

    /** {@link SimulationLongTest} runs these and many more, and checks that every fault occurs. */
    private static final int SEEDS = Integer.getInteger("coracle.seeds", 4);

    /** The API methods that the simulation does not call as operations, grouped by the reason. */
    private static final Map<String, List<String>> REASONS = Map.of(
            "the simulation of effects makes it",
            EffectsSimulationTest.CALLS,
            "the simulation of a leader's own proposals makes it",
            List.of("Raft.asLeader/1", "Raft.attributes/1", "RaftClient.attributes/1", "RaftClient.leaderAttributes/0"),
            "only passes a file to the method that takes a stream",
            List.of("ClusterClient.backup/1 to a file"),
            "only adds the default timeout",
            List.of(
                    "Raft.propose/2 with a key",
                    "RaftClient.propose/2 with a key",
                    "ClientSession.propose/2 with a key"),
            "returns what this process knows, and asks nobody",
            List.of(
                    "Raft.id/0",
                    "Raft.raftAddress/0",
                    "Raft.leader/0",
                    "Raft.isLeader/0",
                    "Raft.members/0",
                    "Raft.dialect/0",
                    "Raft.certificateExpiry/0",
                    "Raft.clusterName/0",
                    "Raft.clusterId/0",
                    "Raft.term/0",
                    "Raft.applicationVersion/0",
                    "Raft.lowestApplicationVersion/0",
                    "Raft.requiredApplicationVersion/0",
                    "RaftClient.members/0",
                    "ClusterClient.kind/0",
                    "ClientSession.id/0",
                    "ClientSession.nextSequence/0"),
            "returns what this process knows, and waits for nobody",
            List.of("Raft.lastBackup/0"),
            "sends nothing; the commands of the resumed session are operations",
            List.of("Raft.session/2", "RaftClient.session/2"),
            "the store's simulation waits for locks and events by it",
            List.of("RaftClient.poll/2"),
            "is a part of ClusterClient.status, and only certificates make it fail",
            List.of("RaftClient.checkAdministrator/0"),
            "has no deadline; the simulation learns of every stop by it",
            List.of("Raft.stopped/0"));

    private static SeedRange.Sum sum;

    @BeforeAll
    static void run() {
        sum = SeedRange.run(false, 1, SEEDS);
        System.out.println("SimulationTest: " + sum.seeds() + " seeds, " + sum.events() + " events, " + sum.faults());
    }

    @Test
    void clustersSurviveTheFaults() {
        assertThat(sum.failures()).isEmpty();
        assertThat(sum.done())
                .as("most of what clients ask is done in spite of all")
                .isGreaterThan(sum.operations() * 3 / 4);
        assertThat(sum.restored()).as("snapshots are restored").isGreaterThan(SEEDS);
    }

    @Test
    void everyPublicMethodIsCalledDuringFaultsOrIsExempt() {
        List<String> calls = PublicCalls.of(Raft.class, RaftClient.class, ClientSession.class, ClusterClient.class);
        Set<String> covered = new TreeSet<>(sum.calls());
        REASONS.values().forEach(covered::addAll);
        // BackupScheduleSimulationTest makes this call.
        covered.add("ClusterClient.lastBackup/0");
        // Some calls are rare, and any change of timing changes the seeds that make them.
        for (long seed = SEEDS + 1; seed <= SEEDS + 100 && !covered.containsAll(calls); seed++) {
            System.out.println("SimulationTest: seed " + seed);
            TestkitAccess.run(ALL, seed, covered::addAll);
        }

        assertThat(covered).containsExactlyInAnyOrderElementsOf(calls);
    }

    @Test
    @Tag("hashes")
    void theSameSeedGivesTheSameRunOnAnyJvm() throws IOException {
        for (long seed = 1; seed <= (SeedRange.FULL ? 2 : 1); seed++) {
            assertThat(SeedRange.hash(ALL.run(seed))).isEqualTo(sum.hashes().get(seed));
        }
        assertThat(sum.hashes().values()).doesNotHaveDuplicates();
        List<String> hashes = sum.hashes().entrySet().stream()
                .map(seed -> seed.getKey() + " " + seed.getValue())
                .toList();
        String written = System.getProperty("coracle.hashes.write");
        if (written != null) {
            Files.write(Path.of(written + ".simulation"), hashes);
        }
        String compared = System.getProperty("coracle.hashes.compare");
        if (compared != null) {
            assertThat(hashes)
                    .as("seeds and their hashes, and in %s.simulation", compared)
                    .isEqualTo(Files.readAllLines(Path.of(compared + ".simulation")));
        }
    }

    @Test
    void withoutFaultsNearlyAllOperationsSucceed() {
        SeedReport report = ALL.faults(Set.of()).hosts(3).run(5);
        assertThat(report.faults()).isEmpty();
        assertThat(report.done()).isGreaterThan(report.operations() * 9 / 10);
    }

    @Test
    void aSubsetOfASeedsFaultsCanBeReplayed() {
        SeedReport all = ALL.only("all", "all").run(3);
        SeedReport none = ALL.only("", "all").run(3);
        assertThat(all.faults()).isNotEmpty();
        assertThat(none.faults()).isEmpty();
        assertThat(ALL.only("", "0-9").run(3).operations()).isLessThan(none.operations() - 300);
        assertThat(SeedRange.hash(all)).isEqualTo(sum.hashes().get(3L));
        assertThatThrownBy(() -> ALL.only("all", "x")).hasMessageStartingWith("operations: ");
    }
}
