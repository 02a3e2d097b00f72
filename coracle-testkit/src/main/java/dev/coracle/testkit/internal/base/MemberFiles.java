package dev.coracle.testkit.internal.base;

import java.nio.file.Path;

/** The paths of a member's files on its simulated disk. */
public final class MemberFiles {
    public static final Path DIRECTORY = Path.of("/data");
    public static final Path LOG = DIRECTORY.resolve("wal");
    public static final Path SNAPSHOTS = DIRECTORY.resolve("snap");
    public static final Path CHECKPOINTS = DIRECTORY.resolve("checkpoints");

    private MemberFiles() {}
}
