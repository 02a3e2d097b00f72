package dev.coracle.internal.management.backup;

import dev.coracle.DiskStateMachine;
import dev.coracle.StateMachine;
import dev.coracle.codec.Dialect;
import dev.coracle.internal.foundation.application.ApplicationCodeInvoker;
import dev.coracle.internal.foundation.application.ResettableStateMachine;
import dev.coracle.internal.foundation.base.GroupMemberIdentity;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.records.ClassSchemas;
import dev.coracle.internal.foundation.records.CodecSchema;
import dev.coracle.internal.foundation.records.RecordCodecScope;
import dev.coracle.internal.foundation.records.WriterSchema;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.state.checkpoint.DirectoryTree;
import dev.coracle.internal.state.checkpoint.ImportSnapshotWriter;
import dev.coracle.internal.state.checkpoint.ImportSource;
import dev.coracle.internal.state.machine.ClientSessionTable;
import dev.coracle.internal.state.machine.MemberTable;
import dev.coracle.internal.state.machine.SnapshotHeader;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.SnapshotMetadata;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/** Turns an application's existing data into the backup of a new group, at this release's level. */
public record StateImporter(MemberConfiguration<?, ?, ?> settings, World world) {
    private static final long MEMBER = 1;

    /** Term 1 tells the restored member that no command has run, so it may still activate effects. */
    private static final SnapshotMetadata START = new SnapshotMetadata(1, 1, ConfState.ofVoters(MEMBER));

    public void run(Path source, Path backup) throws IOException {
        if (settings.isStore() || settings.deciding() != null) {
            throw new IllegalStateException("the store and entities cannot import a state; write to them instead");
        }
        if (Files.exists(backup)) {
            throw new FileAlreadyExistsException(backup.toString());
        }
        Path directory =
                Objects.requireNonNull(backup.toAbsolutePath().getParent()).toRealPath();
        try {
            ImportSource data = new ImportSource(source);
            if (directory.startsWith(data.path())) {
                throw new IOException("it would contain the backup. Choose another directory for that");
            }
            // The system's temporary directory may be small, or in memory.
            Path scratch = Files.createTempDirectory(directory, "coracle-import-");
            try {
                run(data, scratch, directory, String.valueOf(backup.getFileName()));
            } finally {
                new DirectoryTree(world.disk(), scratch).delete();
            }
        } catch (Exception e) {
            String reason = e.getClass() == IOException.class ? e.getMessage() : ApplicationCodeInvoker.describe(e);
            throw new IOException(source + " cannot be imported: " + reason, e);
        }
    }

    private void run(ImportSource source, Path scratch, Path directory, String name) throws Exception {
        MemberTable table = new MemberTable(MemberIds.byId(), MemberIds.sorted(List.of()), MEMBER, settings.version())
                .withConfiguration(START.confState(), MemberIds.byId());
        ImportSnapshotWriter writer = new ImportSnapshotWriter(
                world.disk(),
                scratch,
                START,
                new SnapshotHeader(table, ClientSessionTable.none(), null, settings.isOnDisk()));
        Set<Class<?>> written = new HashSet<>();
        RecordCodecScope.Listener observer = (type, decoded, request) -> {
            if (decoded == null) {
                written.add(type);
            }
        };
        RecordCodecScope.run(observer, () -> load(settings.machine, source.path(), writer));
        source.requireUnchanged();

        // The schema stays incomplete, because the codecs that wrote the existing data were not observed.
        WriterSchema schema = WriterSchema.of(
                CodecSchema.of(settings.commands, settings.results, settings.stateCodec, settings.namedCodecs));
        CodecSchema classes = ClassSchemas.of(written);
        WriterSchema observed =
                settings.hasWorkingDirectory() ? schema.plusStored(classes) : schema.withSnapshots(classes);
        new DirectoryBackupTarget(directory, () -> -1, 0)
                .store(name, scratch.resolve("backup"), out -> write(writer, observed, out));
    }

    private static <C, R> void load(StateMachine<C, R> machine, Path source, ImportSnapshotWriter writer)
            throws Exception {
        // Reserve the instance as a member does, so that the import cannot change the state of a running member.
        ResettableStateMachine<C, R> reserved = new ResettableStateMachine<>(machine, machine);
        reserved.begin(false, false);
        try {
            if (machine instanceof DiskStateMachine<C, R> onDisk) {
                writer.fromFiles(onDisk, source);
            } else {
                writer.fromStream(reserved, source);
            }
        } finally {
            reserved.end();
        }
    }

    private void write(ImportSnapshotWriter writer, WriterSchema schema, OutputStream out) throws IOException {
        long incarnation = world.random().nextLong() | 1;
        var member =
                new GroupMemberIdentity(Dialect.NATIVE, 0, settings.clusterName, settings.kind, MEMBER, incarnation);
        try (SnapshotStore.Source snapshot = writer.openSnapshot()) {
            BackupHeader head = BackupHeader.of(
                    world.timeMillis(), member, settings.ownAddress(), START, snapshot.size(), START.index());
            GroupBackupFormat.write(head.withSchema(schema), snapshot.data(), entries -> {}, out);
        } catch (StorageException e) {
            throw new IOException(e.getMessage(), e);
        }
    }
}
