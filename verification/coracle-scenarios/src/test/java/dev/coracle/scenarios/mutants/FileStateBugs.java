package dev.coracle.scenarios.mutants;

import dev.coracle.testsupport.mutants.Mutant;
import java.util.List;
import java.util.stream.Stream;

/** The bugs that make a member replay commands into another state than the initial one. */
final class FileStateBugs {
    private static final String RULE = "STATE_MACHINE_SAFETY";

    /** The trial snapshot of a member that begins with a used state differs from the initial one. */
    private static final String USED_STATE = "SNAPSHOTS_ALIKE";

    private static final List<Mutant> IN_FILES = List.of(
            new Mutant(
                    "a member takes no initial snapshot",
                    USED_STATE,
                    "internal/assembly/member/RaftNodeRunner.java",
                    "return !settings.isHost() &&",
                    "return settings.isOnDisk() &&"),
            new Mutant(
                    "an interrupted first start is taken for a directory of an earlier release",
                    USED_STATE,
                    "internal/assembly/member/RaftNodeRunner.java",
                    "marker.create();",
                    ""),
            new Mutant(
                    "a joiner is sent the log although the leader has a snapshot",
                    USED_STATE,
                    "node/internal/snapshot/LogCompactor.java",
                    "dropsFirst ? 2 : 1",
                    "1"));

    /** The bugs that need a state on disk, which has no copy of its initial state to fall back on. */
    static final List<Mutant> ON_DISK = List.of(
            new Mutant(
                    "a state on disk takes no initial checkpoint",
                    RULE,
                    "internal/assembly/member/RaftNodeRunner.java",
                    "!(settings.isOnDisk() && settings.deciding() != null)",
                    "!settings.isOnDisk()"),
            new Mutant(
                    "the first command does not wait for the initial snapshot",
                    RULE,
                    "node/internal/snapshot/FirstSnapshotBarrier.java",
                    "return i;",
                    "holding = false;"));

    static final List<Mutant> ALL =
            Stream.concat(IN_FILES.stream(), ON_DISK.stream()).toList();

    private FileStateBugs() {}
}
