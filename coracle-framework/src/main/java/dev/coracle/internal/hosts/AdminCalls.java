package dev.coracle.internal.hosts;

import dev.coracle.internal.backup.RestoreStep;
import dev.coracle.internal.base.Done;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.catalogue.CatalogueCommand;
import dev.coracle.internal.hosts.admin.GroupAdmin;
import dev.coracle.internal.member.GroupCalls;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.internal.rpc.Receiver;
import dev.coracle.internal.rpc.RecoveryCall;
import dev.coracle.node.Clock;
import dev.coracle.node.Reply;
import dev.coracle.transport.grpc.CallHandler;
import java.util.concurrent.TimeUnit;

/** Answers the calls about the life of groups, and passes all others on. */
record AdminCalls(CallHandler next, long host, GroupAdmin admin, Clock clock) implements CallHandler {
    private static final long MAX_NANOS = TimeUnit.HOURS.toNanos(1);

    @Override
    public void handle(long from, int kind, byte[] request, Responder responder) {
        ByteReader in = new ByteReader(request);
        Reply<Done> done = PlacementCalls.answering(responder, nothing -> new byte[0]);
        try {
            switch (kind) {
                case CallKind.CREATE_GROUP ->
                    admin.creator().create(in.text("group"), in.text("type"), deadline(in), done);
                case CallKind.DELETE_GROUP ->
                    admin.deleter()
                            .delete(
                                    in.text("group"),
                                    deadline(in),
                                    PlacementCalls.answering(
                                            responder,
                                            found ->
                                                    new ByteWriter().bool(found).toByteArray()));
                case CallKind.RECOVER_GROUP ->
                    admin.recoverer()
                            .recover(
                                    in.text("group"),
                                    in.bool("dryRun"),
                                    deadline(in),
                                    PlacementCalls.answering(responder, RecoveryCall::encode));
                case CallKind.REPAIR_REPLICA -> {
                    String group = in.text("group");
                    long deadlineNanos = deadline(in);
                    if (Receiver.accepts(in, host, responder)) {
                        admin.repair().repair(group, deadlineNanos, done);
                    }
                }
                case CallKind.REPLICA_FACTS -> {
                    String group = in.text("group");
                    long waitNanos = deadline(in) - clock.nanoTime();
                    if (Receiver.accepts(in, host, responder)) {
                        var unused = admin.survivors()
                                .factsOf(group, Math.max(0, waitNanos))
                                .thenAccept(facts -> responder.answer(facts.encode()));
                    }
                }
                case CallKind.RESTORE -> restore(RestoreStep.read(in), in, responder, done);
                default -> next.handle(from, kind, request, responder);
            }
        } catch (MalformedException e) {
            GroupCalls.refuse(kind, e, responder);
        }
    }

    private void restore(RestoreStep step, ByteReader in, Responder responder, Reply<Done> done)
            throws MalformedException {
        if (!Receiver.accepts(in, host, responder)) {
            return;
        }
        try {
            if (step == RestoreStep.PLAN) {
                admin.restores()
                        .plan(
                                RestoreStep.Request.read(in),
                                deadline(in),
                                PlacementCalls.answering(responder, CatalogueCommand.CODEC::encode));
            } else if (step != RestoreStep.COMMIT) {
                admin.seeds().handle(step, in, done);
            } else if (CatalogueCommand.CODEC.decode(in.bytes("plan")) instanceof CatalogueCommand.Found plan) {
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

    @Override
    public boolean isEssential(int kind) {
        return next.isEssential(kind);
    }

    @Override
    public long reservedRequestBytes() {
        return next.reservedRequestBytes();
    }
}
