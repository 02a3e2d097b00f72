package dev.coracle.internal.requests.effects;

import dev.coracle.Member;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.requests.rpc.MemberRpcs;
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

    private final Supplier<List<Member>> members;
    private final Caller caller;
    private final EffectEntryProposer proposals;

    private List<CompletableFuture<Long>> replies = List.of();
    private long askedTerm;
    private long askedNanos;

    public StateMachineLivenessProbe(Supplier<List<Member>> members, Caller caller, EffectEntryProposer proposals) {
        this.members = members;
        this.caller = caller;
        this.proposals = proposals;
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
        var request = new MemberRpcs.AwaitApplied(1, VALIDITY.toNanos(), null, null, null);
        replies = voters().filter(member -> member.id() != proposals.node().id())
                .map(member -> MemberRpcs.AWAIT_APPLIED.call(caller, 0, member.address(), request, VALIDITY))
                .toList();
    }

    private boolean isOlderThan(Duration age) {
        return proposals.timing().nanoTime() - askedNanos > age.toNanos();
    }

    private Stream<Member> voters() {
        return members.get().stream().filter(member -> member.role() != Member.Role.LEARNER);
    }
}
