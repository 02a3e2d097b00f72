package dev.coracle.internal.hosts.backup;

import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.bytes.Checksums;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupDeclaration;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.management.backup.GroupBackupFormat;
import dev.coracle.node.StorageException;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Set;

/**
 * The header of a backup of several hosted groups. It is encoded as a magic number, a version, the length-prefixed
 * fields, and their CRC-32C, and is followed by a complete {@link GroupBackupFormat} of each group.
 *
 * @param declarations the groups' declarations, in order of creation; a shard set is declared with all its shards, even
 *     if the backup holds only some
 * @param groups the names of the groups whose backups follow, in that order
 */
public record HostBackupHeader(List<GroupDeclaration> declarations, List<String> groups) {
    /**
     * The advice that is added to the error message when one group cannot be backed up. It explains how to back up only
     * the other groups.
     */
    public static final String LEAVE_OUT =
            "To back up the other groups, name them in the call, or use cluster backup --without";

    private static final int VERSION = 1;

    /** Writes the {@link GroupBackupFormat} of one group. */
    public interface GroupWriter {
        void write(String group, OutputStream out) throws IOException, StorageException;
    }

    /**
     * Returns the header for a backup of the given groups.
     *
     * @throws IllegalArgumentException if one of the groups is not in the cluster's catalogue of groups
     */
    public static HostBackupHeader of(GroupCatalogueState catalogue, Collection<String> wanted) {
        for (String name : wanted) {
            if (catalogue.group(name) == null) {
                throw new IllegalArgumentException("groups: there is no group \"" + name
                        + "\"; the name of a shard ends with its number, as in carts/0");
            }
        }
        List<GroupMetadata> groups = catalogue.groups().values().stream()
                .filter(group -> wanted.contains(group.name()))
                .sorted(Comparator.comparingLong(GroupMetadata::id))
                .toList();
        return new HostBackupHeader(
                groups.stream()
                        .map(group -> declarationOf(group, catalogue))
                        .distinct()
                        .toList(),
                groups.stream().map(GroupMetadata::name).toList());
    }

    private static GroupDeclaration declarationOf(GroupMetadata group, GroupCatalogueState catalogue) {
        String name = group.name().split("/", -1)[0];
        return new GroupDeclaration(name, catalogue.shards().getOrDefault(name, 0), group.traits(), 0);
    }

    /** Writes this header followed by each group's backup, and leaves the stream open. */
    public void write(GroupWriter writer, OutputStream target) throws IOException, StorageException {
        ByteWriter fields = new ByteWriter()
                .bytes(GroupCatalogueCommand.CODEC.encode(new GroupCatalogueCommand.Declare(declarations, 0)))
                .int32(groups.size());
        groups.forEach(fields::text);
        byte[] bytes = fields.toByteArray();
        DataOutputStream out = new DataOutputStream(target);
        out.writeLong(GroupBackupFormat.HOST_MAGIC);
        out.writeInt(VERSION);
        GroupBackupFormat.writePiece(bytes, out);
        out.writeInt(Checksums.of(bytes));
        for (String group : groups) {
            writer.write(group, target);
        }
        target.flush();
    }

    /** Reads a header, and leaves the stream positioned at the first group's backup. */
    public static HostBackupHeader read(InputStream source) throws IOException {
        DataInputStream in = new DataInputStream(source);
        long magic = in.readLong();
        if (magic != GroupBackupFormat.HOST_MAGIC) {
            throw new IOException(
                    magic == GroupBackupFormat.MAGIC
                            ? "this is the backup of a single group: restore it with Source.group, which names it"
                            : "this is not a backup of a host");
        }
        GroupBackupFormat.requireVersion(in.readInt(), VERSION);
        byte[] bytes = GroupBackupFormat.readPiece(in);
        if (in.readInt() != Checksums.of(bytes)) {
            throw new IOException("the backup is damaged: the checksum of its list of groups does not match");
        }
        try {
            return decode(bytes);
        } catch (MalformedException | IllegalArgumentException e) {
            throw new IOException("the backup's list of groups cannot be read: " + e.getMessage(), e);
        }
    }

    static HostBackupHeader decode(byte[] bytes) throws MalformedException {
        ByteReader in = new ByteReader(bytes);
        if (!(GroupCatalogueCommand.CODEC.decode(in.bytes("declarations"))
                instanceof GroupCatalogueCommand.Declare declare)) {
            throw new MalformedException("declarations", "another command was found");
        }
        List<String> groups = new ArrayList<>();
        for (int left = in.count("groups", Integer.BYTES); left > 0; left--) {
            groups.add(in.text("group"));
        }
        in.end("groups");
        Set<String> declared = Set.copyOf(declare.declarations().stream()
                .flatMap(declaration -> declaration.groupNames().stream())
                .toList());
        ByteReader.require(declared.containsAll(groups), "groups", "each must be declared");
        return new HostBackupHeader(declare.declarations(), groups);
    }
}
