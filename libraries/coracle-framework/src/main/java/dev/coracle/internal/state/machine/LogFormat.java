package dev.coracle.internal.state.machine;

import dev.coracle.Codec;
import dev.coracle.EntryInfo;
import dev.coracle.Member;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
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

/**
 * Defines how entries, configuration changes and snapshot headers are encoded. There is one implementation for
 * Coracle's native format and one for raftify's.
 */
public interface LogFormat {

    /** Returns the codec for configuration changes. */
    ConfChangeCodec changes();

    /** Returns the maximum number of bytes that an entry adds to an application command. */
    int overheadBytes();

    /** Wraps an application command as entry data. */
    byte[] wrap(byte[] command);

    /**
     * Returns the codec for application commands in this log format. The default is {@code commands}. A format whose
     * {@link #wrap} and {@link #decode} already copy the bytes may return a variant that makes no defensive copies.
     */
    default <C> Codec<C> commandCodec(Codec<C> commands) {
        return commands;
    }

    /** Reads an entry's data. */
    EntryEnvelope decode(byte[] data) throws MalformedException;

    /**
     * Returns the entry context for the next configuration change that this node proposes, or null if this format uses
     * none.
     */
    byte @Nullable [] nextContext();

    /**
     * Returns the entry context for the next command that this node proposes.
     *
     * @param timeMillis the wall-clock time
     */
    byte[] commandContext(long timeMillis);

    /**
     * Returns the entry information that the state machine sees for a command, including the timestamp if the entry's
     * context has one.
     */
    EntryInfo entryInfo(long index, byte @Nullable [] context);

    /** Called on the applier thread after an entry is applied, with the entry's context, if any, and its result. */
    void applied(byte @Nullable [] context, @Nullable Object result);

    /**
     * Encodes the context of a configuration change. {@code known} has the details of the affected members, in the
     * order in which the change lists them.
     */
    Bytes changeContext(List<MemberTable.Details> known);

    /** Decodes the member details in a configuration change, by member ID. */
    SortedMap<Long, MemberTable.Details> memberUpdates(ConfChangeV2 change) throws MalformedException;

    /** Writes the header that precedes the application's state in a snapshot. */
    void writeHead(SnapshotHeader head, OutputStream out) throws IOException;

    /**
     * Reads the header that precedes the application's state in a snapshot.
     *
     * @param configuration the snapshot's configuration
     * @param previous the member table that the snapshot replaces
     */
    SnapshotHeader readHead(InputStream in, ConfState configuration, MemberTable previous) throws IOException;

    /**
     * Returns the Raft configuration that applies before the first log entry. It is empty if this format adds the
     * initial members through log entries.
     */
    ConfState initialConfiguration(List<Member> firstMembers);
}
