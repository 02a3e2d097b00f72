package dev.coracle.raft;

import java.util.List;
import java.util.StringJoiner;

/**
 * A point-in-time view of a Raft server's state.
 *
 * @param id the server's ID
 * @param hardState the server's term, vote and commit index
 * @param softState the server's known leader and its role
 * @param applied the highest index known to be applied
 * @param transferee the target of a leadership transfer in progress, or {@link RawNode#NONE}
 * @param configuration the current cluster configuration
 * @param unstableSize the encoded size of the entries that storage has not yet persisted
 * @param uncommittedSize on a leader, the size of the proposals that count against the uncommitted limit; otherwise 0
 * @param progress on a leader, the replication progress of each member, sorted by ID; otherwise empty
 */
public record Status(
        long id,
        HardState hardState,
        SoftState softState,
        long applied,
        long transferee,
        ConfState configuration,
        long unstableSize,
        long uncommittedSize,
        List<PeerProgress> progress) {
    /**
     * A leader's view of the replication progress of one member.
     *
     * @param id the member's ID
     * @param match the highest index known to match the leader's log
     * @param next the index of the next entry to send
     * @param state etcd's name for the replication state: probing, replicating or waiting for a snapshot
     * @param learner whether the member is a non-voting learner
     * @param paused whether sending is paused until the member responds
     * @param pendingSnapshot the index of the snapshot being sent, or 0
     * @param requestedSnapshot the minimum index of a snapshot that the member requested, or 0
     * @param committed the commit index that the member last reported, or 0
     * @param commitGroup the member's commit group, or 0
     * @param recentlyActive whether the member has responded since the last quorum check
     * @param inflightMessages the number of unacknowledged appends
     * @param inflightFull whether the limit for unacknowledged appends has been reached
     * @param text the progress as etcd formats it
     */
    public record PeerProgress(
            long id,
            long match,
            long next,
            String state,
            boolean learner,
            boolean paused,
            long pendingSnapshot,
            long requestedSnapshot,
            long committed,
            long commitGroup,
            boolean recentlyActive,
            int inflightMessages,
            boolean inflightFull,
            String text) {}

    static Status of(Server server) {
        Leader leading = server.leading();
        return new Status(
                server.id,
                server.hardState(),
                server.softState(),
                server.raftLog.applied(),
                leading == null ? RawNode.NONE : leading.transferee(),
                server.configuration().toConfState(),
                server.raftLog.unstable().encodedSize(),
                leading == null ? 0 : leading.uncommittedSize(),
                leading == null ? List.of() : leading.progress());
    }

    /** Returns this status as JSON in the format of etcd's raft library, with the members sorted by ID. */
    public String toJson() {
        StringJoiner members = new StringJoiner(",", "{", "}");
        for (PeerProgress peer : progress) {
            members.add("\"" + Long.toHexString(peer.id()) + "\":{\"match\":" + peer.match() + ",\"next\":"
                    + peer.next() + ",\"state\":\"" + peer.state() + "\"}");
        }
        return "{\"id\":\"" + Long.toHexString(id) + "\",\"term\":" + hardState.term() + ",\"vote\":\""
                + Long.toHexString(hardState.vote()) + "\",\"commit\":" + hardState.commit() + ",\"lead\":\""
                + Long.toHexString(softState.leader()) + "\",\"raftState\":\""
                + softState.role().etcdName() + "\",\"applied\":" + applied + ",\"progress\":" + members
                + ",\"leadtransferee\":\"" + Long.toHexString(transferee) + "\"}";
    }
}
