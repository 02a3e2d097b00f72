package dev.coracle.internal.hosts;

import dev.coracle.internal.hosts.backup.ConsistentBackupSender;
import dev.coracle.internal.hosts.catalogue.GroupCatalogue;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.client.HostRpcs;
import dev.coracle.internal.management.backup.BackupSender;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.rpc.RpcResponder;
import dev.coracle.internal.requests.rpc.RpcTable;
import dev.coracle.node.Clock;
import dev.coracle.node.RaftNode;
import dev.coracle.node.text.Reason;

/** Handles the calls with which clients read the cluster's catalogue of groups and back up a host's groups. */
record GroupBackupCallHandler(
        DeferredRaftNodeReference root, GroupCatalogue catalogue, ConsistentBackupSender cuts, Clock clock) {
    void addTo(RpcTable table) {
        table.on(
                BackupSender.RPC,
                (request, responder) -> responder.refuse(
                        Reason.IS_HOST.words() + " with many groups: take its backup with a HostClient"));
        table.on(HostRpcs.CATALOGUE, this::sendCatalogue);
        table.on(HostRpcs.KNOWN_CATALOGUE, (none, responder) -> sendKnownCatalogue(responder));
        table.on(
                HostRpcs.GROUP_CUT,
                (request, responder) -> cuts.handle(request, responder.orRefusal(responder::answer)));
    }

    /**
     * Responds with the catalogue of groups, after a linearizable read has ensured that it is up to date. A stale
     * catalogue could make the backup omit a new group that has already acknowledged writes.
     */
    private void sendCatalogue(long leftNanos, RpcResponder<GroupCatalogueState> responder) {
        RaftNode node = root.get();
        if (node == null) {
            responder.refuse(root.notRunning().text());
            return;
        }
        node.read(
                clock.nanoTime() + RpcTable.allowedNanos(leftNanos),
                responder.orRefusal(index -> responder.answer(catalogue.state())));
    }

    private void sendKnownCatalogue(RpcResponder<HostRpcs.KnownCatalogue> responder) {
        RaftNode node = root.get();
        if (node == null || !catalogue.state().hasAssignments()) {
            responder.refuse("it knows no group that can serve without a majority of the hosts");
        } else {
            responder.answer(new HostRpcs.KnownCatalogue(node.view().applied(), catalogue.state()));
        }
    }
}
