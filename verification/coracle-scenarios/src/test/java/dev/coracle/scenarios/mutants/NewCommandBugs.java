package dev.coracle.scenarios.mutants;

import dev.coracle.testsupport.mutants.Mutant;
import java.util.List;

/** The bugs in the leader's refusal of commands that a member cannot decode. */
final class NewCommandBugs {
    private static final String GATE = "internal/requests/retry/CommandSchemaGate.java";

    static final List<Mutant> ALL = List.of(
            new Mutant(
                    "a leader accepts commands that a member cannot decode",
                    "VERSIONS_SUFFICE",
                    GATE,
                    "return differing.isEmpty();",
                    "return true;"),
            new Mutant(
                    "a new enum constant counts as decodable",
                    "VERSIONS_SUFFICE",
                    "internal/foundation/records/ForeignDecoder.java",
                    "schema.types()), true)",
                    "schema.types()), false)"),
            new Mutant(
                    "an upgraded member still blocks new commands",
                    "MAJORITY_SERVES",
                    GATE,
                    "differing.remove(member);",
                    ""));

    private NewCommandBugs() {}
}
