package dev.coracle.raft;

/**
 * The type of a Raft message. Each constant corresponds to one record in {@link Message}. The ordinals are the numbers
 * on the wire.
 */
public enum MessageType {
    /** A local message that makes the server start an election. */
    HUP("MsgHup", true, false),
    /** A local message that makes the leader send heartbeats. */
    BEAT("MsgBeat", true, false),
    /** A proposal of entries for the leader to append. */
    PROPOSE("MsgProp", false, false),
    /** The AppendEntries request, which replicates log entries (§5.3). */
    APPEND("MsgApp", false, false),
    /** The response to an {@link #APPEND} or {@link #INSTALL_SNAPSHOT} request. */
    APPEND_REPLY("MsgAppResp", false, true),
    /** The RequestVote request of a candidate (§5.2). */
    VOTE("MsgVote", false, false),
    /** The response to a {@link #VOTE} request. */
    VOTE_REPLY("MsgVoteResp", false, true),
    /** The InstallSnapshot request, which sends a snapshot to a lagging follower (§7). */
    INSTALL_SNAPSHOT("MsgSnap", false, false),
    /** A leader's heartbeat, which also carries the commit index and confirms pending reads. */
    HEARTBEAT("MsgHeartbeat", false, false),
    /** The response to a {@link #HEARTBEAT}. */
    HEARTBEAT_REPLY("MsgHeartbeatResp", false, true),
    /** A local report that the transport could not deliver a message to a peer. */
    UNREACHABLE("MsgUnreachable", true, true),
    /** A local report of whether a snapshot transfer to a peer succeeded. */
    SNAPSHOT_STATUS("MsgSnapStatus", true, false),
    /** A local message that makes the leader step down unless it has recently heard from a quorum. */
    CHECK_QUORUM("MsgCheckQuorum", true, false),
    /** A request to transfer leadership to the sender (thesis §3.10). */
    TRANSFER_LEADER("MsgTransferLeader", false, false),
    /** A leader's instruction to the receiver to start an election immediately (thesis §3.10). */
    TIMEOUT_NOW("MsgTimeoutNow", false, false),
    /** A request to the leader for a read index, for a linearizable read (thesis §6.4). */
    READ_INDEX("MsgReadIndex", false, false),
    /** The response to a {@link #READ_INDEX} request. */
    READ_INDEX_REPLY("MsgReadIndexResp", false, true),
    /** A request that asks whether the receiver would grant a vote (thesis §9.6). */
    PRE_VOTE("MsgPreVote", false, false),
    /** The response to a {@link #PRE_VOTE} request. */
    PRE_VOTE_REPLY("MsgPreVoteResp", false, true),
    /** A request to the storage thread to persist entries, a hard state or a snapshot. */
    STORAGE_APPEND("MsgStorageAppend", true, false),
    /** The storage thread's confirmation that the data is durable. */
    STORAGE_APPEND_REPLY("MsgStorageAppendResp", true, true),
    /** A request to the apply thread to apply committed entries. */
    STORAGE_APPLY("MsgStorageApply", true, false),
    /** The apply thread's confirmation that the entries have been applied. */
    STORAGE_APPLY_REPLY("MsgStorageApplyResp", true, true),
    /** A message that makes a follower forget its leader, so that it can vote before the leader's lease expires. */
    FORGET_LEADER("MsgForgetLeader", false, false);

    private final String etcdName;
    private final boolean local;
    private final boolean response;

    MessageType(String etcdName, boolean local, boolean response) {
        this.etcdName = etcdName;
        this.local = local;
        this.response = response;
    }

    /** Returns the name that etcd uses for this constant in logs and status output. */
    public String etcdName() {
        return etcdName;
    }

    /** Returns true if messages of this type are internal to a node, and must never be accepted from the network. */
    public boolean isLocal() {
        return local;
    }

    /** Returns true if messages of this type are responses, which are rejected if they come from an unknown sender. */
    public boolean isResponse() {
        return response;
    }
}
