package dev.coracle.raft;

import java.util.ArrayList;
import java.util.List;

/** Sets up the initial membership of a new cluster; see {@link RawNode#bootstrap}. */
public final class Bootstrap {
    private Bootstrap() {}

    /**
     * An initial member of a new cluster.
     *
     * @param id the member's ID
     * @param context application data, such as the member's address, which is stored in the log entry that adds the
     *     member
     * @param learner whether the member is a non-voting learner; voters must be listed before learners
     */
    public record Peer(long id, Bytes context, boolean learner) {
        /** Creates an initial member that is a voter. */
        public Peer(long id, Bytes context) {
            this(id, context, false);
        }

        ConfChangeType change() {
            return learner ? ConfChangeType.ADD_LEARNER_NODE : ConfChangeType.ADD_NODE;
        }
    }

    static void run(Server server, List<Peer> peers) {
        if (peers.isEmpty()) {
            throw new IllegalArgumentException("must provide at least one peer to Bootstrap");
        }
        if (server.raftLog.lastIndex() != 0) {
            throw new IllegalStateException("can't bootstrap a nonempty Storage");
        }
        server.becomeFollower(1, RawNode.NONE);
        List<Entry> entries = new ArrayList<>(peers.size());
        for (Peer peer : peers) {
            ConfChange change = new ConfChange(0, peer.change(), peer.id(), peer.context());
            entries.add(new Entry(1, entries.size() + 1, EntryType.CONF_CHANGE, server.config.codec.encode(change)));
        }
        // Commit the entries without replication, which is safe because every initial member writes the same entries.
        server.raftLog.append(entries);
        server.raftLog.commitTo(entries.size());
        // Apply the initial membership now, so that the server knows its peers and can vote. The same changes are
        // applied again from the log before the server can campaign, which is harmless.
        for (Peer peer : peers) {
            try {
                server.apply(ConfChangeV2.of(new ConfChangeSingle(peer.change(), peer.id())));
            } catch (InvalidConfChangeException invalid) {
                throw Check.fail("cannot add peer %x: %s", peer.id(), invalid.getMessage());
            }
        }
    }
}
