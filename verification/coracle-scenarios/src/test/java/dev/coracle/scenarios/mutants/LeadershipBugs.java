package dev.coracle.scenarios.mutants;

import dev.coracle.testsupport.mutants.Mutant;
import java.util.List;

/** Planted bugs in the choice of a leader. Each names the promise that must detect it. */
final class LeadershipBugs {
    private static final String HANDOVER = "node/internal/leadership/LeaderHandover.java";

    static final List<Mutant> ALL = List.of(
            new Mutant(
                    "priorities never expire",
                    "MAJORITY_ELECTS",
                    "node/internal/leadership/ElectionPolicy.java",
                    " || contestedTicks > priorityTicks",
                    ""),
            new Mutant(
                    "a member that is elected while it is behind stays",
                    "CAUGHT_UP_LEADS",
                    HANDOVER,
                    "? 0 : lastIndex",
                    "? 0 : 0"),
            new Mutant(
                    "a leader that falls behind later hands over",
                    "LOAD_MOVES_NO_LEADER",
                    HANDOVER,
                    "health.isBehind(inheritedIndex)",
                    "health.isBehind(core.committed())"),
            new Mutant(
                    "a handover that leaves no leader is repeated immediately",
                    "LEADERSHIP_SETTLES",
                    "internal/request/SuccessorFinder.java",
                    " || isBackingOff()",
                    ""));

    private LeadershipBugs() {}
}
