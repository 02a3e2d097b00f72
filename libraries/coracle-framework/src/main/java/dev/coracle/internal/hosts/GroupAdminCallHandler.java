package dev.coracle.internal.hosts;

import dev.coracle.DeletionReport;
import dev.coracle.effects.GapReport;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.hosts.admin.GroupAdminOperations;
import dev.coracle.internal.hosts.backup.RestoreStep;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand;
import dev.coracle.internal.hosts.client.RecoverGroupResponse;
import dev.coracle.internal.requests.effects.EffectReportCodec;
import dev.coracle.internal.requests.rpc.CallKind;
import dev.coracle.internal.requests.rpc.ReceiverIdCheck;
import dev.coracle.node.Clock;
import dev.coracle.node.Reply;
import dev.coracle.transport.tcp.internal.spi.CallHandler.Responder;
import java.util.concurrent.TimeUnit;

/** Handles the calls that create, delete, repair, recover and restore groups. */
record GroupAdminCallHandler(long host, GroupAdminOperations admin, Clock clock) {
    private static final long MAX_NANOS = TimeUnit.HOURS.toNanos(1);

    void addTo(HostRpcDispatcher table) {
        table.on(CallKind.CREATE_GROUP, this::create);
        table.on(CallKind.DELETE_GROUP, this::delete);
        table.on(CallKind.RECOVER_GROUP, this::recover);
        table.on(CallKind.REPAIR_REPLICA, this::repair);
        table.on(CallKind.REPLICA_FACTS, this::sendFacts);
        table.on(CallKind.RESTORE, this::restore);
        table.on(CallKind.GAPS, this::findGaps);
    }

    private void create(ByteReader in, Responder responder) throws MalformedException {
        admin.creator()
                .create(in.text("group"), in.text("type"), deadline(in), HostRpcDispatcher.confirming(responder));
    }

    private void delete(ByteReader in, Responder responder) throws MalformedException {
        Reply<DeletionReport> reply = HostRpcDispatcher.answering(responder, EffectReportCodec::encode);
        admin.deleter().delete(in.text("group"), deadline(in), reply);
    }

    private void findGaps(ByteReader in, Responder responder) throws MalformedException {
        Reply<GapReport> reply = HostRpcDispatcher.answering(responder, EffectReportCodec::encode);
        admin.gaps().find(in.bool("accepts"), deadline(in), reply);
    }

    private void recover(ByteReader in, Responder responder) throws MalformedException {
        admin.recoverer()
                .recover(
                        in.text("group"),
                        in.bool("dryRun"),
                        deadline(in),
                        HostRpcDispatcher.answering(responder, RecoverGroupResponse::encode));
    }

    private void repair(ByteReader in, Responder responder) throws MalformedException {
        String group = in.text("group");
        long deadlineNanos = deadline(in);
        if (ReceiverIdCheck.accepts(in, host, responder)) {
            admin.repair().repair(group, deadlineNanos, HostRpcDispatcher.confirming(responder));
        }
    }

    private void sendFacts(ByteReader in, Responder responder) throws MalformedException {
        String group = in.text("group");
        long waitNanos = deadline(in) - clock.nanoTime();
        if (ReceiverIdCheck.accepts(in, host, responder)) {
            var unused = admin.survivors()
                    .factsOf(group, Math.max(0, waitNanos))
                    .thenAccept(facts -> responder.answer(facts.encode()));
        }
    }

    private void restore(ByteReader in, Responder responder) throws MalformedException {
        RestoreStep step = RestoreStep.read(in);
        Reply<VoidResult> done = HostRpcDispatcher.confirming(responder);
        if (!ReceiverIdCheck.accepts(in, host, responder)) {
            return;
        }
        try {
            if (step == RestoreStep.PLAN) {
                admin.restores()
                        .plan(
                                RestoreStep.Request.read(in),
                                deadline(in),
                                HostRpcDispatcher.answering(responder, GroupCatalogueCommand.CODEC::encode));
            } else if (step == RestoreStep.TERMS) {
                responder.answer(admin.survivors().terms());
            } else if (step != RestoreStep.COMMIT) {
                admin.seeds().handle(step, in, done);
            } else if (GroupCatalogueCommand.CODEC.decode(in.bytes("plan"))
                    instanceof GroupCatalogueCommand.Found plan) {
                admin.restores().commit(plan, deadline(in), done);
            } else {
                throw new MalformedException("plan", "another command was found");
            }
        } catch (IllegalArgumentException e) {
            throw new MalformedException("restore", String.valueOf(e.getMessage()));
        }
    }

    private long deadline(ByteReader in) throws MalformedException {
        return clock.nanoTime() + Math.max(1, Math.min(in.int64("leftNanos"), MAX_NANOS));
    }
}
