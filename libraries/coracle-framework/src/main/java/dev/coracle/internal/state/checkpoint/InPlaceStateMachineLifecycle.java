package dev.coracle.internal.state.checkpoint;

import dev.coracle.InPlaceStateMachine;
import dev.coracle.StateMachine;
import dev.coracle.internal.foundation.base.GroupMemberIdentity;
import dev.coracle.internal.foundation.base.MemberLogger;
import dev.coracle.internal.foundation.records.ClassSchemas;
import dev.coracle.internal.foundation.records.CodecSchema;
import dev.coracle.internal.foundation.records.RecordCodecScope;
import dev.coracle.internal.foundation.records.WriterSchema;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.state.checkpoint.CleanStopMarker.FileStamp;
import dev.coracle.internal.state.checkpoint.CleanStopMarker.Head;
import dev.coracle.internal.state.checkpoint.CleanStopMarker.Owner;
import dev.coracle.internal.state.machine.StateMachineSnapshotter;
import dev.coracle.node.Disk;
import dev.coracle.node.KeptState;
import dev.coracle.node.StorageException;
import dev.coracle.node.storage.Directories;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Opens and closes an {@link InPlaceStateMachine}, and keeps its files across a clean restart.
 *
 * <p>Invariant: while a {@link CleanStopMarker} exists, the files are durable, closed, and hold the state at the marker's
 * entry. Programs that do not know the marker may break that, so it also records the process's start and the files'
 * sizes and times.
 */
public final class InPlaceStateMachineLifecycle implements StateMachineSnapshotter {
    private final InPlaceStateMachine<?, ?> machine;
    private final StateMachineSnapshotter streams;
    private final DiskStateMachineHandle handle;
    private final Disk disk;
    private final Path dataDirectory;
    private final DirectoryTree files;
    private final CleanStopMarker marker;
    private final Supplier<List<Long>> startIds;
    private final Supplier<CodecSchema> snapshotRecords;
    private final MemberLogger log;

    /** The codecs that the files may have been written with, by this process's {@code close} or an earlier one. */
    private final Set<Class<?>> codecs = new HashSet<>();

    private @Nullable KeptState kept;

    /**
     * Creates the life cycle without accessing the disk.
     *
     * @param observed the view of {@code machine} that takes and restores the snapshots
     * @param startIds supplies the IDs of the data directory's latest starts, ending with this process's
     * @param snapshotRecords supplies the records that the state machine's snapshots were seen to use
     */
    public InPlaceStateMachineLifecycle(
            InPlaceStateMachine<?, ?> machine,
            StateMachine<?, ?> observed,
            Disk disk,
            Path dataDirectory,
            Supplier<List<Long>> startIds,
            Supplier<CodecSchema> snapshotRecords,
            MemberLogger log) {
        Path root = dataDirectory.resolve(StateMachineWorkingDirectory.NAME);
        this.machine = machine;
        this.streams = StateMachineSnapshotter.ofStreams(observed);
        this.handle = new DiskStateMachineHandle(machine, log);
        this.disk = disk;
        this.dataDirectory = dataDirectory;
        this.files = new DirectoryTree(disk, root.resolve(StateMachineWorkingDirectory.SUBDIRECTORY));
        this.marker = new CleanStopMarker(disk, root.resolve(CleanStopMarker.NAME));
        this.startIds = startIds;
        this.snapshotRecords = snapshotRecords;
        this.log = log;
    }

    @Override
    public @Nullable KeptState findKept(GroupMemberIdentity self, Collection<Long> skippedIndexes) {
        String doubt;
        try {
            Head head = marker.read();
            if (head == null) {
                return null;
            }
            doubt = doubtAbout(head, self, skippedIndexes);
            if (doubt == null) {
                kept = head.state();
                return kept;
            }
        } catch (IOException | StorageException e) {
            doubt = "they or their marker cannot be read: " + (e.getCause() == null ? e : e.getCause());
        }
        log.event("the files in {} are not reused, because {}", files.root(), doubt);
        return null;
    }

    /** Returns the result of {@link #findKept}. Called on the same thread. */
    public @Nullable KeptState kept() {
        return kept;
    }

    private @Nullable String doubtAbout(Head head, GroupMemberIdentity self, Collection<Long> skippedIndexes)
            throws IOException {
        if (!head.owner().equals(ownerOf(self))) {
            return "another member has written them";
        }
        // The marker comes from the previous process, or from this one if a host has restarted a replica.
        List<Long> starts = startIds.get();
        if (!starts.subList(Math.max(0, starts.size() - 2), starts.size()).contains(head.startId())) {
            return "the member has been started since it closed them";
        }
        if (!head.files().equals(stamps())) {
            return "they have changed since the member closed them";
        }
        // Only a restore compares records with those that wrote the data.
        if (!head.records().equals(currentSchemaWith(head.records().below(WriterSchema.SNAPSHOT)))) {
            return "the state machine's records have changed";
        }
        long first = head.state().snapshot().index() + 1;
        long last = head.state().applied().index();
        return skippedIndexes.stream().anyMatch(index -> first <= index && index <= last)
                ? "they include a command that is to be skipped"
                : null;
    }

    private CodecSchema currentSchemaWith(CodecSchema recorded) {
        codecs.addAll(ClassSchemas.load(recorded, machine.getClass().getClassLoader()));
        return ClassSchemas.of(codecs).withNames(WriterSchema.SNAPSHOT::concat);
    }

    private static Owner ownerOf(GroupMemberIdentity self) {
        return new Owner(self.clusterId(), self.id(), self.incarnation());
    }

    private List<FileStamp> stamps() throws IOException {
        return files.files().entrySet().stream()
                .map(file -> new FileStamp(
                        file.getKey(), file.getValue().size(), file.getValue().modified()))
                .toList();
    }

    @Override
    public void resume(KeptState state, FrameworkStateReader reader) throws StorageException {
        handle.prepare(files.root(), () -> {
            try {
                marker.readFrameworkState(state.applied().id(), reader);
            } finally {
                marker.delete();
            }
        });
        handle.open(files.root());
        log.event(
                "the files in {} are reused, as of entry {}",
                files.root(),
                state.applied().index());
    }

    @Override
    public void beginEmpty() throws StorageException {
        handle.prepare(files.root(), () -> {
            // A replica's directory may be new, and those who later store durable files in it assume that it is
            // durable.
            disk.createDurably(dataDirectory);
            Path root = StateMachineWorkingDirectory.claim(disk, dataDirectory);
            marker.delete();
            Directories.deleteContents(disk, root);
            disk.createDirectories(files.root());
        });
        handle.open(files.root());
    }

    @Override
    public void restore(long index, boolean checkpoint, InputStream data) throws IOException {
        if (checkpoint) {
            throw new IOException("it is a checkpoint, which an InPlaceStateMachine cannot read");
        }
        try {
            beginEmpty();
        } catch (StorageException e) {
            // The node reports this cause as a storage failure, rather than as an error in the application.
            throw new IOException(e);
        }
        streams.restore(index, false, data);
    }

    @Override
    public StateMachine.PinnedState pin(long index, CompatibilityVersion required) {
        return handle.revocable(streams.pin(index, required));
    }

    @Override
    public Optional<StateMachine.PinnedState> pinDigest(CompatibilityVersion required) {
        return machine.digest().or(() -> streams.pinDigest(required)).map(handle::revocable);
    }

    @Override
    public void end() {
        RecordCodecScope.run(
                (type, decoded, request) -> {
                    if (decoded == null) {
                        codecs.add(type);
                    }
                },
                handle::end);
    }

    @Override
    public CompletableFuture<?> filesReleased() {
        return handle.ended();
    }

    @Override
    public void keep(GroupMemberIdentity self, KeptState state, StateMachine.PinnedState frameworkState) {
        List<Long> starts = startIds.get();
        if (!handle.ended().getNow(false) || starts.isEmpty()) {
            return;
        }
        CodecSchema records = currentSchemaWith(snapshotRecords.get());
        try {
            files.syncAll();
            // Creating the marker's directory also makes the name of the files' directory durable.
            marker.write(
                    new Head(ownerOf(self), starts.get(starts.size() - 1), state, records, stamps()), frameworkState);
        } catch (IOException | StorageException e) {
            log.warn("the files in {} cannot be kept, so the next start restores them: {}", files.root(), e.toString());
        }
    }
}
