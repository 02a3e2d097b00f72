package dev.coracle.internal.management.status;

import static dev.coracle.internal.management.status.JsonFields.unsigned;

import dev.coracle.RaftStatus;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Status;
import java.math.BigInteger;
import java.util.List;

/** Formats a member's status as JSON, as the Rust library raftify does in its {@code DebugNode} response. */
public final class StatusJson {
    private StatusJson() {}

    public static String of(RaftStatus status) {
        JsonFields progress = new JsonFields();
        status.progress().forEach(peer -> progress.with(Long.toUnsignedString(peer.id()), progress(peer)));
        JsonFields storage = new JsonFields()
                .with("hard_state", hardState(status.term(), status.vote(), status.commit()))
                .with("conf_state", configuration(status.configuration()))
                .with("snapshot", "index: " + status.snapshotIndex())
                .with("last_index", status.lastIndex());
        JsonFields log = new JsonFields()
                .with("committed", status.commit())
                .with("applied", status.applied())
                .with("persisted", status.lastIndex());
        return new JsonFields()
                .with("node_id", unsigned(status.id()))
                .with("leader_id", unsigned(status.leader()))
                .with("term", status.term())
                .with("storage", storage)
                .with("progress", progress)
                .with("raft_log", log)
                .toString();
    }

    private static JsonFields progress(Status.PeerProgress peer) {
        return new JsonFields()
                .with("matched", peer.match())
                .with("next_idx", peer.next())
                .with("paused", peer.paused())
                .with("pending_snapshot", peer.pendingSnapshot())
                .with("pending_request_snapshot", peer.requestedSnapshot())
                .with("recent_active", peer.recentlyActive())
                .with("commit_group_id", peer.commitGroup())
                .with("committed_index", peer.committed())
                .with("ins", "count: " + peer.inflightMessages() + ", full: " + peer.inflightFull())
                .with("state", peer.state().toString());
    }

    public static JsonFields hardState(long term, long vote, long commit) {
        return new JsonFields()
                .with("term", unsigned(term))
                .with("vote", unsigned(vote))
                .with("commit", commit);
    }

    public static JsonFields configuration(ConfState configuration) {
        return new JsonFields()
                .with("voters", ids(configuration.voters()))
                .with("learners", ids(configuration.learners()))
                .with("voters_outgoing", ids(configuration.votersOutgoing()))
                .with("learners_next", ids(configuration.learnersNext()));
    }

    private static List<BigInteger> ids(List<Long> ids) {
        return ids.stream().map(JsonFields::unsigned).toList();
    }
}
