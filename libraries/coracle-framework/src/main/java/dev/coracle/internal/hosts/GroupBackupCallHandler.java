package dev.coracle.internal.hosts;

import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.hosts.backup.CatalogueRpcCodec;
import dev.coracle.internal.hosts.backup.ConsistentBackupRequest;
import dev.coracle.internal.hosts.backup.ConsistentBackupSender;
import dev.coracle.internal.hosts.catalogue.GroupCatalogue;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.rpc.CallKind;
import dev.coracle.node.Clock;
import dev.coracle.node.RaftNode;
import dev.coracle.node.text.Phrase;
import dev.coracle.transport.tcp.internal.spi.CallHandler.Responder;
import java.util.concurrent.TimeUnit;

/** Handles the calls with which clients read the cluster's catalogue of groups and back up a host's groups. */
record GroupBackupCallHandler(
        DeferredRaftNodeReference root, GroupCatalogue catalogue, ConsistentBackupSender cuts, Clock clock) {
    private static final long MAX_READ_NANOS = TimeUnit.HOURS.toNanos(1);

    void addTo(HostRpcDispatcher table) {
        table.on(
                CallKind.BACKUP,
                (in, responder) -> responder.refuse(
                        Phrase.IS_HOST.words() + " with many groups: take its backup with a HostClient"));
        table.on(CallKind.CATALOGUE, this::sendCatalogue);
        table.on(CallKind.KNOWN_CATALOGUE, (in, responder) -> sendKnownCatalogue(responder));
        table.on(CallKind.GROUP_CUT, this::cut);
    }

    private void cut(ByteReader in, Responder responder) throws MalformedException {
        cuts.handle(
                ConsistentBackupRequest.decode(in.rest()),
                ReplyCallbackFactory.of(responder::answer, failure -> responder.refuse(failure.text())));
    }

    /**
     * Responds with the catalogue of groups, after a linearizable read has ensured that it is up to date. A stale
     * catalogue could make the backup omit a new group that has already acknowledged writes.
     */
    private void sendCatalogue(ByteReader in, Responder responder) throws MalformedException {
        long leftNanos = in.int64("leftNanos");
        RaftNode node = root.get();
        if (node == null) {
            responder.refuse(root.notRunning().text());
            return;
        }
        node.read(
                clock.nanoTime() + Math.max(1, Math.min(leftNanos, MAX_READ_NANOS)),
                ReplyCallbackFactory.of(
                        index -> responder.answer(CatalogueRpcCodec.response(catalogue.state())),
                        failure -> responder.refuse(failure.text())));
    }

    private void sendKnownCatalogue(Responder responder) {
        RaftNode node = root.get();
        if (node == null || !catalogue.state().hasAssignments()) {
            responder.refuse("it knows no group that can serve without a majority of the hosts");
        } else {
            responder.answer(new ByteWriter()
                    .int64(node.view().applied())
                    .bytes(catalogue.state().forClients().encode())
                    .toByteArray());
        }
    }
}
