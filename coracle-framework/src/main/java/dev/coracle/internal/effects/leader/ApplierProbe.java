package dev.coracle.internal.effects.leader;

import dev.coracle.Caller;
import dev.coracle.Member;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.internal.rpc.Calls;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Finds out how many of a group's state machines respond. A member whose machine hangs still votes and stores entries. Applier thread only. */
public final class ApplierProbe {
    private static final Duration VALIDITY = Duration.ofSeconds(5);

    private final Supplier<List<Member>> members;
    private final Caller caller;
    private final Proposals proposals;

    private List<CompletableFuture<byte[]>> replies = List.of();
    private long askedTerm;
    private long askedNanos;

    public ApplierProbe(Supplier<List<Member>> members, Caller caller, Proposals proposals) {
        this.members = members;
        this.caller = caller;
        this.proposals = proposals;
    }

    double respondingPart(long term) {
        long nowNanos = proposals.timing().nanoTime();
        if (term != askedTerm || nowNanos - askedNanos > VALIDITY.toNanos()) {
            askedTerm = term;
            askedNanos = nowNanos;
            byte[] request = new ByteWriter().int64(1).int64(VALIDITY.toNanos()).toByteArray();
            replies = members.get().stream()
                    .filter(member -> member.id() != proposals.node().id() && member.role() != Member.Role.LEARNER)
                    .map(member -> Calls.send(caller, 0, member.address(), CallKind.AWAIT_APPLIED, request, VALIDITY))
                    .toList();
        }
        long others = replies.stream()
                .filter(reply -> reply.isDone() && !reply.isCompletedExceptionally())
                .count();
        return (others + 1.0) / (replies.size() + 1);
    }
}
