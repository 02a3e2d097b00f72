package dev.coracle.testkit.internal.base;

import java.nio.file.Path;
import java.util.HexFormat;

/** The paths of a member's files on its simulated disk. */
public final class MemberFilePaths {
    public static final Path DIRECTORY = Path.of("/data");
    public static final Path LOG = DIRECTORY.resolve("wal");
    public static final Path SNAPSHOTS = DIRECTORY.resolve("snap");
    public static final Path CHECKPOINTS = DIRECTORY.resolve("checkpoints");

    public static final Path JOURNAL = DIRECTORY.resolve("log/wal");
    public static final Path SUMMARIES = DIRECTORY.resolve("log/snap");

    private MemberFilePaths() {}

    /**
     * Returns a replica's directory on a multi-group host. {@code key} is the number under which the host stores that
     * replica's files. Snapshots and checkpoints have the same names there as in a standalone member's directory.
     */
    public static Path replica(long key) {
        return DIRECTORY.resolve("groups").resolve(HexFormat.of().toHexDigits(key));
    }

    public static Path snapshots(Path directory) {
        return directory.resolve(SNAPSHOTS.getFileName());
    }

    public static Path checkpoints(Path directory) {
        return directory.resolve(CHECKPOINTS.getFileName());
    }
}
