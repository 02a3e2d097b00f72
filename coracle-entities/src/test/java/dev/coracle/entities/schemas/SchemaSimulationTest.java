package dev.coracle.entities.schemas;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.contracts.mutants.KnownFinds;
import dev.coracle.contracts.mutants.Mutant;
import dev.coracle.contracts.mutants.ProjectCopy;
import dev.coracle.entities.schemas.DataModel.Promise;
import dev.coracle.entities.simulation.EntityBugsTest;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** Runs seeds of {@link SchemaRun}, on the product and on copies with a planted bug. */
class SchemaSimulationTest {
    private static final int MAX_SEEDS = 100;
    private static final List<Mutant> BUGS = List.of(
            bug(
                    "reordered fields are read by position",
                    Promise.NO_MISREAD,
                    "conversion/ValueConversion",
                    "isPositional &= index == i;",
                    ""),
            bug(
                    "an older version ignores a newer field",
                    Promise.NO_TRUNCATION,
                    "conversion/ValueConversion",
                    "lost != null && !lost.equals(field.type().defaultValue())",
                    "false"),
            bug(
                    "a renamed table loses its rows",
                    Promise.EXACTLY_ONCE,
                    "schema/RecordedSchemas",
                    "claim(name, known.get(former))",
                    "claim(name, known.get(former) == null ? null : name)"),
            bug(
                    "a retry is compared without a conversion",
                    Promise.STORED_RESULTS,
                    "leader/CommandFingerprint",
                    "checksum(conversion.convert(command, schema, original))",
                    "checksum(command)"),
            bug(
                    "a replica with an undeclared change is ready",
                    Promise.REFUSAL,
                    "schema/SchemaGuard",
                    "versions.contains(own.id) ||",
                    "true ||"),
            bug(
                    "a host without a shape file does not yield",
                    Promise.REFUSAL,
                    "leader/SchemaRecorder",
                    "recorded.isEmpty() && searchesShapeFile(batch, hasValues, turn)",
                    "false"),
            bug(
                    "a host without replicas checks an outdated version",
                    Promise.AVAILABILITY,
                    "schema/SchemaGuard",
                    "directory.hasNoReplicas() &&",
                    "false &&"),
            bug(
                    "a migration retires no schema",
                    Promise.MIGRATION,
                    "leader/StoredValueRewriter",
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
    void eachBugCanBePlantedAndEachPromiseHasOne() {
        BUGS.forEach(
                bug -> assertThat(bug.plantIn(ProjectCopy.source(bug.file()))).isNotEmpty());
        assertThat(BUGS)
                .extracting(Mutant::rule)
                .containsAll(Stream.of(Promise.values()).map(Promise::name).toList());
    }

    @TestFactory
    @Tag("long")
    @Tag("background")
    Stream<DynamicTest> eachBugIsFoundByItsPromise() {
        KnownFinds known = new KnownFinds("entities");
        return BUGS.stream()
                .filter(bug -> KnownFinds.isHunted(bug)
                        && bug.name().matches(System.getProperty("coracle.harness.only", ".*")))
                .map(bug -> DynamicTest.dynamicTest(bug.name(), () -> hunt(bug, known)));
    }

    private static void hunt(Mutant bug, KnownFinds known) throws Exception {
        long first = known.placeOf(bug).map(Long::valueOf).orElse(0L);
        try (ProjectCopy copy = EntityBugsTest.copyWith(bug)) {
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
