package dev.coracle.internal.hosts;

import dev.coracle.internal.backup.BackupSender;
import dev.coracle.internal.backup.CatalogueReply;
import dev.coracle.internal.backup.CutRequest;
import dev.coracle.internal.backup.CutSender;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.catalogue.Catalogue;
import dev.coracle.internal.hosts.replicas.ReplicaSet;
import dev.coracle.internal.hosts.replicas.ReplicaSlot;
import dev.coracle.internal.local.NodeSlot;
import dev.coracle.internal.member.GroupCalls;
import dev.coracle.internal.member.GroupEngine;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.node.Clock;
import dev.coracle.node.RaftNode;
import dev.coracle.transport.grpc.CallHandler;
import java.util.concurrent.TimeUnit;

/**
 * Sends the catalogue and the backups of a host's groups to clients, and passes all other calls on.
 *
 * @param next the root group's handler
 */
record GroupBackups(
        CallHandler next,
        NodeSlot root,
        Catalogue catalogue,
        ReplicaSet replicas,
        BackupSender sender,
        CutSender cuts,
        Clock clock)
        implements CallHandler {
    private static final long MAX_READ_NANOS = TimeUnit.HOURS.toNanos(1);

    @Override
    public void handle(long from, int kind, byte[] request, Responder responder) {
        try {
            switch (kind) {
                case CallKind.BACKUP ->
                    responder.refuse("this is a RaftHost with many groups: take its backup with a HostClient");
                case CallKind.CATALOGUE -> sendCatalogue(new ByteReader(request), responder);
                case CallKind.GROUP_CUT ->
                    cuts.handle(
                            CutRequest.decode(request),
                            Replies.of(responder::answer, failure -> responder.refuse(failure.text())));
                case CallKind.GROUP_BACKUP -> sendGroup(new ByteReader(request), responder);
                default -> next.handle(from, kind, request, responder);
            }
        } catch (MalformedException e) {
            GroupCalls.refuse(kind, e, responder);
        }
    }

    /** Reads linearizably, or a backup could miss a group that has acknowledged writes. */
    private void sendCatalogue(ByteReader in, Responder responder) throws MalformedException {
        long leftNanos = in.int64("leftNanos");
        boolean hasEffects = replicas.hasEffects() || (in.hasMore() && replicas.hasUnknownTypes());
        if (hasEffects && !in.hasMore()) {
            responder.refuse(
                    "the groups have effects, and this tool would not back them up at one moment: use that of the hosts' version");
            return;
        }
        RaftNode node = root.get();
        if (node == null) {
            responder.refuse(root.notRunning().text());
            return;
        }
        node.read(
                clock.nanoTime() + Math.max(1, Math.min(leftNanos, MAX_READ_NANOS)),
                Replies.of(
                        index -> responder.answer(new CatalogueReply(catalogue.state(), hasEffects).encode()),
                        failure -> responder.refuse(failure.text())));
    }

    private void sendGroup(ByteReader in, Responder responder) throws MalformedException {
        ReplicaSlot slot = replicas.slot(in.text("group"));
        GroupEngine<?, ?, ?> replica = slot == null ? null : slot.serving();
        sender.handle(replica == null ? null : replica.backups(), in, responder);
    }

    @Override
    public boolean isEssential(int kind) {
        return next.isEssential(kind);
    }

    @Override
    public long reservedRequestBytes() {
        return next.reservedRequestBytes();
    }
}
