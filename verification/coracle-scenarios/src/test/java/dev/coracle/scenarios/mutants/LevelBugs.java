package dev.coracle.scenarios.mutants;

import dev.coracle.testsupport.mutants.Mutant;
import java.util.List;

/** The bugs in the raise to level 11, and in that level's deletions. */
final class LevelBugs {
    private static final String RAISER = "internal/requests/version/ClusterMinimumVersionRaiser.java";

    static final List<Mutant> RAISE = List.of(
            new Mutant(
                    "a leader waits only for its own rollback window",
                    "VERSIONS_SUFFICE",
                    RAISER,
                    "answer.rollbackMillis() == 0",
                    "true"),
            new Mutant(
                    "a rollback keeps the time of the rollback window",
                    "VERSIONS_SUFFICE",
                    "internal/state/directory/DataDirectory.java",
                    "Long.toHexString(ids.get(ids.size() - 2))",
                    "\"[0-9a-f]+\""),
            new Mutant(
                    "a restart resets the rollback window",
                    "VERSIONS_SUFFICE",
                    "internal/requests/version/RollbackWindow.java",
                    "earlierMillis = directory.runMillis();",
                    ""),
            new Mutant(
                    "a founder ignores the levels of the others",
                    "VERSIONS_SUFFICE",
                    "internal/assembly/process/MemberStarter.java",
                    "check.lowestLevel()",
                    "level"));

    static final List<Mutant> DELETION = List.of(new Mutant(
            "a deletion in doubt returns the pending messages",
            "MESSAGES_APPLY_ONCE",
            "internal/requests/effects/MessageRecipientIdRecorder.java",
            "catalogue.isInDoubt(binding.group())",
            "false"));

    static final List<Mutant> LATE_DELETION = List.of(new Mutant(
            "a group reopens without cancelling its deletion",
            "MESSAGES_APPLY_ONCE",
            "internal/requests/effects/GroupDeletionFence.java",
            "clusterId && proposals.isAtLevel11()",
            "clusterId && false"));

    static final List<Mutant> LOST_RECEIPT = List.of(new Mutant(
            "a group takes a return before it has logged the receipt",
            "MESSAGES_APPLY_ONCE",
            "internal/requests/effects/MessageAckFetcher.java",
            "!state.hasPending(address)",
            "true"));

    private LevelBugs() {}
}
