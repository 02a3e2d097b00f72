package dev.coracle.internal.hosts;

import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.hosts.admin.GroupAdminOperations;
import dev.coracle.internal.hosts.admin.GroupRecoverer;
import dev.coracle.internal.hosts.backup.RestoreStep;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand;
import dev.coracle.internal.hosts.client.HostRpcs;
import dev.coracle.internal.requests.rpc.RpcResponder;
import dev.coracle.internal.requests.rpc.RpcTable;
import dev.coracle.node.Clock;
import dev.coracle.node.Reply;

/** Handles the calls that create, delete, repair, recover and restore groups. */
record GroupAdminCallHandler(GroupAdminOperations admin, Clock clock) {
    void addTo(RpcTable table) {
        table.on(
                HostRpcs.CREATE_GROUP,
                (request, responder) -> admin.creator()
                        .create(
                                request.group(),
                                request.type(),
                                deadline(request.leftNanos()),
                                responder.asHostReply()));
        table.on(
                HostRpcs.DELETE_GROUP,
                (request, responder) -> admin.deleter()
                        .delete(
                                request.group(),
                                Boolean.TRUE.equals(request.keepsUndelivered()),
                                deadline(request.leftNanos()),
                                responder.asHostReply()));
        table.on(
                HostRpcs.RECOVER_GROUP,
                (request, responder) -> admin.recoverer()
                        .recover(
                                request.group(),
                                request.dryRun(),
                                deadline(request.leftNanos()),
                                responder.asHostReply()));
        table.on(
                HostRpcs.REPAIR_REPLICA,
                (request, responder) ->
                        admin.repair().repair(request.group(), deadline(request.leftNanos()), responder.asHostReply()));
        table.on(
                HostRpcs.GAPS,
                (request, responder) ->
                        admin.gaps().find(request.accepts(), deadline(request.leftNanos()), responder.asHostReply()));
        table.on(GroupRecoverer.REPLICA_FACTS, (request, responder) -> {
            var unused = admin.survivors()
                    .factsOf(request.group(), RpcTable.allowedNanos(request.leftNanos()))
                    .thenAccept(responder::answer);
        });
        table.on(
                HostRpcs.RESTORE,
                (call, responder) -> restore(call.step(), new ByteReader(call.arguments()), responder));
    }

    private void restore(RestoreStep step, ByteReader in, RpcResponder<byte[]> responder) throws MalformedException {
        Reply<byte[]> reply = responder.asHostReply();
        Reply<VoidResult> done = ReplyCallbackFactory.onDone(reply, none -> reply.done(new byte[0]));
        if (step == RestoreStep.PLAN) {
            admin.restores()
                    .plan(
                            RestoreStep.Request.read(in),
                            deadline(in.int64("leftNanos")),
                            ReplyCallbackFactory.onDone(
                                    reply, plan -> reply.done(GroupCatalogueCommand.CODEC.encode(plan))));
        } else if (step == RestoreStep.TERMS) {
            responder.answer(admin.survivors().terms());
        } else if (step != RestoreStep.COMMIT) {
            admin.seeds().handle(step, in, done);
        } else if (GroupCatalogueCommand.CODEC.decode(in.bytes("plan")) instanceof GroupCatalogueCommand.Found plan) {
            admin.restores().commit(plan, deadline(in.int64("leftNanos")), done);
        } else {
            throw new MalformedException("plan", "another command was found");
        }
    }

    private long deadline(long leftNanos) {
        return clock.nanoTime() + RpcTable.allowedNanos(leftNanos);
    }
}
