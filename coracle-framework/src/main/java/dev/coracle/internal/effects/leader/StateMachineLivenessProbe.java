package dev.coracle.internal.effects.leader;

import dev.coracle.Caller;
import dev.coracle.Member;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.internal.rpc.RpcClientUtils;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Finds out how many of a group's voters have a responsive state machine. Raft itself cannot tell, because a member
 * whose state machine hangs still votes and stores entries. Used only on the state machine's thread.
 */
public final class StateMachineLivenessProbe {
    private static final Duration VALIDITY = Duration.ofSeconds(5);

    /**
     * The length of each voter's time slot for risky work, that is, work that could crash or hang the voter. The voters
     * take turns according to the wall clock, so that they do not all fail together. The second half of each slot is
     * unused, to allow for clock skew.
     */
    private static final long SLOT_MILLIS = 2000;

    private static final Duration REPLY_TIME = Duration.ofMillis(SLOT_MILLIS / 4);

    private final Supplier<List<Member>> members;
    private final Caller caller;
    private final EffectEntryProposer proposals;

    private List<CompletableFuture<byte[]>> replies = List.of();
    private long askedTerm;
    private long askedNanos;
    private long askedSlot;

    public StateMachineLivenessProbe(Supplier<List<Member>> members, Caller caller, EffectEntryProposer proposals) {
        this.members = members;
        this.caller = caller;
        this.proposals = proposals;
    }

    boolean isTimeForRisks(long term, long nowMillis) {
        List<Long> ids = voters().map(Member::id).sorted().toList();
        long slot = nowMillis / SLOT_MILLIS;
        if (ids.size() > 1
                && (slot % ids.size() != ids.indexOf(proposals.node().id())
                        || nowMillis % SLOT_MILLIS >= SLOT_MILLIS / 2)) {
            return false;
        }
        if (term != askedTerm || slot != askedSlot) {
            askedSlot = slot;
            ask(term);
        }
        return replies.stream().allMatch(CompletableFuture::isDone) || isOlderThan(REPLY_TIME);
    }

    double respondingPart(long term) {
        if (term != askedTerm || isOlderThan(VALIDITY)) {
            ask(term);
        }
        long others = replies.stream()
                .filter(reply -> reply.isDone() && !reply.isCompletedExceptionally())
                .count();
        return (others + 1.0) / (replies.size() + 1);
    }

    private void ask(long term) {
        askedTerm = term;
        askedNanos = proposals.timing().nanoTime();
        byte[] request = new ByteWriter().int64(1).int64(VALIDITY.toNanos()).toByteArray();
        replies = voters().filter(member -> member.id() != proposals.node().id())
                .map(member ->
                        RpcClientUtils.send(caller, 0, member.address(), CallKind.AWAIT_APPLIED, request, VALIDITY))
                .toList();
    }

    private boolean isOlderThan(Duration age) {
        return proposals.timing().nanoTime() - askedNanos > age.toNanos();
    }

    private Stream<Member> voters() {
        return members.get().stream().filter(member -> member.role() != Member.Role.LEARNER);
    }
}
