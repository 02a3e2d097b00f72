package dev.coracle.lab.mutants;

import dev.coracle.testsupport.mutants.Mutant;
import java.nio.file.Path;
import java.util.Map;

/** The report of {@link PlantedBugsTest}, in {@code verification/coracle-lab/target/planted-bugs.md}. */
final class Document {
    static final Path FILE = CoreCopy.root().resolve("verification/coracle-lab/target/planted-bugs.md");

    private static final String HEAD = """
            # Planted bugs

            Each of these %d bugs is a change of one place in the sources. Unless it is still found where it was last found, the
            finders look for it in this order until one of them finds it.

            """;

    private Document() {}

    static String of(Map<Mutant, Map<String, String>> found) {
        StringBuilder text = new StringBuilder(HEAD.formatted(found.size()));
        summary(text, found);
        for (Mutants.Group group : Mutants.GROUPS) {
            text.append("\n## ").append(group.title()).append("\n\n");
            table(text, group, found);
        }
        if (!Mutants.SURVIVORS.isEmpty()) {
            survivors(text);
        }
        return text.toString();
    }

    private static void summary(StringBuilder text, Map<Mutant, Map<String, String>> found) {
        text.append(
                "| finder, in the order in which they are sent | what it is | finds first |\n| --- | --- | --- |\n");
        for (Finders.Kind kind : Finders.KINDS) {
            String name = kind.finder().name();
            long first =
                    found.values().stream().filter(by -> by.containsKey(name)).count();
            text.append("| ").append(name).append(" | ").append(kind.description());
            text.append(" | ").append(first).append(" |\n");
        }
    }

    private static void table(StringBuilder text, Mutants.Group group, Map<Mutant, Map<String, String>> found) {
        text.append("| bug | rule | found by | at |\n| --- | --- | --- | --- |\n");
        for (Mutant mutant : group.mutants()) {
            Map.Entry<String, String> by =
                    found.get(mutant).entrySet().iterator().next();
            text.append("| ").append(mutant.name()).append(" | ").append(mutant.rule());
            text.append(" | ")
                    .append(by.getKey())
                    .append(" | ")
                    .append(by.getValue())
                    .append(" |\n");
        }
    }

    private static void survivors(StringBuilder text) {
        text.append("\n## Bugs that are not planted\n\nNobody finds them, for a reason:\n\n| bug | rule | reason |\n");
        text.append("| --- | --- | --- |\n");
        for (Mutants.Survivor survivor : Mutants.SURVIVORS) {
            Mutant mutant = survivor.mutant();
            text.append("| ").append(mutant.name()).append(" | ").append(mutant.rule());
            text.append(" | ").append(survivor.reason()).append(" |\n");
        }
    }
}
