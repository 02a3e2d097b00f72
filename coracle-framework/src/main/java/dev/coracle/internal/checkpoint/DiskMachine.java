package dev.coracle.internal.checkpoint;

import dev.coracle.DiskStateMachine;
import dev.coracle.StateMachine;
import dev.coracle.internal.application.ApplicationCode;
import dev.coracle.internal.base.Logging;
import dev.coracle.internal.settings.Version;
import dev.coracle.internal.state.MachineSnapshots;
import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackInputStream;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens, checkpoints and closes a {@link DiskStateMachine}. Invariant: its state is a snapshot plus the commands since it was
 * opened; nothing that was in the working directory before counts. Called on the applier unless stated otherwise.
 */
public final class DiskMachine implements MachineSnapshots {
    /** The name of the working directory in a data directory. */
    public static final String NAME = "state";

    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);

    private final DiskStateMachine<?, ?> machine;
    private final Disk disk;
    private final FileTree working;
    private final Checkpoints checkpoints;
    private final Consumer<StorageException> stop;

    private boolean open;
    private boolean warnedOfCopies;

    /** The last pinned state that is no checkpoint. At most one is in use at a time. */
    private @Nullable RevocablePin pin;

    private volatile long fileBytes;

    /** Fills the empty working directory. */
    private interface Filler {
        void fill() throws IOException, StorageException;
    }

    /** @param stop stops the member */
    public DiskMachine(
            DiskStateMachine<?, ?> machine,
            Disk disk,
            Path dataDirectory,
            Checkpoints checkpoints,
            Consumer<StorageException> stop) {
        this.machine = machine;
        this.disk = disk;
        this.working = new FileTree(disk, dataDirectory.resolve(NAME));
        this.checkpoints = checkpoints;
        this.stop = stop;
    }

    @Override
    public void beginEmpty() throws StorageException {
        prepare(() -> {});
        open();
    }

    @Override
    public void restore(long index, boolean checkpoint, InputStream data) throws IOException {
        fileBytes = 0;
        try {
            if (checkpoint) {
                restoreFiles(index, FileList.read(data), new PushbackInputStream(data));
            } else {
                beginEmpty();
                machine.restore(data);
            }
        } catch (StorageException e) {
            // The node reports this cause as it is, and does not blame the application.
            throw new IOException(e);
        }
    }

    /** @param rest holds the files' bytes if a version without checkpoints has stored the snapshot */
    private void restoreFiles(long index, FileList list, PushbackInputStream rest)
            throws IOException, StorageException {
        int first = rest.read();
        if (first >= 0) {
            rest.unread(first);
            prepare(() -> unpack(list, rest));
            open();
            return;
        }
        Checkpoint checkpoint = checkpoints.of(index, list);
        prepare(() -> fillFrom(checkpoint));
        try {
            open();
        } catch (StorageException e) {
            // The engine may have met a damaged file, which deserves other advice.
            checkpoint.check(true);
            throw e;
        }
        fileBytes = list.totalBytes();
    }

    /** Closes the machine, and replaces the content of the working directory. */
    private void prepare(Filler filler) throws StorageException {
        try {
            close();
        } catch (Exception e) {
            throw failure("the state machine cannot be closed for a leader's snapshot", e, "Start the member again");
        }
        try {
            checkpoints.requireOpen();
            disk.createDirectories(working.root());
            working.deleteContents();
            filler.fill();
        } catch (IOException e) {
            throw failure(
                    working.root() + " cannot be prepared", e, "Check the disk and its free space, then start again");
        }
    }

    private void open() throws StorageException {
        try {
            machine.open(working.root());
        } catch (Exception e) {
            throw failure(
                    "the state machine cannot open " + working.root(),
                    e,
                    "Leave the data directory as it is, remove the cause, and start again");
        }
        open = true;
    }

    private static StorageException failure(String what, Exception cause, String advice) {
        return new StorageException(what + ": " + ApplicationCode.describe(cause) + ". " + advice, cause);
    }

    private void fillFrom(Checkpoint checkpoint) throws IOException, StorageException {
        working.createDirectories(checkpoint.list());
        for (FileList.File file : checkpoint.list().files()) {
            if (!machine.neverChanges(file.name())) {
                copy(checkpoint, file);
                continue;
            }
            try {
                disk.link(checkpoint.tree().path(file.name()), working.path(file.name()));
            } catch (IOException noLink) {
                copy(checkpoint, file);
                warnOfCopies(noLink);
            }
        }
    }

    private void copy(Checkpoint checkpoint, FileList.File file) throws IOException, StorageException {
        try (DiskFile copy = disk.open(working.path(file.name()), Disk.Mode.CREATE_NEW)) {
            FileList.File found = checkpoint.tree().read(file.name(), (piece, position) -> {
                checkpoints.requireOpen();
                copy.write(piece, position);
            });
            if (!found.equals(file)) {
                throw checkpoint.damaged(file, Checkpoint.WRONG_CHECKSUM);
            }
        }
    }

    private void warnOfCopies(IOException cause) {
        if (!warnedOfCopies) {
            warnedOfCopies = true;
            LOG.warn(
                    "files cannot be linked into {}, so starts and snapshots copy the whole state: {}. Put the whole"
                            + " data directory on one file system that has hard links",
                    working.root(),
                    cause.toString());
        }
    }

    private void unpack(FileList list, InputStream files) throws IOException {
        try (Unpacker unpacker = new Unpacker(working, list)) {
            files.transferTo(unpacker);
            unpacker.finish();
        }
    }

    @Override
    public StateMachine.PinnedState pin(long index, Version required) {
        Optional<StateMachine.PinnedState> old = required.covers(Version.CHECKPOINTS) ? Optional.empty() : snapshot();
        if (old.isPresent()) {
            return old.get();
        }
        PinnedCheckpoint checkpoint = new PinnedCheckpoint(checkpoints, index, working, stop, size -> fileBytes = size);
        checkpoint.take(machine);
        return checkpoint;
    }

    /** While some members may be on the heap, all must compare their snapshots. */
    @Override
    public Optional<StateMachine.PinnedState> pinDigest(Version required) {
        return required.covers(Version.CHECKPOINTS)
                ? digest().or(this::snapshot)
                : snapshot().or(this::digest);
    }

    private Optional<StateMachine.PinnedState> snapshot() {
        try {
            return Optional.of(revocable(Objects.requireNonNull(machine.snapshot(), "snapshot() returned null")));
        } catch (DiskStateMachine.NotImplementedException e) {
            return Optional.empty();
        }
    }

    private Optional<StateMachine.PinnedState> digest() {
        return machine.digest().map(this::revocable);
    }

    private StateMachine.PinnedState revocable(StateMachine.PinnedState state) {
        pin = new RevocablePin(state);
        return pin;
    }

    @Override
    public long fileBytes() {
        return fileBytes;
    }

    /**
     * Called on any thread. A damaged copy is replaced by the next checkpoint. A file that the machine still uses would be in
     * that one too, so the member stops.
     */
    void onDamage(Checkpoint checkpoint, FileList.File file, StorageException damage) throws IOException {
        boolean inUse = working.has(file.name(), checkpoint.tree().find(file.name()));
        try {
            checkpoints.setAside(checkpoint, file, inUse);
        } finally {
            if (inUse) {
                stop.accept(damage);
            }
        }
    }

    @Override
    public void end() {
        try {
            close();
        } catch (Throwable thrown) {
            LOG.error("closing the state machine failed: {}", ApplicationCode.describe(thrown));
        }
    }

    private void close() throws Exception {
        if (open) {
            open = false;
            try {
                if (pin != null) {
                    pin.close();
                }
            } finally {
                machine.close();
            }
        }
    }
}
