package dev.coracle.internal.state.directory;

import dev.coracle.Member;
import dev.coracle.codec.Dialect;
import dev.coracle.internal.foundation.base.ApplicationKindCompatibility;
import dev.coracle.internal.foundation.base.GroupMemberIdentity;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.bytes.Checksums;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The contents of the text file {@code cluster}, which records the cluster and the node that a data directory belongs
 * to. The file consists of {@code key=value} lines followed by a checksum, and is always replaced as a whole.
 * Immutable.
 *
 * @param dialect the cluster's wire and log format, fixed at its creation
 * @param clusterId the cluster's ID, never 0
 * @param clusterName the cluster's name
 * @param id the node's ID
 * @param incarnation the data directory's random ID, never 0
 * @param state the node's membership state
 * @param address the node's last address
 * @param firstMembers the cluster's initial members if this node was one of them, and otherwise empty. In a raft-rs
 *     cluster, this is the configuration with which this node started
 * @param peers the last known address of each member, by ID, which is used until the log has been read
 * @param confirmed the data directory ID that this node has accepted for each member ID. The node must never accept a
 *     different directory for that member
 * @param past the former members. Used only in a raft-rs cluster, whose snapshots do not record them
 * @param floor the lowest version that may run in this directory
 * @param kind the kind of application that the cluster runs, or {@link ApplicationKindCompatibility#NONE} if an older version wrote the
 *     file last
 * @param foundingLevel the level that the cluster requires from its start, as all its founders had it. It is 0 if this
 *     node was not a founder, or if a founder was below level 11
 */
public record ClusterIdentityFile(
        Dialect dialect,
        long clusterId,
        String clusterName,
        long id,
        long incarnation,
        State state,
        String address,
        List<Member> firstMembers,
        SortedMap<Long, String> peers,
        SortedMap<Long, Long> confirmed,
        Past past,
        CompatibilityVersion floor,
        String kind,
        int foundingLevel) {
    /**
     * The history of member IDs, as far as this node knows it.
     *
     * @param removed the IDs of removed members
     * @param nextId an ID that is higher than all member IDs that this node has seen; at least 1
     */
    public record Past(SortedSet<Long> removed, long nextId) {
        public static final Past NONE = new Past(Collections.emptySortedSet(), 1);

        public Past {
            removed = Collections.unmodifiableSortedSet(MemberIds.sorted(removed));
        }
    }

    /** A node's membership state. */
    public enum State {
        /** The node has never participated in Raft. It has not voted, and no other member relies on its log. */
        NEW,
        /** The node participates in Raft, but its own log does not list it as a member yet. */
        JOINING,
        /** The node is a member of the cluster. */
        MEMBER,
        /** The node has left the cluster or was removed. */
        LEFT
    }

    public static final String NAME = "cluster";

    private static final String TEMPORARY = NAME + ".tmp";

    /**
     * The newest version of the cluster file's format. The version that is written depends on the minimum level that
     * the data directory requires. Releases and tools that are too old for the directory then reject the file's
     * version, instead of misreading the directory.
     *
     * <p>File version 2 is written for level 3, version 3 for checkpoints, version 4 for level 5 (which adds the key
     * {@code on-disk}), version 5 for levels 6 and 7, and versions 6 to 9 for levels 8 to 11.
     */
    private static final int FORMAT = 9;

    private static final int MAX_BYTES = 16 << 20;

    public ClusterIdentityFile {
        firstMembers = List.copyOf(firstMembers);
        peers = Collections.unmodifiableSortedMap(peers);
        confirmed = Collections.unmodifiableSortedMap(confirmed);
    }

    public GroupMemberIdentity identity() {
        return new GroupMemberIdentity(dialect, clusterId, clusterName, kind, id, incarnation);
    }

    public ClusterIdentityFile withState(State newState) {
        return with(newState, address, peers, confirmed, past);
    }

    public ClusterIdentityFile withAddress(String newAddress) {
        return with(state, newAddress, peers, confirmed, past);
    }

    public ClusterIdentityFile withPeers(SortedMap<Long, String> newPeers) {
        return with(state, address, newPeers, confirmed, past);
    }

    public ClusterIdentityFile withConfirmed(long other, long otherIncarnation) {
        SortedMap<Long, Long> updated = MemberIds.byId();
        updated.putAll(confirmed);
        updated.put(other, otherIncarnation);
        return with(state, address, peers, updated, past);
    }

    public ClusterIdentityFile withPast(Past newPast) {
        return with(state, address, peers, confirmed, newPast);
    }

    /** Returns a copy whose minimum version is at least the given version. */
    public ClusterIdentityFile withFloor(CompatibilityVersion version) {
        return with(floor.max(version), kind, foundingLevel);
    }

    /** Returns a copy that requires level 11 from the cluster's start if its founders' lowest level allows that. */
    public ClusterIdentityFile withFoundersOf(int lowestLevel) {
        CompatibilityVersion version = CompatibilityVersion.LEVEL_11;
        if (dialect != Dialect.NATIVE || lowestLevel < version.level()) {
            return this;
        }
        return with(floor.max(version), kind, version.level());
    }

    public ClusterIdentityFile withKind(String newKind) {
        return with(floor, newKind, foundingLevel);
    }

    /** Returns a copy in which this node is the only member of a new cluster. */
    public ClusterIdentityFile inNewCluster(long newClusterId) {
        SortedMap<Long, String> alone = MemberIds.byId();
        alone.put(id, address);
        return new ClusterIdentityFile(
                dialect,
                newClusterId,
                clusterName,
                id,
                incarnation,
                State.MEMBER,
                address,
                List.of(),
                alone,
                MemberIds.byId(),
                past,
                floor,
                kind,
                foundingLevel);
    }

    /** Returns a copy with new requirements for the programs that may run in the directory. */
    private ClusterIdentityFile with(CompatibilityVersion newFloor, String newKind, int newFoundingLevel) {
        return new ClusterIdentityFile(
                dialect,
                clusterId,
                clusterName,
                id,
                incarnation,
                state,
                address,
                firstMembers,
                peers,
                confirmed,
                past,
                newFloor,
                newKind,
                newFoundingLevel);
    }

    /** Returns a copy with new values for the fields that describe the membership. */
    private ClusterIdentityFile with(
            State newState,
            String newAddress,
            SortedMap<Long, String> newPeers,
            SortedMap<Long, Long> newConfirmed,
            Past newPast) {
        return new ClusterIdentityFile(
                dialect,
                clusterId,
                clusterName,
                id,
                incarnation,
                newState,
                newAddress,
                firstMembers,
                newPeers,
                newConfirmed,
                newPast,
                floor,
                kind,
                foundingLevel);
    }

    /** Returns the last known addresses of the other members. */
    public List<String> otherAddresses() {
        return peers.values().stream()
                .filter(peer -> !peer.isEmpty() && !peer.equals(address))
                .toList();
    }

    /** Reads a directory's cluster file; returns null if there is none. */
    public static @Nullable ClusterIdentityFile read(Disk disk, Path directory) throws StorageException {
        return readFile(disk, directory.resolve(NAME));
    }

    static @Nullable ClusterIdentityFile readFile(Disk disk, Path path) throws StorageException {
        try {
            if (!disk.exists(path)) {
                return null;
            }
            byte[] bytes;
            try (DiskFile file = disk.open(path, Disk.Mode.READ)) {
                long size = file.size();
                if (size > MAX_BYTES) {
                    throw damaged(path, "its " + size + " bytes are more than " + MAX_BYTES);
                }
                ByteBuffer buffer = ByteBuffer.allocate((int) size);
                file.read(buffer, 0);
                bytes = buffer.array();
            }
            return parse(path, new String(bytes, StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw ioFailure("read", path, e);
        }
    }

    /** Replaces the file in a directory, durably. */
    public void write(Disk disk, Path directory) throws StorageException {
        Path path = directory.resolve(NAME);
        Path temporary = directory.resolve(TEMPORARY);
        try {
            try (DiskFile file = disk.open(temporary, Disk.Mode.CREATE_OR_TRUNCATE)) {
                file.write(ByteBuffer.wrap(text().getBytes(StandardCharsets.UTF_8)), 0);
                file.sync();
            }
            disk.rename(temporary, path);
            disk.syncDirectory(directory);
        } catch (IOException e) {
            throw ioFailure("write", path, e);
        }
    }

    /**
     * Returns the format version to write to the cluster file. It is chosen so that releases that are too old for this
     * data directory do not recognize it, and refuse to start.
     */
    private int format() {
        if (floor.covers(CompatibilityVersion.LEVEL_11)) {
            return 9;
        }
        if (floor.covers(CompatibilityVersion.LEVEL_10)) {
            return 8;
        }
        if (floor.covers(CompatibilityVersion.NORMALIZED_EFFECTS)) {
            return 7;
        }
        if (floor.isFlagged()) {
            return floor.covers(CompatibilityVersion.RECORDED_EFFECTS)
                    ? 6
                    : floor.covers(CompatibilityVersion.EFFECTS) ? 5 : 4;
        }
        return floor.isNone() ? 1 : floor.onDisk() ? 3 : 2;
    }

    private String text() {
        StringBuilder text = new StringBuilder();
        line(text, "format", Integer.toString(format()));
        if (!floor.isNone()) {
            line(text, "lowest-level", Integer.toString(floor.number()));
            line(text, "lowest-application-version", Integer.toString(floor.application()));
        }
        if (floor.isFlagged()) {
            line(text, "on-disk", Boolean.toString(floor.onDisk()));
        }
        line(text, "dialect", dialectText(dialect));
        line(text, "cluster-id", Long.toHexString(clusterId));
        line(text, "cluster-name", clusterName);
        line(text, "node-id", Long.toUnsignedString(id));
        line(text, "incarnation", Long.toHexString(incarnation));
        line(text, "state", state.name().toLowerCase(Locale.ROOT));
        line(text, "address", address);
        for (Member member : firstMembers) {
            line(
                    text,
                    "first-member." + Long.toUnsignedString(member.id()),
                    member.role().name().toLowerCase(Locale.ROOT) + " " + member.address());
        }
        peers.forEach((peer, peerAddress) -> line(text, "peer." + Long.toUnsignedString(peer), peerAddress));
        confirmed.forEach((other, otherIncarnation) ->
                line(text, "confirmed." + Long.toUnsignedString(other), Long.toHexString(otherIncarnation)));
        // The names of the following keys must not contain a dot. Older versions ignore an unknown key only if its name
        // has none.
        if (!kind.isEmpty()) {
            line(text, "kind", kind);
        }
        if (foundingLevel != 0) {
            line(text, "founding-level", Integer.toString(foundingLevel));
        }
        if (!past.removed().isEmpty()) {
            line(
                    text,
                    "removed",
                    past.removed().stream().map(Long::toUnsignedString).collect(Collectors.joining(",")));
        }
        if (past.nextId() != Past.NONE.nextId()) {
            line(text, "next-id", Long.toUnsignedString(past.nextId()));
        }
        text.append(checksumLine(text.toString()));
        return text.toString();
    }

    private static void line(StringBuilder text, String key, String value) {
        text.append(key).append('=').append(value).append('\n');
    }

    private static String checksumLine(String body) {
        return "crc32c=" + Integer.toHexString(Checksums.of(body.getBytes(StandardCharsets.UTF_8))) + "\n";
    }

    private static ClusterIdentityFile parse(Path path, String text) throws StorageException {
        int last = text.lastIndexOf("crc32c=");
        if (last < 0 || !text.substring(last).equals(checksumLine(text.substring(0, last)))) {
            throw damaged(path, "its checksum, which must be in the last line, is missing or wrong");
        }
        Map<String, String> values = new TreeMap<>();
        List<Member> firstMembers = new ArrayList<>();
        SortedMap<Long, String> peers = MemberIds.byId();
        SortedMap<Long, Long> confirmed = MemberIds.byId();
        try {
            for (String line : text.substring(0, last).lines().toList()) {
                int equals = line.indexOf('=');
                String key = line.substring(0, Math.max(0, equals));
                String value = line.substring(equals + 1);
                int dot = key.indexOf('.');
                if (dot < 0) {
                    values.put(key, value);
                    continue;
                }
                long id = Long.parseUnsignedLong(key.substring(dot + 1));
                switch (key.substring(0, dot)) {
                    case "first-member" -> firstMembers.add(firstMember(id, value));
                    case "peer" -> peers.put(id, value);
                    case "confirmed" -> confirmed.put(id, Long.parseUnsignedLong(value, 16));
                    default -> throw damaged(path, "the key " + key + " is not known");
                }
            }
            String format = value(path, values, "format");
            if (!format.matches("[1-" + FORMAT + "]")) {
                throw new StorageException(path + " has format " + format + ", this version reads format " + FORMAT
                        + ": start the version that wrote it, or a newer one");
            }
            SortedSet<Long> removed = new TreeSet<>(Long::compareUnsigned);
            for (String removedId : values.getOrDefault("removed", "").split(",", -1)) {
                if (!removedId.isEmpty()) {
                    removed.add(Long.parseUnsignedLong(removedId));
                }
            }
            return new ClusterIdentityFile(
                    dialect(path, value(path, values, "dialect")),
                    Long.parseUnsignedLong(value(path, values, "cluster-id"), 16),
                    value(path, values, "cluster-name"),
                    Long.parseUnsignedLong(value(path, values, "node-id")),
                    Long.parseUnsignedLong(value(path, values, "incarnation"), 16),
                    State.valueOf(value(path, values, "state").toUpperCase(Locale.ROOT)),
                    value(path, values, "address"),
                    firstMembers,
                    peers,
                    confirmed,
                    new Past(removed, Long.parseUnsignedLong(values.getOrDefault("next-id", "1"))),
                    format.equals("1") ? CompatibilityVersion.NONE : floor(path, values),
                    values.getOrDefault("kind", ApplicationKindCompatibility.NONE),
                    Integer.parseInt(values.getOrDefault("founding-level", "0")));
        } catch (IllegalArgumentException e) {
            throw damaged(path, e.getMessage());
        }
    }

    private static CompatibilityVersion floor(Path path, Map<String, String> values) throws StorageException {
        CompatibilityVersion floor = new CompatibilityVersion(
                Integer.parseInt(value(path, values, "lowest-level")),
                Integer.parseInt(value(path, values, "lowest-application-version")));
        return floor.isFlagged()
                ? new CompatibilityVersion(
                        floor.level(), Boolean.parseBoolean(value(path, values, "on-disk")), floor.application())
                : floor;
    }

    /**
     * Returns the name under which a wire and log format (a dialect) appears in files and messages: {@code native} or
     * {@code raft-rs}.
     */
    public static String dialectText(Dialect dialect) {
        return dialect.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    private static Dialect dialect(Path path, String text) throws StorageException {
        for (Dialect dialect : new Dialect[] {Dialect.NATIVE, Dialect.RAFT_RS}) {
            if (dialectText(dialect).equals(text)) {
                return dialect;
            }
        }
        throw new StorageException(path + " belongs to a cluster of the dialect " + text
                + ", this version supports only native and raft-rs");
    }

    /** Returns whether this node is one of the cluster's initial members. */
    public boolean isFirstMember() {
        return firstMembers.stream().anyMatch(first -> first.id() == id);
    }

    /**
     * Returns whether the data directory IDs (incarnations) of all initial members were known when the cluster was
     * bootstrapped. In such a cluster, a member can use its member ID without confirmation from the others. The cluster
     * file records this by listing the node's own ID in {@code confirmed}.
     */
    public boolean knowsAllFounders() {
        return confirmed.containsKey(id);
    }

    private static Member firstMember(long id, String value) {
        int space = value.indexOf(' ');
        return new Member(
                id,
                value.substring(space + 1),
                Member.Role.valueOf(value.substring(0, Math.max(0, space)).toUpperCase(Locale.ROOT)));
    }

    private static String value(Path path, Map<String, String> values, String key) throws StorageException {
        String value = values.get(key);
        if (value == null) {
            throw damaged(path, key + " is missing");
        }
        return value;
    }

    private static StorageException damaged(Path path, @Nullable String reason) {
        return new StorageException(path + " is damaged: " + reason
                + ". Restore its original content; or remove this member from its cluster"
                + " and let it join again with an empty directory");
    }

    public static StorageException ioFailure(String action, Path path, IOException cause) {
        return new StorageException(
                "cannot " + action + " " + path + ": " + cause
                        + ". Check the disk and the file permissions, then restart the member",
                cause);
    }
}
