package dev.coracle.internal.directory;

import dev.coracle.internal.base.Ids;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.catalogue.Catalogue;
import dev.coracle.internal.catalogue.CatalogueCommand;
import dev.coracle.internal.catalogue.CatalogueState;
import dev.coracle.internal.catalogue.GroupRow;
import dev.coracle.internal.catalogue.ReplicaRow;
import dev.coracle.internal.settings.Version;
import dev.coracle.internal.state.Envelope;
import dev.coracle.internal.state.NativeFormat;
import dev.coracle.internal.state.SnapshotHead;
import dev.coracle.node.Disk;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import dev.coracle.wal.FileSnapshotStore;
import dev.coracle.wal.shared.HostContents;
import dev.coracle.wal.shared.HostLayout;
import dev.coracle.wal.shared.HostStorage;
import dev.coracle.wal.shared.LogContents;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;

/**
 * A read-only view of a host's groups as stored in its data directory, with the catalogue as of the stored commit
 * index.
 */
public final class StoredHost {
    private final Path directory;
    private final ClusterFile file;
    private final HostContents contents;
    private final LogContents root;
    private final Catalogue catalogue = new Catalogue();
    private Version required;

    private StoredHost(Path directory, ClusterFile file, HostContents contents) throws StorageException {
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
    public static StoredHost read(Disk disk, Path directory) throws StorageException {
        ClusterFile file = ClusterFile.read(disk, directory);
        if (file == null) {
            throw new StorageException(directory + " holds no host: there is no file " + ClusterFile.NAME);
        }
        StoredHost host = new StoredHost(directory, file, HostContents.read(disk, directory));
        try {
            host.replay(disk);
        } catch (IOException e) {
            throw ClusterFile.ioFailure("read the root group in", directory, e);
        }
        return host;
    }

    private void replay(Disk disk) throws StorageException, IOException {
        if (root.snapshot().index() > 0) {
            SnapshotStore snapshots = FileSnapshotStore.forReading(disk, root.snapshots(), 0);
            try (SnapshotStore.Source source = snapshots.open(0, root.snapshot().id())) {
                InputStream data = source.data();
                required = required.max(SnapshotHead.read(data).table().required());
                catalogue.restore(data);
            }
        }
        StoredMembers members =
                new StoredMembers(root.snapshot(), ConfState.EMPTY, NativeFormat.INSTANCE.changes(), warning -> {});
        catalogue.follow(members.state());
        root.entries().read(root.snapshot().index() + 1, root.lastIndex(), entry -> {
            boolean committed = entry.index() <= root.hardState().commit();
            if (entry.type() == EntryType.NORMAL) {
                required = required.max(Envelope.RequireVersion.in(entry.data()));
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
            if (data != null && data.length > 0 && Envelope.decode(data) instanceof Envelope.Command command) {
                catalogue.apply(CatalogueCommand.CODEC.decode(command.payload()));
            }
        } catch (MalformedException | IllegalArgumentException e) {
            throw new IOException("entry " + entry.index() + " is unknown: " + e.getMessage(), e);
        }
    }

    public ClusterFile file() {
        return file;
    }

    /** Returns remarks about the files, such as a torn write at the end of the log. */
    public List<String> notes() {
        return contents.notes();
    }

    public LogContents root() {
        return root;
    }

    public CatalogueState catalogue() {
        return catalogue.state();
    }

    /**
     * Returns the version that the hosts require, including requirements in entries that are not known to be committed.
     */
    public Version required() {
        return required;
    }

    /** Returns the names of the groups that have a replica on this host, in order of creation. */
    public List<String> groups() {
        return catalogue().groupsOn(file.id()).stream()
                .sorted(Comparator.comparingLong(GroupRow::id))
                .map(GroupRow::name)
                .toList();
    }

    /** Returns the catalogue row of one of the {@link #groups}. */
    public GroupRow row(String group) {
        GroupRow row = catalogue().group(group);
        if (row == null) {
            throw new IllegalArgumentException(noSuchGroup(group));
        }
        return row;
    }

    /** Returns this host's replica of one of the {@link #groups}. */
    public ReplicaRow replica(String group) {
        ReplicaRow replica = row(group).replicaOn(file.id());
        if (replica == null) {
            throw new IllegalArgumentException(noSuchGroup(group));
        }
        return replica;
    }

    public Path directoryOf(String group) {
        return new HostLayout(directory).group(replica(group).key());
    }

    /**
     * Returns the log of one of the {@link #groups}.
     *
     * @throws StorageException if the log's files are missing or corrupt
     */
    public LogContents log(String group) throws StorageException {
        try {
            return contents.log(replica(group).key());
        } catch (StorageException e) {
            throw new StorageException("group \"" + group + "\": " + e.getMessage(), e);
        }
    }

    /** Returns a one-line summary of one of the {@link #groups}. */
    public String describe(String group) {
        String text = "type " + row(group).traits().type() + ", in " + directory.relativize(directoryOf(group));
        try {
            LogContents log = contents.log(replica(group).key());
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
        return Ids.nameOf(file.id()) + " in " + directory + " has no replica of a group \"" + group + "\""
                + (shards == 0 ? "" : "; name one of its shards, " + group + "/0 to " + group + "/" + (shards - 1));
    }
}
