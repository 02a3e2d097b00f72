package dev.coracle.scenarios.mutants;

import dev.coracle.testsupport.mutants.Mutant;
import java.util.List;

/** The bugs that make a member replay commands into another state than the initial one. */
final class FileStateBugs {
    private static final String RULE = "STATE_MACHINE_SAFETY";

    static final List<Mutant> ALL = List.of(
            new Mutant(
                    "a member takes no initial snapshot",
                    RULE,
                    "internal/member/RaftNodeRunner.java",
                    "return !settings.isHost() &&",
                    "return settings.isOnDisk() &&"),
            new Mutant(
                    "a state on disk takes no initial checkpoint",
                    RULE,
                    "internal/member/RaftNodeRunner.java",
                    "!(settings.isOnDisk() && settings.deciding() != null)",
                    "!settings.isOnDisk()"),
            new Mutant(
                    "the first command does not wait for the initial snapshot",
                    RULE,
                    "node/internal/snapshot/FirstSnapshotBarrier.java",
                    "return i;",
                    "holding = false;"),
            new Mutant(
                    "an interrupted first start is taken for a directory of an earlier release",
                    RULE,
                    "internal/member/RaftNodeRunner.java",
                    "marker.create();",
                    ""),
            new Mutant(
                    "a joiner is sent the log although the leader has a snapshot",
                    RULE,
                    "node/internal/snapshot/LogCompactor.java",
                    "low = Math.max(low, 2);",
                    ""));

    private FileStateBugs() {}
}
