package dev.coracle.internal.state.checkpoint;

import dev.coracle.internal.state.machine.SnapshotHeader;
import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Reads and writes a checkpoint's list of copied files. This text file names the files that the state machine copied
 * into the checkpoint instead of hard-linking them. A restore always copies these files back, even if the state
 * machine's {@code neverChanges} method returns true for them. A bug in that method therefore cannot corrupt the
 * checkpoint.
 */
final class CopiedFilesManifest {
    static final String NAME = ".coracle-copies";

    private CopiedFilesManifest() {}

    static void write(DirectoryTree checkpoint, Collection<String> names) throws IOException {
        try (DiskFile file = checkpoint.disk().open(checkpoint.path(NAME), Disk.Mode.CREATE_NEW)) {
            file.write(ByteBuffer.wrap(String.join("\n", names).getBytes(StandardCharsets.US_ASCII)), 0);
        }
    }

    /** Returns the listed file names, or an empty set if the checkpoint has no such list. */
    static Set<String> read(Checkpoint checkpoint) throws IOException, Checkpoint.DamagedException {
        StringBuilder text = new StringBuilder();
        for (CheckpointFileList.File file : checkpoint.list().files()) {
            if (file.name().equals(NAME)) {
                SnapshotHeader.requireSectionSize(NAME, (int) Math.min(file.size(), Integer.MAX_VALUE));
                checkpoint.read(file, (piece, position) -> text.append(StandardCharsets.US_ASCII.decode(piece)));
            }
        }
        return text.toString().lines().collect(Collectors.toSet());
    }
}
