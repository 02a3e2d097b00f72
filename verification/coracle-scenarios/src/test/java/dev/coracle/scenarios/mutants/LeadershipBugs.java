package dev.coracle.scenarios.mutants;

import dev.coracle.testsupport.mutants.Mutant;
import java.util.List;

/** Planted bugs in the choice of a leader. Each names the promise that must detect it. */
final class LeadershipBugs {
    private static final String HANDOVER = "node/internal/leadership/LeaderHandover.java";
    private static final String PRIORITIES = "internal/assembly/member/PriorityHandover.java";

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
                    "internal/requests/retry/SuccessorFinder.java",
                    " || isBackingOff()",
                    ""),
            new Mutant(
                    "a voter does not report its priority",
                    "PREFERRED_LEADS",
                    "internal/assembly/member/GroupRpcHandler.java",
                    "Long.MIN_VALUE : priority",
                    "Long.MIN_VALUE : 0"),
            new Mutant(
                    "an equal priority attracts the leadership",
                    "LEADERSHIP_SETTLES",
                    PRIORITIES,
                    "> successors.priority()",
                    ">= successors.priority()"),
            new Mutant(
                    "a stopping leader hands over to the first voter that responds",
                    "PREFERRED_SUCCEEDS",
                    "internal/requests/retry/SuccessorFinder.java",
                    "next.priority > best.priority ? next : best",
                    "best"),
            new Mutant(
                    "the target of a transfer does not learn that an operator chose it",
                    "TRANSFER_HOLDS",
                    "internal/management/membership/TransferLeadershipTask.java",
                    "address == null",
                    "address != null"),
            new Mutant(
                    "a flapping member gets the leadership back as quickly as ever",
                    "FLAPPING_IS_DAMPED",
                    PRIORITIES,
                    "4 * required",
                    "required"));

    private LeadershipBugs() {}
}
