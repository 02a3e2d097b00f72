package dev.coracle.scenarios.mutants;

import dev.coracle.testsupport.mutants.Mutant;
import java.util.List;

/** The bugs in the order and the term of a leader's own proposals. */
final class LeaderProposalBugs {
    private static final String ORDER = "OWN_PROPOSALS_IN_ORDER";
    private static final String APPENDER = "node/internal/propose/ProposalAppender.java";
    private static final String PROPOSER = "internal/requests/command/LeaderProposer.java";

    static final List<Mutant> ALL = List.of(
            new Mutant(
                    "a leader's own command is appended after a gap",
                    ORDER,
                    APPENDER,
                    "sequenced.position() == lastPosition + 1",
                    "sequenced.position() > lastPosition"),
            new Mutant(
                    "a leader's own command is appended in a later term",
                    ORDER,
                    APPENDER,
                    " || core.term() != sequenced.term()",
                    ""),
            new Mutant(
                    "a replaced proposer continues", ORDER, APPENDER, "sequenced.sequence().equals(sequence) && ", ""),
            new Mutant("an invalid command leaves no gap", ORDER, PROPOSER, "if (!queued) {", "if (false) {"),
            new Mutant(
                    "a leader's own command overtakes one that waits for a version",
                    "MAJORITY_SERVES",
                    PROPOSER,
                    "inGates == null && ",
                    ""));

    private LeaderProposalBugs() {}
}
