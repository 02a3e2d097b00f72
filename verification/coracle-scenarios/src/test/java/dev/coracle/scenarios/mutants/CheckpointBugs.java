package dev.coracle.scenarios.mutants;

import dev.coracle.testkit.Invariant;
import dev.coracle.testsupport.mutants.Mutant;
import java.util.List;

/** The bugs that are planted in the code for checkpoints. Each bug's rule names the invariant that must find it. */
final class CheckpointBugs {
    static final List<Mutant> ALL = List.of(
            bug(
                    "a checkpoint's new file is not synced",
                    Invariant.SOUND_DISK_ACCEPTED,
                    "DiskSnapshotInProgress.java",
                    "next.tree().sync(name);",
                    "next.tree().find(name);"),
            bug(
                    "a received file is not synced",
                    Invariant.SOUND_DISK_ACCEPTED,
                    "ReceivedCheckpointWriter.java",
                    "receiving.sync().finish();",
                    ""),
            bug(
                    "the parent is not synced when a checkpoint gets its name",
                    Invariant.SOUND_DISK_ACCEPTED,
                    "CheckpointDirectories.java",
                    "disk.syncDirectory(parent.root());",
                    ""),
            bug(
                    "a checksum is reused by name",
                    Invariant.SOUND_DISK_ACCEPTED,
                    "DiskSnapshotInProgress.java",
                    "boolean shared = next.tree().has(file.name(), found);",
                    "boolean shared = file.name().contains(\"/\") && next.files().containsKey(file.name());"),
            bug(
                    "a file that changes is linked into the working directory",
                    Invariant.SOUND_DISK_ACCEPTED,
                    "StateMachineWorkingDirectory.java",
                    "copies.contains(file.name()) || ",
                    ""),
            bug(
                    "a file that changes stays linked in a checkpoint",
                    Invariant.SOUND_DISK_ACCEPTED,
                    "DiskSnapshotInProgress.java",
                    "tree.replace(name, tree, false);",
                    ""),
            bug(
                    "a machine is closed while a state is pinned",
                    Invariant.OPEN_BEFORE_USE,
                    "DiskStateMachineHandle.java",
                    "pin.close();",
                    ""),
            bug(
                    "a checkpoint that was sent is never deleted",
                    Invariant.ONE_CHECKPOINT_KEPT,
                    "CheckpointSnapshotStore.java",
                    "releaser.execute(hold::close);",
                    "if (!whole) { releaser.execute(hold::close); }"),
            bug(
                    "a checkpoint that the node has ignored is not deleted",
                    Invariant.ROOM_SUFFICES,
                    "CheckpointSnapshotStore.java",
                    "snapshots.delete(group, id);",
                    ""));

    private CheckpointBugs() {}

    private static Mutant bug(String name, Invariant broken, String file, String oldText, String newText) {
        return new Mutant(name, broken.name(), "internal/state/checkpoint/" + file, oldText, newText);
    }
}
