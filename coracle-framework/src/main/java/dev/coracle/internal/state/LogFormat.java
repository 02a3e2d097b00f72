package dev.coracle.internal.state;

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

/** How a dialect encodes what surrounds the application's bytes in entries, configuration changes and snapshots. */
public interface LogFormat {

    /** How configuration changes are written. */
    ConfChangeCodec changes();

    /** The most bytes that an entry has besides the application's command. */
    int overheadBytes();

    /** The data of an entry with a command of the application. */
    byte[] wrap(byte[] command);

    /** Reads an entry's data. */
    Envelope decode(byte[] data) throws MalformedException;

    /** The context of the next configuration change that this node proposes; null if changes have none. */
    byte @Nullable [] nextContext();

    /**
     * The context of the next command that this node proposes.
     *
     * @param timeMillis the calendar's time
     */
    byte[] commandContext(long timeMillis);

    /** Describes a command's entry to the state machine, with the time from its context if it has one. */
    EntryInfo entryInfo(long index, byte @Nullable [] context);

    /**
     * An entry was applied. The applier's.
     *
     * @param context the entry's; null for none
     * @param result what came of it
     */
    void applied(byte @Nullable [] context, @Nullable Object result);

    /** The context of a configuration change, which says something of each member that it names, in its order. */
    Bytes changeContext(List<MemberTable.Known> known);

    /** What a configuration change says of the members that it names. */
    SortedMap<Long, MemberTable.Known> news(ConfChangeV2 change) throws MalformedException;

    /** Writes what stands before the application's state in a snapshot. */
    void writeHead(SnapshotHead head, OutputStream out) throws IOException;

    /**
     * Reads what stands before the application's state in a snapshot.
     *
     * @param configuration the snapshot's
     * @param before the member table that the snapshot replaces
     */
    SnapshotHead readHead(InputStream in, ConfState configuration, MemberTable before) throws IOException;

    /** The configuration before the first entry; empty where the first entries say it. */
    ConfState initialConfiguration(List<Member> firstMembers);
}
