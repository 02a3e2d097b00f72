package dev.coracle;

import dev.coracle.ByteReader.MalformedException;
import dev.coracle.codec.Dialect;
import dev.coracle.node.Reply;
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
 * What differs from dialect to dialect in what is replicated: the bytes around the application's own in entries,
 * configuration changes and snapshots, and what a leader does about members and refuses.
 */
sealed interface DialectRules permits NativeRules, RaftRsRules {
    /** Whose bytes they are. */
    Dialect dialect();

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

    /** The time that a command's context says, or {@link EntryInfo#NO_TIME}. */
    long timeMillis(byte @Nullable [] context);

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
    ConfState initialConfiguration(ClusterFile file);

    /** By what a member finds its place among the others. */
    MembershipProtocol membership(Engine<?, ?, ?> engine);

    // ---- what a leader does and refuses

    /** Reserves an id for a new member, which no other one gets from this leader. */
    void reserveId(LocalNode local, String address, long incarnation, long deadlineNanos, Reply<Long> reply);

    /** The id for a node that asks for a ticket: a new one, unless the dialect knows the node again. */
    default void ticketId(LocalNode local, String address, long incarnation, long deadlineNanos, Reply<Long> reply) {
        reserveId(local, address, incarnation, deadlineNanos, reply);
    }

    /** Why a node cannot be added with an id and an address; null if it can. */
    @Nullable
    String additionFault(long id, String address, Replica.Membership members);

    /** Whether a joiner's vote waits until all voters keep up, and half of the voters cannot be removed at once. */
    boolean waitsForSilentVoters();

    /** Why a cluster of this dialect has no client sessions; null if it has. */
    default @Nullable String whyNoSessions() {
        return null;
    }

    /** Why members of this dialect have no incarnations; null if they have. */
    default @Nullable String whyNoIncarnations() {
        return null;
    }

    /** The rules of a dialect that the framework runs. */
    static DialectRules of(Dialect dialect, long random) {
        return switch (dialect) {
            case NATIVE -> NativeRules.INSTANCE;
            case RAFT_RS -> new RaftRsRules(random);
            case ETCD -> throw new IllegalArgumentException("dialect: ETCD is not run by the framework");
        };
    }
}
