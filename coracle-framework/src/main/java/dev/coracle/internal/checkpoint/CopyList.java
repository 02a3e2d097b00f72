package dev.coracle.internal.checkpoint;

import dev.coracle.internal.state.SnapshotHead;
import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A file in a checkpoint that names, one on each line, the files that the machine did not share with it. A start copies these
 * whatever {@code neverChanges} says, so a wrong answer of that method alone destroys nothing. The machine never sees the list.
 */
final class CopyList {
    static final String NAME = ".coracle-copies";

    private CopyList() {}

    static void write(FileTree checkpoint, Collection<String> names) throws IOException {
        try (DiskFile file = checkpoint.disk().open(checkpoint.path(NAME), Disk.Mode.CREATE_NEW)) {
            file.write(ByteBuffer.wrap(String.join("\n", names).getBytes(StandardCharsets.US_ASCII)), 0);
        }
    }

    /** The names; none if the checkpoint has no such list. */
    static Set<String> read(Checkpoint checkpoint) throws IOException, Checkpoint.DamagedException {
        StringBuilder text = new StringBuilder();
        for (FileList.File file : checkpoint.list().files()) {
            if (file.name().equals(NAME)) {
                SnapshotHead.requireSectionSize(NAME, (int) Math.min(file.size(), Integer.MAX_VALUE));
                checkpoint.read(file, (piece, position) -> text.append(StandardCharsets.US_ASCII.decode(piece)));
            }
        }
        return text.toString().lines().collect(Collectors.toSet());
    }
}
