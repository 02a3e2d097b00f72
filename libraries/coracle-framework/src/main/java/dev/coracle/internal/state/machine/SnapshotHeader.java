package dev.coracle.internal.state.machine;

import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.raft.Bytes;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The header that precedes the application's state in a snapshot: a magic number, a version, and the framework's
 * replicated state in length-prefixed sections.
 *
 * <p>Version 1 has only the member table. It is written whenever there is nothing else to store, so that releases
 * without client sessions can read it. Version 2 adds the sessions and the hash of the applied entries. Version 3 has
 * the same sections, and marks the snapshot as a checkpoint of a disk-based state machine. Versions 4 and 5 are like 2
 * and 3, except that the group's pending effects follow the header as a {@link ChunkedSnapshotSection}. Versions 6 to
 * 9 are like 2 to 5, and the section of the hash ends with unchecked outcomes.
 *
 * @param table the member table
 * @param sessions the client sessions
 * @param hash the rolling hash of the applied entries, or null if the snapshot has none
 * @param checkpoint whether a list of files follows instead of a state written by the application
 * @param effects whether the group's effects come between the header and the state
 * @param unchecked the outcomes that await the leader's record, as {@link OutcomeDivergenceDetector} encodes them, or
 *     empty
 */
public record SnapshotHeader(
        MemberTable table,
        ClientSessionTable.Pinned sessions,
        AppliedEntryHashChain.@Nullable Point hash,
        boolean checkpoint,
        boolean effects,
        Bytes unchecked) {
    /** The number of bytes that the magic number and the format version occupy at the start of a snapshot. */
    public static final int PREFIX_BYTES = Long.BYTES + Integer.BYTES;

    /** The number of length-prefixed sections in a snapshot header of version 2 or later. */
    public static final int SECTIONS = 3;

    /** The magic number that starts a snapshot, which is "CoraSnap" in ASCII. */
    private static final long MAGIC = 0x43_6f_72_61_53_6e_61_70L;

    private static final int CHECKPOINT_VERSION = 3;
    private static final int EFFECTS_VERSION = 4;
    private static final int CHECKPOINT_WITH_EFFECTS_VERSION = 5;

    /** The amount that unchecked outcomes add to the versions 2 to 5. */
    private static final int UNCHECKED_OFFSET = 4;

    private static final int MAX_BYTES = 64 << 20;

    /** Creates the header of a snapshot that has no effects and is not a checkpoint. */
    public SnapshotHeader(
            MemberTable table, ClientSessionTable.Pinned sessions, AppliedEntryHashChain.@Nullable Point hash) {
        this(table, sessions, hash, false);
    }

    /** Creates the header of a snapshot that has no effects. */
    public SnapshotHeader(
            MemberTable table,
            ClientSessionTable.Pinned sessions,
            AppliedEntryHashChain.@Nullable Point hash,
            boolean checkpoint) {
        this(table, sessions, hash, checkpoint, false, Bytes.EMPTY);
    }

    /** Returns whether a snapshot is a checkpoint, given its first {@link #PREFIX_BYTES} bytes. */
    public static boolean isOfCheckpoint(byte[] prefix) {
        ByteBuffer in = ByteBuffer.wrap(prefix);
        return in.getLong() == MAGIC && isOfCheckpoint(layoutOf(in.getInt()));
    }

    private static boolean isOfCheckpoint(int layout) {
        return layout == CHECKPOINT_VERSION || layout == CHECKPOINT_WITH_EFFECTS_VERSION;
    }

    /** Returns the version that a header would have without unchecked outcomes. */
    private static int layoutOf(int version) {
        return version > CHECKPOINT_WITH_EFFECTS_VERSION ? version - UNCHECKED_OFFSET : version;
    }

    /**
     * Returns whether a snapshot has a section with the group's effects. The snapshot must be a checkpoint of a
     * disk-based state machine. The argument is its first {@link #PREFIX_BYTES} bytes.
     */
    public static boolean hasEffects(byte[] prefix) {
        return layoutOf(ByteBuffer.wrap(prefix).getInt(Long.BYTES)) >= EFFECTS_VERSION;
    }

    /** Returns a copy with a different member table. */
    public SnapshotHeader with(MemberTable members) {
        return new SnapshotHeader(members, sessions, hash, checkpoint, effects, unchecked);
    }

    /**
     * Copies the start of a snapshot, up to and including its member table. In the copy, the minimum version that the
     * member table requires is raised to {@code required}.
     *
     * @return the number of bytes that were read
     */
    public static long copyRequiring(InputStream in, CompatibilityVersion required, OutputStream out)
            throws IOException {
        out.write(in.readNBytes(PREFIX_BYTES));
        byte[] table = readSection("member table", in);
        try {
            writeSection(MemberTable.decode(table).withRequired(required).encode(), new DataOutputStream(out));
        } catch (MalformedException e) {
            throw new IOException("the snapshot's member table cannot be read: " + e.getMessage(), e);
        }
        return (long) PREFIX_BYTES + Integer.BYTES + table.length;
    }

    /** Returns the version to write, which is the lowest that can represent this header. */
    public int version() {
        return unchecked.isEmpty() ? layout() : layout() + UNCHECKED_OFFSET;
    }

    private int layout() {
        if (effects) {
            return checkpoint ? CHECKPOINT_WITH_EFFECTS_VERSION : EFFECTS_VERSION;
        }
        if (checkpoint) {
            return CHECKPOINT_VERSION;
        }
        return sessions.isEmpty() && hash == null ? 1 : 2;
    }

    public void write(OutputStream out) throws IOException {
        DataOutputStream data = new DataOutputStream(new BufferedOutputStream(out));
        data.writeLong(MAGIC);
        data.writeInt(version());
        writeSection(table.encode(), data);
        if (version() == 1) {
            data.flush();
            return;
        }
        DataOutputStream counter = new DataOutputStream(OutputStream.nullOutputStream());
        sessions.write(counter);
        data.writeInt(counter.size());
        sessions.write(data);
        ByteWriter chain = new ByteWriter();
        if (hash != null) {
            hash.write(chain);
            chain.rest(unchecked.array());
        }
        writeSection(chain.toByteArray(), data);
        data.flush();
    }

    private static void writeSection(byte[] bytes, DataOutputStream data) throws IOException {
        data.writeInt(bytes.length);
        data.write(bytes);
    }

    /**
     * Reads a snapshot's header. Afterwards, the stream is positioned at the section with the group's effects. If there
     * is no such section, it is positioned at the application's state.
     */
    public static SnapshotHeader read(InputStream in) throws IOException {
        DataInputStream data = new DataInputStream(in);
        long magic = data.readLong();
        if (magic != MAGIC) {
            throw new IOException("the snapshot begins with " + Long.toHexString(magic) + " and not with "
                    + Long.toHexString(MAGIC) + ": the framework did not write it");
        }
        int version = data.readInt();
        int layout = layoutOf(version);
        if (layout < 1 || layout > CHECKPOINT_WITH_EFFECTS_VERSION) {
            throw new IOException("the snapshot's version " + version + " is not known here, update this node");
        }
        String section = "member table";
        try {
            MemberTable table = MemberTable.decode(readSection(section, data));
            section = "sessions";
            ClientSessionTable.Pinned sessions = version == 1
                    ? ClientSessionTable.none()
                    : ClientSessionTable.decode(new SnapshotSectionReader(section, data));
            section = "hash";
            byte[] hash = version == 1 ? new byte[0] : readSection(section, data);
            ByteReader checks = new ByteReader(hash);
            AppliedEntryHashChain.Point point = hash.length == 0 ? null : AppliedEntryHashChain.Point.read(checks);
            Bytes unchecked = version == layout ? Bytes.EMPTY : Bytes.of(checks.rest());
            checks.end(section);
            return new SnapshotHeader(
                    table, sessions, point, isOfCheckpoint(layout), layout >= EFFECTS_VERSION, unchecked);
        } catch (MalformedException e) {
            throw new IOException("the snapshot's " + section + " cannot be read: " + e.getMessage(), e);
        }
    }

    public static void requireSectionSize(String section, int length) throws IOException {
        if (length < 0 || length > MAX_BYTES) {
            throw new IOException(
                    "the snapshot's " + section + " of " + length + " bytes must have at most " + MAX_BYTES + " bytes");
        }
    }

    public static byte[] readSection(String section, InputStream data) throws IOException {
        return new SnapshotSectionReader(section, data).next(MAX_BYTES);
    }
}
