package dev.coracle.internal.hosts.directory;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.records.WriterSchema;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.hosts.catalogue.GroupCatalogue;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.catalogue.ReplicaMetadata;
import dev.coracle.internal.state.directory.ClusterIdentityFile;
import dev.coracle.internal.state.directory.MembershipLogReplayer;
import dev.coracle.internal.state.machine.CoracleLogFormat;
import dev.coracle.internal.state.machine.EntryEnvelope;
import dev.coracle.internal.state.machine.SnapshotHeader;
import dev.coracle.node.Disk;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import dev.coracle.wal.FileSnapshotStore;
import dev.coracle.wal.shared.HostDirectoryLayout;
import dev.coracle.wal.shared.HostStorage;
import dev.coracle.wal.shared.ReadOnlyGroupLog;
import dev.coracle.wal.shared.ReadOnlySharedLog;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;

/**
 * A read-only view of the groups in a host's data directory. The list of groups (the catalogue) is rebuilt by replaying
 * the root group's log up to its stored commit index.
 */
public final class HostDirectoryReader {
    private final Path directory;
    private final ClusterIdentityFile file;
    private final ReadOnlySharedLog contents;
    private final ReadOnlyGroupLog root;
    private final GroupCatalogue catalogue = new GroupCatalogue();
    private CompatibilityVersion required;

    private HostDirectoryReader(Path directory, ClusterIdentityFile file, ReadOnlySharedLog contents)
            throws StorageException {
        this.directory = directory;
        this.file = file;
        this.contents = contents;
        this.root = contents.log(HostStorage.ROOT);
        this.required = file.floor();
    }

    /**
     * Reads the host's shared log, and replays the root group.
     *
     * @throws StorageException if the shared log or the root group is corrupt, or the cluster file is missing
     */
    public static HostDirectoryReader read(Disk disk, Path directory) throws StorageException {
        ClusterIdentityFile file = ClusterIdentityFile.read(disk, directory);
        if (file == null) {
            throw new StorageException(directory + " holds no host: there is no file " + ClusterIdentityFile.NAME);
        }
        HostDirectoryReader host = new HostDirectoryReader(directory, file, ReadOnlySharedLog.read(disk, directory));
        try {
            host.replay(disk);
        } catch (IOException e) {
            throw ClusterIdentityFile.ioFailure("read the root group in", directory, e);
        }
        return host;
    }

    private void replay(Disk disk) throws StorageException, IOException {
        if (root.snapshot().index() > 0) {
            SnapshotStore snapshots = FileSnapshotStore.forReading(disk, root.snapshots(), 0);
            try (SnapshotStore.Source source = snapshots.open(0, root.snapshot().id())) {
                InputStream data = source.data();
                required = required.max(SnapshotHeader.read(data).table().required());
                catalogue.restore(data);
            }
        }
        MembershipLogReplayer members = new MembershipLogReplayer(
                root.snapshot(), ConfState.EMPTY, CoracleLogFormat.INSTANCE.changes(), warning -> {});
        catalogue.follow(members.state());
        root.entries().read(root.snapshot().index() + 1, root.lastIndex(), entry -> {
            boolean committed = entry.index() <= root.hardState().commit();
            if (entry.type() == EntryType.NORMAL) {
                required = required.max(EntryEnvelope.RequireVersion.in(entry.data()));
                if (committed) {
                    apply(entry);
                }
            } else if (committed) {
                members.apply(entry);
                catalogue.follow(members.state());
            }
        });
    }

    private void apply(Entry entry) throws IOException {
        byte[] data = entry.data();
        try {
            if (data != null
                    && data.length > 0
                    && EntryEnvelope.decode(data) instanceof EntryEnvelope.Command command) {
                catalogue.apply(GroupCatalogueCommand.CODEC.decode(command.payload()));
            }
        } catch (MalformedException | IllegalArgumentException e) {
            throw new IOException("entry " + entry.index() + " is unknown: " + e.getMessage(), e);
        }
    }

    public ClusterIdentityFile file() {
        return file;
    }

    /** Returns remarks about the files, such as a torn write at the end of the log. */
    public List<String> notes() {
        return contents.notes();
    }

    public ReadOnlyGroupLog root() {
        return root;
    }

    public GroupCatalogueState catalogue() {
        return catalogue.state();
    }

    /**
     * Returns the minimum version that the cluster requires of its hosts. The result includes any increase in the log,
     * even if its entry is not known to be committed.
     */
    public CompatibilityVersion required() {
        return required;
    }

    /** Returns the names of the groups that have a replica on this host, in order of creation. */
    public List<String> groups() {
        return catalogue().groupsOn(file.id()).stream()
                .sorted(Comparator.comparingLong(GroupMetadata::id))
                .map(GroupMetadata::name)
                .toList();
    }

    /** Returns the metadata of a group, which must be one of the {@link #groups} in this directory. */
    public GroupMetadata metadata(String group) {
        GroupMetadata metadata = catalogue().group(group);
        if (metadata == null) {
            throw new IllegalArgumentException(noSuchGroup(group));
        }
        return metadata;
    }

    /** Returns this host's replica of one of the {@link #groups}. */
    public ReplicaMetadata replica(String group) {
        ReplicaMetadata replica = metadata(group).replicaOn(file.id());
        if (replica == null) {
            throw new IllegalArgumentException(noSuchGroup(group));
        }
        return replica;
    }

    /** Reads the schema of a group's data. */
    public WriterSchema schemaOf(Disk disk, String group) throws IOException {
        return GroupTypeSchemaFiles.readStopped(
                disk, directory, metadata(group).traits().type(), directoryOf(group));
    }

    public Path directoryOf(String group) {
        return new HostDirectoryLayout(directory).group(replica(group).key());
    }

    /**
     * Returns the log of one of the {@link #groups}.
     *
     * @throws StorageException if the log's files are missing or corrupt
     */
    public ReadOnlyGroupLog log(String group) throws StorageException {
        try {
            return contents.log(replica(group).key());
        } catch (StorageException e) {
            throw new StorageException("group \"" + group + "\": " + e.getMessage(), e);
        }
    }

    /** Returns a one-line summary of one of the {@link #groups}. */
    public String describe(String group) {
        String text = "type " + metadata(group).traits().type() + ", in " + directory.relativize(directoryOf(group));
        try {
            ReadOnlyGroupLog log = contents.log(replica(group).key());
            return text + ", term " + log.hardState().term() + ", snapshot "
                    + log.snapshot().index() + ", commit " + log.hardState().commit() + ", last index "
                    + log.lastIndex();
        } catch (StorageException e) {
            return text + ", damaged: " + e.getMessage();
        }
    }

    /** Returns the error message for a name that is not among the {@link #groups}. */
    public String noSuchGroup(String group) {
        int shards = catalogue().shards().getOrDefault(group, 0);
        return MemberIds.hostNameOf(file.id()) + " in " + directory + " has no replica of a group \"" + group + "\""
                + (shards == 0 ? "" : "; name one of its shards, " + group + "/0 to " + group + "/" + (shards - 1));
    }
}
