package dev.coracle.internal.effects.leader;

import dev.coracle.Caller;
import dev.coracle.Member;
import dev.coracle.internal.base.Ids;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.effects.state.EffectState;
import dev.coracle.internal.local.GroupContacts;
import dev.coracle.internal.local.NodeSlot;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.internal.rpc.Calls;
import dev.coracle.internal.settings.Timing;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Warns when another member's calendar differs from the leader's, since timers and keys follow that of whoever leads. It asks the
 * members only when somebody wants the status, so the warning appears in the next one. Thread-safe.
 */
public final class ClockCheck {
    private static final long TOLERANCE_MILLIS = 1_000;
    private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final EffectState state;
    private final NodeSlot node;
    private final Supplier<List<Member>> members;
    private final Caller caller;
    private final Timing timing;
    private final EffectThread worker;
    private final AtomicLong dueNanos;

    /** By how much each member is ahead at least; negative if it is behind. */
    private final Map<Long, Long> differences = new ConcurrentSkipListMap<>();

    public ClockCheck(
            EffectState state,
            Proposals proposals,
            Supplier<List<Member>> members,
            Caller caller,
            EffectThread worker) {
        this.state = state;
        this.node = proposals.node();
        this.members = members;
        this.caller = caller;
        this.timing = proposals.timing();
        this.worker = worker;
        dueNanos = new AtomicLong(timing.nanoTime());
    }

    public List<String> warnings() {
        if (!state.isUsed() || node.leader() != node.id()) {
            return List.of();
        }
        long due = dueNanos.get();
        long nowNanos = timing.nanoTime();
        if (nowNanos - due >= 0 && dueNanos.compareAndSet(due, nowNanos + PAUSE_NANOS)) {
            worker.schedule(this::askAll, 0);
        }
        return differences.entrySet().stream()
                .map(member -> "the clock of " + Ids.nameOf(member.getKey()) + " is "
                        + Math.abs(member.getValue()) / 1000 + " s "
                        + (member.getValue() > 0 ? "ahead of" : "behind")
                        + " the leader's; synchronize them, or timers and keys will be early or late")
                .toList();
    }

    private void askAll() {
        List<Member> others = members.get().stream()
                .filter(member -> member.id() != node.id())
                .toList();
        differences.keySet().retainAll(others.stream().map(Member::id).toList());
        others.forEach(this::ask);
    }

    private void ask(Member member) {
        long sentMillis = timing.clock().timeMillis();
        var unused = Calls.send(caller, 0, member.address(), CallKind.TIME, new byte[0], GroupContacts.TIMEOUT)
                .thenApply(Calls.decoding(member.address(), reply -> new ByteReader(reply).int64("time")))
                .whenComplete((theirs, failure) -> {
                    // The member has read its clock at some moment between the call and the reply.
                    long difference = failure != null
                            ? 0
                            : Math.min(0, theirs - sentMillis)
                                    + Math.max(0, theirs - timing.clock().timeMillis());
                    if (Math.abs(difference) > TOLERANCE_MILLIS) {
                        differences.put(member.id(), difference);
                    } else {
                        differences.remove(member.id());
                    }
                });
    }
}
