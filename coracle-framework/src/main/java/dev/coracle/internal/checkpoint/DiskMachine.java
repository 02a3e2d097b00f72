package dev.coracle.internal.checkpoint;

import dev.coracle.DiskStateMachine;
import dev.coracle.StateMachine;
import dev.coracle.World;
import dev.coracle.internal.application.ApplicationCode;
import dev.coracle.internal.base.Ids;
import dev.coracle.internal.base.Logging;
import dev.coracle.internal.base.MemberLog;
import dev.coracle.internal.settings.Version;
import dev.coracle.internal.state.MachineSnapshots;
import dev.coracle.node.Disk;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackInputStream;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens, checkpoints and closes a {@link DiskStateMachine}. Invariant: its state is a snapshot plus the commands since it was
 * opened; nothing that was in the working directory before counts. Called on the applier unless stated otherwise.
 */
public final class DiskMachine implements MachineSnapshots {
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);

    private final DiskStateMachine<?, ?> machine;
    private final WorkingDirectory working;
    private final Checkpoints checkpoints;
    private final Surroundings member;
    private final CompletableFuture<Boolean> ended = new CompletableFuture<>();

    private boolean open;

    /** The last pinned state that is no checkpoint. At most one is in use at a time. */
    private @Nullable RevocablePin pin;

    private volatile long fileBytes;

    /** Whether an oversized checkpoint is being replaced, and whether the newest one is such a replacement. Once is enough. */
    private volatile boolean shrinking;

    private volatile boolean shrunk;

    /** Fills the empty working directory. */
    private interface Filler {
        void fill() throws IOException, StorageException;
    }

    /**
     * What the machine needs of its member.
     *
     * @param stop stops the member
     * @param worker may wait for the disk
     */
    public record Surroundings(
            Consumer<StorageException> stop,
            World.Worker worker,
            long electionNanos,
            OtherMembers others,
            MemberLog log) {}

    public DiskMachine(
            DiskStateMachine<?, ?> machine,
            Disk disk,
            Path dataDirectory,
            Checkpoints checkpoints,
            Surroundings member) {
        this.machine = machine;
        this.working = new WorkingDirectory(disk, dataDirectory, checkpoints);
        this.checkpoints = checkpoints;
        this.member = member;
        checkpoints.suspects().onFailure(new DamageWatch(checkpoints, working, member)::begin);
        checkpoints.setWasteful(checkpoint -> keepsDeletedFiles(checkpoint) || isOversizedCopy(checkpoint));
    }

    /** Tells whether a checkpoint is larger than the machine's files, as a copy of a state that has shrunk is. Thread-safe. */
    private boolean isOversizedCopy(Checkpoint checkpoint) {
        try {
            long copyListBytes = checkpoint.list().files().stream()
                    .filter(file -> file.name().equals(CopyList.NAME))
                    .mapToLong(FileList.File::size)
                    .sum();
            boolean oversized = !shrunk && checkpoint.list().totalBytes() - copyListBytes > working.sizeBytes();
            shrinking |= oversized;
            return oversized;
        } catch (IOException e) {
            LOG.debug("the size of {} is not known", working.path(), e);
            return false;
        }
    }

    private void onPublished(long sizeBytes) {
        fileBytes = sizeBytes;
        shrunk = shrinking;
        shrinking = false;
    }

    /** Tells whether a checkpoint has files that the machine once shared and has deleted since. Thread-safe. */
    private boolean keepsDeletedFiles(Checkpoint checkpoint) {
        try {
            Set<String> copies = CopyList.read(checkpoint);
            Predicate<Disk.@Nullable Attributes> inUse = working.files();
            for (FileList.File file : checkpoint.list().files()) {
                boolean copied = file.name().equals(CopyList.NAME) || copies.contains(file.name());
                if (!copied && !inUse.test(checkpoint.tree().find(file.name()))) {
                    return true;
                }
            }
        } catch (IOException | StorageException e) {
            LOG.debug(
                    "the files of {} cannot be compared with those in use",
                    checkpoint.tree().root(),
                    e);
        }
        return false;
    }

    @Override
    public void beginEmpty() throws StorageException {
        prepare(() -> {});
        open();
    }

    @Override
    public void restore(long index, boolean checkpoint, InputStream data) throws IOException {
        fileBytes = 0;
        shrunk = false;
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
            prepare(() -> working.fill(list, rest));
            open();
            return;
        }
        Checkpoint checkpoint = checkpoints.of(index, list);
        prepare(() -> working.fill(checkpoint, machine::neverChanges));
        try {
            open();
        } catch (StorageException e) {
            // The engine may have met a damaged file, which deserves other advice.
            checkpoint.verify();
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
            working.clear();
            filler.fill();
        } catch (IOException e) {
            throw failure(
                    working.path() + " cannot be prepared", e, "Check the disk and its free space, then start again");
        }
    }

    private void open() throws StorageException {
        try {
            machine.open(working.path());
        } catch (Exception e) {
            throw new StorageException(
                    "the state machine cannot open " + working.path() + ": " + ApplicationCode.describe(e), e);
        }
        open = true;
    }

    private static StorageException failure(String what, Exception cause, String advice) {
        return new StorageException(what + ": " + ApplicationCode.describe(cause) + ". " + advice, cause);
    }

    @Override
    public boolean mayPin(Version required) {
        return required.covers(Version.CHECKPOINTS) || !member.others().awaitsMajority();
    }

    @Override
    public StateMachine.PinnedState pin(long index, Version required) {
        if (!required.covers(Version.CHECKPOINTS)) {
            Optional<StateMachine.PinnedState> old = forHeap();
            if (old.isPresent()) {
                return old.get();
            }
            // The first checkpoint ends the log from which a majority on the heap could catch up.
            if (fileBytes == 0 && !member.others().isMajorityKnown()) {
                return unavailable("too few voters have answered to know that they can read a checkpoint, and this"
                        + " DiskStateMachine does not implement snapshot. Start the other members");
            }
        }
        PinnedCheckpoint checkpoint =
                new PinnedCheckpoint(checkpoints, index, working, member.stop(), this::onPublished);
        checkpoint.take(machine);
        return checkpoint;
    }

    /** While some members may be on the heap, all must compare their snapshots. */
    @Override
    public Optional<StateMachine.PinnedState> pinDigest(Version required) {
        return required.covers(Version.CHECKPOINTS)
                ? digest().or(this::snapshot)
                : forHeap().or(this::digest);
    }

    /** The state as a machine on the heap has it. If the machine lacks that and a member needs it, writing it fails. */
    private Optional<StateMachine.PinnedState> forHeap() {
        Optional<StateMachine.PinnedState> snapshot = snapshot();
        OptionalLong onHeap = member.others().anyOnHeap();
        if (snapshot.isPresent() || onHeap.isEmpty()) {
            return snapshot;
        }
        return Optional.of(unavailable(Ids.nameOf(onHeap.getAsLong()) + " has its state machine on the heap, and this"
                + " DiskStateMachine does not implement snapshot. Implement it, or move that member to the disk"));
    }

    private static StateMachine.PinnedState unavailable(String reason) {
        return out -> {
            throw new UnavailableException(reason);
        };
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

    @Override
    public @Nullable String fault() {
        return checkpoints.suspects().lastingFault();
    }

    @Override
    public void end() {
        try {
            close();
        } catch (Throwable thrown) {
            member.log().error("closing the state machine failed: {}", ApplicationCode.describe(thrown));
        } finally {
            ended.complete(true);
        }
    }

    @Override
    public CompletableFuture<?> filesReleased() {
        return ended;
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
