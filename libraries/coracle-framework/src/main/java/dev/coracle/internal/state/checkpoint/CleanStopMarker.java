package dev.coracle.internal.state.checkpoint;

import dev.coracle.StateMachine;
import dev.coracle.codec.CodecException;
import dev.coracle.codec.internal.EtcdCodec;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.records.CodecSchema;
import dev.coracle.internal.state.machine.SnapshotHeader;
import dev.coracle.internal.state.machine.StateMachineSnapshotter.FrameworkStateReader;
import dev.coracle.node.Disk;
import dev.coracle.node.KeptState;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.node.storage.Directories;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.SnapshotMetadata;
import dev.coracle.wal.FileSnapshotStore;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The file which records that an in-place state machine's files are complete and durable. It is a snapshot file in a
 * directory of its own. Its data is a length-prefixed {@link Head}, followed by a snapshot without the application's
 * state.
 */
record CleanStopMarker(Disk disk, Path directory) {
    static final String NAME = "clean-stop";

    private static final int VERSION = 1;
    private static final long GROUP = 0;

    /** The member that has written a marker. {@code incarnation} is the ID of its data directory. */
    record Owner(long clusterId, long memberId, long incarnation) {}

    /** One of the state machine's files, with its size and modification time. */
    record FileStamp(String name, long size, long modified) {}

    /**
     * The facts that decide whether a marker may be used.
     *
     * @param startId the ID under which the writing process has recorded its start in the data directory
     * @param records the records that the files may hold, as the writing process has declared them
     */
    record Head(Owner owner, long startId, KeptState state, CodecSchema records, List<FileStamp> files) {
        private byte[] encode() {
            return new ByteWriter()
                    .int32(VERSION)
                    .int64(owner.clusterId)
                    .int64(owner.memberId)
                    .int64(owner.incarnation)
                    .int64(startId)
                    .bytes(EtcdCodec.INSTANCE.snapshotMetadata().encode(state.snapshot()))
                    .int64(state.snapshotBytes())
                    .int64(state.logBytes())
                    .bytes(records.encode())
                    .list(
                            files,
                            (file, out) -> out.text(file.name).int64(file.size).int64(file.modified))
                    .toByteArray();
        }

        private static Head decode(SnapshotMetadata applied, ByteReader in) throws MalformedException, CodecException {
            int version = in.int32("version");
            ByteReader.require(version == VERSION, "version", version + " is not known here");
            Owner owner = new Owner(in.int64("cluster"), in.int64("member"), in.int64("incarnation"));
            long startId = in.int64("start");
            SnapshotMetadata snapshot = EtcdCodec.INSTANCE.snapshotMetadata().decode(in.bytes("snapshot"));
            KeptState state = new KeptState(applied, snapshot, in.int64("snapshotBytes"), in.int64("logBytes"));
            CodecSchema records = CodecSchema.decode(in.bytes("records"));
            List<FileStamp> files =
                    in.list("files", file -> new FileStamp(file.text("name"), file.int64("size"), file.int64("time")));
            in.end("files");
            return new Head(owner, startId, state, records, files);
        }
    }

    /** Writes the marker atomically and durably. */
    void write(Head head, StateMachine.PinnedState frameworkState) throws IOException, StorageException {
        try (SnapshotStore.Sink sink = FileSnapshotStore.open(disk, directory, GROUP)
                .create(GROUP, head.state().applied())) {
            byte[] bytes = head.encode();
            new DataOutputStream(sink.data()).writeInt(bytes.length);
            sink.data().write(bytes);
            frameworkState.writeTo(sink.data());
            sink.commit();
        }
    }

    /** Verifies the marker and returns its head, or returns null if there is no marker. */
    @Nullable
    Head read() throws IOException, StorageException {
        List<EntryId> ids = disk.exists(directory) ? files().list(GROUP) : List.of();
        if (ids.isEmpty()) {
            return null;
        }
        try (SnapshotStore.Source source = files().open(GROUP, ids.get(0))) {
            return Head.decode(source.metadata(), new ByteReader(SnapshotHeader.readSection("head", source.data())));
        } catch (MalformedException | CodecException | IllegalArgumentException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /** Passes the part of the marker that follows its head to {@code reader}. */
    void readFrameworkState(EntryId applied, FrameworkStateReader reader) throws IOException, StorageException {
        try (SnapshotStore.Source source = files().open(GROUP, applied)) {
            InputStream data = source.data();
            SnapshotHeader.readSection("head", data);
            reader.read(data);
        }
    }

    /** Deletes the marker durably, if there is one. */
    void delete() throws IOException {
        if (disk.exists(directory)) {
            Directories.deleteContents(disk, directory);
            disk.syncDirectory(directory);
        }
    }

    private FileSnapshotStore files() {
        return FileSnapshotStore.forReading(disk, directory, GROUP);
    }
}
