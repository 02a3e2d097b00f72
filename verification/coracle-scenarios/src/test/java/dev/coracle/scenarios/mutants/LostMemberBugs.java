package dev.coracle.scenarios.mutants;

import dev.coracle.testsupport.mutants.Mutant;
import java.util.List;

/** Planted bugs in the automatic removal of lost members. Each names the promise that must detect it. */
final class LostMemberBugs {
    private static final String REMOVER = "internal/management/membership/LostMemberRemover.java";
    private static final String GUARD = "internal/hosts/root/AutomaticRemovalGuard.java";

    static final List<Mutant> ALL = List.of(
            new Mutant(
                    "a member that only followers reach is removed",
                    "REACHABLE_STAYS",
                    "internal/management/membership/ReachabilityProbe.java",
                    "ask(id, unreached, survey)",
                    "ask(id, List.of(), survey)"),
            new Mutant(
                    "a lost member is removed after half the wait",
                    "FULL_WAIT",
                    REMOVER,
                    "waitedNanos += pollNanos",
                    "waitedNanos += 2 * pollNanos"),
            new Mutant(
                    "the wait for a lost member continues after missed polls",
                    "FULL_WAIT",
                    REMOVER,
                    "if (missedPolls",
                    "if (false"),
            new Mutant(
                    "a host is removed while moves are paused",
                    "PAUSE_SUSPENDS",
                    REMOVER,
                    "|| local.rules().suspendsAutomaticRemoval()",
                    ""),
            new Mutant(
                    "a drained member counts toward the minimum",
                    "MINIMUM_REMAINS",
                    REMOVER,
                    "each.getValue().awaitsPromotion()",
                    "true"),
            new Mutant(
                    "a replacement does not count toward the minimum",
                    "LOST_IS_REMOVED",
                    REMOVER,
                    "each.getValue().awaitsPromotion()",
                    "false"),
            new Mutant(
                    "a host is removed although a group needs it",
                    "LIVE_MAJORITIES",
                    GUARD,
                    "!quorum.hasLiveMajority()",
                    "false"),
            new Mutant(
                    "the next removal does not wait for new replicas",
                    "REBUILD_FIRST",
                    GUARD,
                    "isRebuilding(group, quorum.voters(), liveHosts)",
                    "false"));

    private LostMemberBugs() {}
}
