package dev.coracle.scenarios.mutants;

import dev.coracle.testsupport.mutants.Mutant;
import dev.coracle.testsupport.mutants.MutatingClassLoader;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;

/** The report of {@link HarnessBugsTest}, in {@code verification/coracle-scenarios/target/harness-bugs.md}. */
final class HarnessDocument {
    static final Path FILE =
            MutatingClassLoader.root().resolve("verification/coracle-scenarios/target/harness-bugs.md");

    private static final String HEAD = """
            # Bugs that the simulation finds

            Each of these %d bugs is a change of one place in the sources. The seed that last showed it is run first, and then
            the seeds 1, 2, 3 and so on, until one of them shows it.

            """;

    private static final String GAPS = """

            ## Not found

            No world of the first two hundred seeds showed these bugs. `-Dcoracle.harness.elusive=true` runs 2,000 seeds for each.

            | bug | about |
            | --- | --- |
            """;

    private HarnessDocument() {}

    static String of(Map<Mutant, HarnessHunt.Found> found) {
        StringBuilder text = new StringBuilder(HEAD.formatted(found.size()));
        Map<String, Integer> finders = new TreeMap<>();
        found.values().forEach(by -> finders.merge(by.invariant(), 1, Integer::sum));
        text.append("| check | finds first |\n| --- | --- |\n");
        finders.forEach((name, count) ->
                text.append("| ").append(name).append(" | ").append(count).append(" |\n"));
        text.append("\n| bug | about | found by | in the world of seed |\n| --- | --- | --- | --- |\n");
        for (Mutant mutant : HarnessBugs.ALL) {
            HarnessHunt.Found by = found.get(mutant);
            text.append("| ").append(mutant.name()).append(" | ").append(mutant.rule());
            text.append(" | ")
                    .append(by.invariant())
                    .append(" | ")
                    .append(by.seed())
                    .append(" |\n");
        }
        text.append(GAPS);
        for (Mutant mutant : HarnessBugs.ELUSIVE) {
            text.append("| ")
                    .append(mutant.name())
                    .append(" | ")
                    .append(mutant.rule())
                    .append(" |\n");
        }
        return text.toString();
    }
}
