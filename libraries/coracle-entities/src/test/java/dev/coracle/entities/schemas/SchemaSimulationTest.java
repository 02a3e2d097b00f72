package dev.coracle.entities.schemas;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.entities.EntityAdmin;
import dev.coracle.entities.schemas.DataModel.Promise;
import dev.coracle.entities.simulation.EntityBugsTest;
import dev.coracle.testsupport.mutants.Mutant;
import dev.coracle.testsupport.mutants.MutantDetectionHints;
import dev.coracle.testsupport.mutants.MutatingClassLoader;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/**
 * Runs seeds of {@link SchemaRun}, on the product and on copies with a planted bug.
 *
 * <p>The simulation generates and compiles six versions of an application, each with random changes to its records,
 * enum and tables ({@code RandomVersion}). Twenty consecutive seeds share their versions. The operator
 * ({@code SchemaRun}) upgrades, rolls back, migrates, deletes declarations, restores backups, and tries releases that
 * lack a declaration. Meanwhile, hosts crash, move replicas and lose their disks, and clients of all deployed versions
 * call and retry. A third of the seeds begin with hosts and clients that imitate release 9e2ff4b3.
 */
class SchemaSimulationTest {
    private static final int MAX_SEEDS = 100;
    private static final List<Mutant> BUGS = List.of(
            bug(
                    "values are read by position",
                    Promise.NO_MISREAD,
                    "conversion/SchemaToSchemaValueConverter",
                    "return isPositional && !changesMapClass ? value :",
                    "return true ? value :"),
            bug(
                    "an older version ignores a newer field",
                    Promise.NO_TRUNCATION,
                    "schema/ShardSchemas",
                    "codec.schema), mode)",
                    "codec.schema), Mode.LENIENT)"),
            bug(
                    "a retry from another version runs again",
                    Promise.EXACTLY_ONCE,
                    "leader/EntityCallRunner",
                    "requestKey != null && kept != null",
                    "requestKey != null && kept != null && kept.commandSchema() == new dev.coracle.entities.internal.format.SchemaTaggedValue(call.command()).schemaId()"),
            bug(
                    "a retry from another version is refused",
                    Promise.STORED_RESULTS,
                    "leader/CommandFingerprint",
                    "original == null ||",
                    "true ||"),
            bug(
                    "a replica with an undeclared change is ready",
                    Promise.REFUSAL,
                    "schema/SchemaDeploymentValidator",
                    "versions.contains(own.id) ||",
                    "true ||"),
            bug(
                    "a rollback counts as an undeclared change",
                    Promise.AVAILABILITY,
                    "schema/SchemaDeploymentValidator",
                    "isRollback ? check.undeclaredEventChanges() : check.undeclaredChanges()",
                    "check.undeclaredChanges()"),
            bug(
                    "a migration retires no schema",
                    Promise.MIGRATION,
                    "leader/SchemaMigrationStep",
                    "isInUse(entry) ? entry : entry.retired()",
                    "entry"));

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
                .limit(Long.getLong("coracle.seeds", selected == null ? 3 : 1))
                .mapToObj(seed -> DynamicTest.dynamicTest("seed " + seed, () -> {
                    System.out.println("SchemaSimulationTest: seed " + seed);
                    assertThat(SchemaRun.failureOf(seed)).as("seed %d", seed).isEmpty();
                }));
    }

    @Test
    @Tag("long")
    @Tag("background")
    void aHostWithoutReplicasStartsAfterDeclarationsWereDeleted() {
        List<RandomVersion> versions = RandomVersion.generate(0);
        int last = versions.size() - 1;
        SchemaCluster cluster = new SchemaCluster(1, 4, 1, new DataModel(versions, new Random(1)));
        try {
            // Each step has a version, and the oldest version that its declarations cover.
            for (int[] step : new int[][] {{0, 0}, {last, 0}, {last, last}}) {
                for (SchemaCluster.Machine machine : cluster.machines) {
                    machine.stop();
                    machine.release = new Release(versions, step[0], step[1], null);
                    machine.isLegacy = step[0] == 0;
                    machine.start();
                }
                cluster.machines.forEach(SchemaCluster.Machine::awaitReady);
                cluster.awaitPlacement();
                if (step[0] > step[1]) {
                    EntityAdmin admin = cluster.operate(() -> EntityAdmin.of(cluster.client, Release.TYPE));
                    assertThat(admin.migrate(progress -> {}).join().declarationsCanBeDeleted())
                            .isTrue();
                }
            }
        } finally {
            cluster.close();
        }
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
        return BUGS.stream()
                .filter(bug -> bug.name().matches(System.getProperty("coracle.harness.only", ".*")))
                .map(bug -> DynamicTest.dynamicTest(bug.name(), () -> hunt(bug, known)));
    }

    private static void hunt(Mutant bug, MutantDetectionHints known) throws Exception {
        long first = known.placeOf(bug).map(Long::valueOf).orElse(0L);
        try (MutatingClassLoader copy = EntityBugsTest.copyWith(bug)) {
            for (long seed = first; seed < first + MAX_SEEDS; seed++) {
                System.out.println("SchemaSimulationTest: seed " + seed + " for: " + bug.name());
                if (String.valueOf(copy.call("entities.schemas.SchemaRun", "failureOf", seed))
                        .startsWith(bug.rule() + ": ")) {
                    assertThat(copy.hasLoadedChanged(bug.className())).isTrue();
                    known.found(bug, Long.toString(seed));
                    return;
                }
            }
        }
        throw new AssertionError("no seed shows that " + bug.name());
    }
}
