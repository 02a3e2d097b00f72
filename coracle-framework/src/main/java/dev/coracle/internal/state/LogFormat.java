package dev.coracle.internal.state;

import dev.coracle.Codec;
import dev.coracle.EntryInfo;
import dev.coracle.Member;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.ConfChangeCodec;
import dev.coracle.raft.ConfChangeV2;
import dev.coracle.raft.ConfState;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/** A dialect's encoding of entries, configuration changes and snapshot headers. */
public interface LogFormat {

    /** The codec for configuration changes. */
    ConfChangeCodec changes();

    /** The maximum number of bytes that an entry adds to an application command. */
    int overheadBytes();

    /** Wraps an application command as entry data. */
    byte[] wrap(byte[] command);

    /** The codec for commands that pass {@link #wrap} or {@link #decode}. It need not copy them if those do. */
    default <C> Codec<C> commandCodec(Codec<C> commands) {
        return commands;
    }

    /** Reads an entry's data. */
    Envelope decode(byte[] data) throws MalformedException;

    /** The context of the next configuration change that this node proposes; null if changes have none. */
    byte @Nullable [] nextContext();

    /**
     * The context of the next command that this node proposes.
     *
     * @param timeMillis the wall-clock time
     */
    byte[] commandContext(long timeMillis);

    /** Describes a command's entry to the state machine, with the time from its context if it has one. */
    EntryInfo entryInfo(long index, byte @Nullable [] context);

    /** Called on the applier thread after an entry is applied, with the entry's context, if any, and its result. */
    void applied(byte @Nullable [] context, @Nullable Object result);

    /** Encodes the context of a configuration change: the details of each member it names, in the same order. */
    Bytes changeContext(List<MemberTable.Details> known);

    /** Decodes the member details in a configuration change, by id. */
    SortedMap<Long, MemberTable.Details> memberUpdates(ConfChangeV2 change) throws MalformedException;

    /** Writes the header that precedes the application's state in a snapshot. */
    void writeHead(SnapshotHead head, OutputStream out) throws IOException;

    /**
     * Reads the header that precedes the application's state in a snapshot.
     *
     * @param configuration the snapshot's configuration
     * @param previous the member table that the snapshot replaces
     */
    SnapshotHead readHead(InputStream in, ConfState configuration, MemberTable previous) throws IOException;

    /** The configuration before the first entry; empty if the first entries define it. */
    ConfState initialConfiguration(List<Member> firstMembers);
}
