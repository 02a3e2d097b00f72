package dev.coracle.internal.state.checkpoint;

import dev.coracle.DiskStateMachine;
import dev.coracle.StateMachine;
import dev.coracle.internal.foundation.application.SmallSnapshots;
import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.MemberLogger;
import dev.coracle.internal.foundation.records.CodecSchema;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.state.machine.StateMachineSnapshotter;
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
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens, checkpoints and closes a {@link DiskStateMachine}. The state machine's state is always a snapshot plus the
 * commands applied since it was opened. Earlier contents of the working directory are discarded. Methods are called on
 * the applier thread unless stated otherwise.
 */
public final class DiskStateMachineLifecycle implements StateMachineSnapshotter {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    private final DiskStateMachine<?, ?> machine;
    private final StateMachineWorkingDirectory working;
    private final CheckpointDirectories checkpoints;
    private final MemberServices member;
    private final DiskStateMachineHandle handle;

    private volatile long fileBytes;

    /** Whether a snapshot in the format of on-heap state machines was restored or captured. */
    private boolean usesStreams;

    private boolean foundsOnHost;
    private volatile boolean foundedEmpty;

    /** Whether a new checkpoint is being taken in order to replace an oversized one and free disk space. */
    private volatile boolean shrinking;

    /**
     * Whether the newest checkpoint was taken in order to replace an oversized checkpoint. If so, no further checkpoint
     * is taken just to save disk space.
     */
    private volatile boolean shrunk;

    /**
     * The services that a disk-based state machine needs from its member.
     *
     * @param stop stops the member because of a storage failure
     * @param worker a worker thread that may block on disk I/O
     * @param snapshotRecords supplies the records that the state machine's snapshots were seen to use
     */
    public record MemberServices(
            Consumer<StorageException> stop,
            World.Worker worker,
            long electionNanos,
            PeerDiskStateMachineLookup others,
            Supplier<CodecSchema> snapshotRecords,
            MemberLogger log) {}

    public DiskStateMachineLifecycle(
            DiskStateMachine<?, ?> machine,
            Disk disk,
            Path dataDirectory,
            CheckpointDirectories checkpoints,
            MemberServices member) {
        this.machine = machine;
        this.working = new StateMachineWorkingDirectory(disk, dataDirectory, checkpoints);
        this.checkpoints = checkpoints;
        this.member = member;
        this.handle = new DiskStateMachineHandle(machine, member.log());
        checkpoints.suspects().onFailure(new CorruptFileMonitor(checkpoints, working, member)::begin);
        checkpoints.setWasteful(checkpoint -> keepsDeletedFiles(checkpoint) || isOversizedCopy(checkpoint));
    }

    /**
     * Returns whether a checkpoint is larger than the state machine's current files. That happens if the state has
     * shrunk since it was copied into the checkpoint. Thread-safe.
     */
    private boolean isOversizedCopy(Checkpoint checkpoint) {
        try {
            long copyListBytes = checkpoint.list().files().stream()
                    .filter(file -> file.name().equals(CopiedFilesManifest.NAME))
                    .mapToLong(CheckpointFileList.File::size)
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

    /**
     * Returns whether a checkpoint keeps hard links to files that the state machine has since deleted, and so wastes
     * disk space. Thread-safe.
     */
    private boolean keepsDeletedFiles(Checkpoint checkpoint) {
        try {
            Set<String> copies = CopiedFilesManifest.read(checkpoint);
            Predicate<Disk.@Nullable Attributes> inUse = working.files();
            for (CheckpointFileList.File file : checkpoint.list().files()) {
                boolean copied = file.name().equals(CopiedFilesManifest.NAME) || copies.contains(file.name());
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
        foundedEmpty = foundsOnHost && !usesStreams && hasEmptyDigest();
    }

    private boolean hasEmptyDigest() {
        try (StateMachine.PinnedState digest = machine.digest().orElse(null)) {
            return digest != null && SmallSnapshots.write(digest, 0) != null;
        } catch (Exception | Error e) {
            return false;
        }
    }

    @Override
    public boolean wasFoundedEmpty() {
        return foundedEmpty;
    }

    @Override
    public void restore(long index, boolean checkpoint, InputStream data) throws IOException {
        fileBytes = 0;
        shrunk = false;
        usesStreams = !checkpoint;
        try {
            if (checkpoint) {
                restoreFiles(index, CheckpointFileList.read(data), new PushbackInputStream(data));
            } else {
                beginEmpty();
                machine.restore(data);
            }
        } catch (StorageException e) {
            // Keep the StorageException as the cause, so that the node reports a storage failure rather than an error
            // in the application.
            throw new IOException(e);
        }
    }

    /**
     * Fills the working directory from a checkpoint, and opens the state machine.
     *
     * @param rest the part of the snapshot that follows the file list. It is normally empty. If the snapshot was stored
     *     by a Coracle version without checkpoint support, it holds the contents of the files
     */
    private void restoreFiles(long index, CheckpointFileList list, PushbackInputStream rest)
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
            // The state machine may have failed to open because a file is corrupt. Verify the checksums before
            // rethrowing, because a checksum error tells the operator more than the state machine's own error.
            checkpoint.verify();
            throw e;
        }
        fileBytes = list.totalBytes();
    }

    /** Closes the state machine, empties its working directory, and lets {@code filler} write the new contents. */
    private void prepare(DiskStateMachineHandle.DirectoryChange filler) throws StorageException {
        handle.prepare(working.path(), () -> {
            working.clear();
            filler.run();
        });
    }

    private void open() throws StorageException {
        handle.open(working.path());
    }

    @Override
    public void onFoundingOnHost() {
        foundsOnHost = true;
    }

    @Override
    public boolean awaitsMembers(CompatibilityVersion required) {
        return !required.covers(CompatibilityVersion.CHECKPOINTS)
                && !member.others().isMajorityKnown();
    }

    @Override
    public boolean mayPin(CompatibilityVersion required) {
        return required.covers(CompatibilityVersion.CHECKPOINTS)
                || !member.others().awaitsMajority();
    }

    @Override
    public StateMachine.PinnedState pin(long index, CompatibilityVersion required) {
        if (!required.covers(CompatibilityVersion.CHECKPOINTS) && mayComeFromHeap()) {
            Optional<StateMachine.PinnedState> old = forHeap();
            if (old.isPresent()) {
                usesStreams = true;
                return old.get();
            }
            // Delay the first checkpoint until a majority of the voters has reported whether their state machines are
            // on disk or on the heap. An on-heap member cannot read a checkpoint, and the checkpoint would compact the
            // log entries that such a member needs to catch up.
            if (fileBytes == 0 && !member.others().isMajorityKnown()) {
                return unavailable(
                        "too few voters have confirmed that they can read a checkpoint, and this DiskStateMachine"
                                + " does not implement snapshot. Start the other members");
            }
        }
        DiskSnapshotInProgress checkpoint =
                new DiskSnapshotInProgress(checkpoints, index, working, member.stop(), this::onPublished);
        checkpoint.take(machine);
        return checkpoint;
    }

    /** Tells a cluster that is moving from the heap from one that began on disk, but has a member that is down. */
    private boolean mayComeFromHeap() {
        return usesStreams
                || member.others().anyOnHeap().isPresent()
                || (fileBytes == 0 && !member.others().isMajorityKnown());
    }

    /**
     * Captures the data that members compare to verify that their states are equal. Normally this is the state
     * machine's digest. A snapshot is used instead while the cluster may still have members with on-heap state
     * machines, so that all members produce the same format.
     */
    @Override
    public Optional<StateMachine.PinnedState> pinDigest(CompatibilityVersion required) {
        return required.covers(CompatibilityVersion.CHECKPOINTS)
                ? digest().or(this::snapshot)
                : forHeap().or(this::digest);
    }

    /**
     * Captures the state in the snapshot format of on-heap state machines.
     *
     * <p>If this on-disk state machine does not support that format, the result is normally empty. However, if some
     * member is known to have an on-heap state machine, the result is a placeholder that throws an explanatory
     * exception when it is written.
     */
    private Optional<StateMachine.PinnedState> forHeap() {
        Optional<StateMachine.PinnedState> snapshot = snapshot();
        OptionalLong onHeap = member.others().anyOnHeap();
        if (snapshot.isPresent() || onHeap.isEmpty()) {
            return snapshot;
        }
        return Optional.of(
                unavailable(
                        MemberIds.nameOf(onHeap.getAsLong()) + " has its state machine on the heap, and this"
                                + " DiskStateMachine does not implement snapshot. Implement it, or move that member to the disk"));
    }

    private static StateMachine.PinnedState unavailable(String reason) {
        return out -> {
            throw new UnavailableException(reason);
        };
    }

    private Optional<StateMachine.PinnedState> snapshot() {
        try {
            return Optional.of(
                    handle.revocable(Objects.requireNonNull(machine.snapshot(), "snapshot() returned null")));
        } catch (DiskStateMachine.NotImplementedException e) {
            return Optional.empty();
        }
    }

    private Optional<StateMachine.PinnedState> digest() {
        return machine.digest().map(handle::revocable);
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
        handle.end();
    }

    @Override
    public CompletableFuture<?> filesReleased() {
        return handle.ended();
    }
}
