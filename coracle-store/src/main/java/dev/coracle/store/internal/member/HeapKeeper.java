package dev.coracle.store.internal.member;

import dev.coracle.Heap;
import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.store.Store;
import dev.coracle.store.internal.client.Refusal;
import dev.coracle.store.internal.model.Reply;
import dev.coracle.store.internal.model.Request;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells a member's {@link GrowthGate} of all heaps, and while the member leads, compacts a history that outgrows one. Followers
 * ask too, so that they know whether growth is refused, and are prepared to lead. Confined to the member's ticker.
 */
final class HeapKeeper {
    private static final Logger LOG = LoggerFactory.getLogger(Store.class);

    private static final long ASK_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The pause while a member has not been asked, or after writes of {@link #URGENT_BYTES}: one may just have started. */
    private static final long URGENT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private static final long URGENT_BYTES = 16 << 20;
    private static final long WARNING_NANOS = TimeUnit.MINUTES.toNanos(5);
    private static final Duration DUTY_TIMEOUT = Duration.ofSeconds(1);

    /** Changes nothing, in any version. When it is applied, so are all earlier commands that ever will be. */
    private static final Request BARRIER = new Request.Age(List.of());

    private final Raft<Request, Reply, ?> raft;
    private final StoreMachine machine;
    private final GrowthGate gate;
    private final MemberHeaps heaps;

    /** False in a world without a heap, such as most simulations. */
    private final boolean active;

    private long round;
    private long askedNanos;
    private long admittedWhenAsked;
    private long nextWarningNanos;
    private long warnedLimit;
    private CompletableFuture<?> catchingUp = CompletableFuture.completedFuture(true);
    private CompletableFuture<?> duty = CompletableFuture.completedFuture(true);

    HeapKeeper(Raft<Request, Reply, ?> raft, StoreMachine machine, Heap own, boolean hosted, long nowNanos) {
        this.raft = raft;
        this.machine = machine;
        gate = machine.gate();
        heaps = new MemberHeaps(raft.id(), own, hosted);
        active = own.isKnown();
        askedNanos = nowNanos - ASK_NANOS;
        nextWarningNanos = nowNanos;
        if (active) {
            var unused = updateBudgets();
            gate.open(raft::isLeader);
        }
    }

    void tick(long nowNanos) {
        if (!active) {
            return;
        }
        boolean allAsked = updateBudgets();
        long admitted = gate.admitted();
        boolean urgent = !allAsked || admitted - admittedWhenAsked >= URGENT_BYTES;
        // Without a leader, the others may not have started yet.
        if (nowNanos - askedNanos >= (urgent ? URGENT_NANOS : ASK_NANOS)
                && raft.leader().isPresent()) {
            askedNanos = nowNanos;
            admittedWhenAsked = admitted;
            long number = round++;
            var unused = raft.reports().thenAccept(reports -> heaps.note(number, reports));
        }
        if (!gate.hasCaughtUp() && catchingUp.isDone() && raft.leader().isPresent()) {
            catchingUp = raft.read(unused -> true).thenRun(gate::onCaughtUp);
        }
        if (!raft.isLeader()) {
            gate.settle(admitted);
        } else if (duty.isDone() && machine.isReady()) {
            makeRoom(admitted);
        }
        warn(nowNanos);
    }

    /** Returns whether all members have been asked. */
    private boolean updateBudgets() {
        List<Member> members = raft.members();
        boolean allAsked = heaps.hasAsked(members);
        gate.setBudgets(heaps.budgets(members), allAsked);
        return allAsked;
    }

    private void makeRoom(long admitted) {
        long revision = gate.compactionDue(machine.state());
        if (gate.takeHeldBack() || revision != 0) {
            duty = raft.propose(revision == 0 ? BARRIER : new Request.Compact(revision), DUTY_TIMEOUT)
                    .thenRun(() -> gate.settle(admitted));
        }
    }

    private void warn(long nowNanos) {
        Fullness fullness = machine.fullness();
        HeapBudget tightest = fullness.tightest();
        if (tightest == null || !gate.hasCaughtUp()) {
            return;
        }
        if (fullness.isHeapFull() && nowNanos - nextWarningNanos >= 0) {
            nextWarningNanos = nowNanos + WARNING_NANOS;
            LOG.warn("{}{}", Refusal.FULL.words(), Fullness.ofHeap(tightest, fullness.state()));
        }
        long limit = fullness.state().limits().liveBytes();
        if (limit > tightest.limitBytes() && limit != warnedLimit) {
            warnedLimit = limit;
            LOG.warn("{}", Fullness.ofLimit(tightest, limit));
        }
    }
}
