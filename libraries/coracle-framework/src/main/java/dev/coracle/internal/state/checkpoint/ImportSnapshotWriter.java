package dev.coracle.internal.state.checkpoint;

import dev.coracle.DiskStateMachine;
import dev.coracle.InPlaceStateMachine;
import dev.coracle.StateMachine;
import dev.coracle.StateMachine.PinnedState;
import dev.coracle.internal.state.machine.NonClosingStream;
import dev.coracle.internal.state.machine.SnapshotHeader;
import dev.coracle.node.Disk;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.SnapshotMetadata;
import dev.coracle.wal.FileSnapshotStore;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.Collections;
import java.util.HexFormat;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** Loads existing data into a state machine, and writes a snapshot of it into a scratch directory. Used once. */
public final class ImportSnapshotWriter {
    private static final String IGNORED = "the state machine has found no data in it, and is in its initial state";

    private final SnapshotMetadata metadata;
    private final SnapshotHeader header;
    private final Disk disk;
    private final CheckpointDirectories checkpoints;
    private final StateMachineWorkingDirectory working;

    public ImportSnapshotWriter(Disk disk, Path scratch, SnapshotMetadata metadata, SnapshotHeader header)
            throws StorageException {
        this.metadata = metadata;
        this.header = header;
        this.disk = disk;
        checkpoints = new CheckpointDirectories(
                disk, FileSnapshotStore.open(disk, scratch.resolve("snap"), CheckpointDirectories.GROUP));
        working = new StateMachineWorkingDirectory(disk, scratch, checkpoints);
    }

    /** Writes the snapshot of a state machine that reads the source with {@code restore}. */
    public void fromStream(StateMachine<?, ?> machine, Path source) throws Exception {
        require(Files.isRegularFile(source), "only a DiskStateMachine can import a directory. Pass a snapshot file");
        String initial = hash(machine.snapshot());
        try (InputStream file = Files.newInputStream(source)) {
            InputStream in = new BufferedInputStream(file) {
                @Override
                public void close() {}
            };
            machine.restore(in);
            require(in.read() < 0, "the state machine's restore has not read it to the end");
        }
        require(!hash(machine.snapshot()).equals(initial), IGNORED);
        write(machine.snapshot());
    }

    /** Writes the snapshot of a state machine that opens a copy of the source, and tests that it restores the state. */
    // The resources only close the state machine.
    @SuppressWarnings("try")
    public void fromFiles(DiskStateMachine<?, ?> machine, Path source) throws Exception {
        working.clear();
        Optional<String> initial;
        try (AutoCloseable open = open(machine)) {
            initial = digest(machine);
        }
        Set<String> initialFiles = files();

        working.clear();
        machine.copyForImport(source, working.path());
        Set<String> copiedFiles = files();
        Optional<String> imported;
        try (AutoCloseable open = open(machine)) {
            imported = digest(machine);
            require(imported.isEmpty() || !imported.equals(initial), IGNORED);
            write(machine instanceof InPlaceStateMachine ? machine.snapshot() : checkpoint(machine));
        }
        Set<String> lostFiles = files();
        lostFiles.retainAll(copiedFiles);

        require(
                restore(machine).equals(imported),
                "the state machine has another digest after restoring it. Test its snapshots with assertSnapshots");
        lostFiles.removeAll(files());
        // An engine with checkpoints replaces its files, so their names prove nothing.
        require(
                lostFiles.isEmpty() || !(machine instanceof InPlaceStateMachine),
                "the state machine's snapshot omits " + lostFiles + ". If they hold no data, move them away");
        require(
                imported.isPresent()
                        || !Collections.disjoint(copiedFiles, initialFiles.isEmpty() ? files() : initialFiles),
                "none of its files has a name that the state machine uses. Rename them, or implement digest");
    }

    private PinnedState checkpoint(DiskStateMachine<?, ?> machine) {
        // The failures that would stop a member also fail the snapshot.
        var checkpoint = new DiskSnapshotInProgress(checkpoints, metadata.index(), working, stop -> {}, bytes -> {});
        checkpoint.take(machine);
        return checkpoint;
    }

    /** Restores the written snapshot as a member would, and returns the digest of the result. */
    @SuppressWarnings("try")
    private Optional<String> restore(DiskStateMachine<?, ?> machine) throws Exception {
        working.clear();
        if (header.checkpoint()) {
            working.fill(Objects.requireNonNull(checkpoints.newest()), machine::neverChanges);
        }
        try (AutoCloseable open = open(machine)) {
            if (!header.checkpoint()) {
                try (SnapshotStore.Source snapshot = openSnapshot()) {
                    InputStream data = snapshot.data();
                    SnapshotHeader.read(data);
                    machine.restore(data);
                }
            }
            return digest(machine);
        }
    }

    /** Opens the written snapshot as one stream, which includes the files of a checkpoint. */
    public SnapshotStore.Source openSnapshot() throws StorageException {
        return CheckpointSnapshotStore.forStreams(checkpoints).open(CheckpointDirectories.GROUP, metadata.id());
    }

    private AutoCloseable open(DiskStateMachine<?, ?> machine) throws Exception {
        machine.open(working.path());
        return machine::close;
    }

    private Set<String> files() throws IOException {
        return new TreeSet<>(new DirectoryTree(disk, working.path()).files().keySet());
    }

    private void write(PinnedState state) throws IOException, StorageException {
        try (state;
                SnapshotStore.Sink sink = checkpoints.snapshots().create(CheckpointDirectories.GROUP, metadata)) {
            header.write(sink.data());
            state.writeTo(new NonClosingStream(sink.data()));
            sink.commit();
        }
    }

    private static Optional<String> digest(DiskStateMachine<?, ?> machine) throws Exception {
        Optional<PinnedState> digest = machine.digest();
        return digest.isEmpty() ? Optional.empty() : Optional.of(hash(digest.get()));
    }

    private static String hash(PinnedState state) throws Exception {
        try (state) {
            MessageDigest hash = MessageDigest.getInstance("SHA-256");
            state.writeTo(new NonClosingStream(new DigestOutputStream(OutputStream.nullOutputStream(), hash)));
            return HexFormat.of().formatHex(hash.digest());
        }
    }

    private static void require(boolean condition, String problem) throws IOException {
        if (!condition) {
            throw new IOException(problem);
        }
    }
}
