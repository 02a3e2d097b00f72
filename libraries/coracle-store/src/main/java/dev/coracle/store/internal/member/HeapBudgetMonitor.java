package dev.coracle.store.internal.member;

import dev.coracle.Heap;
import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.store.Store;
import dev.coracle.store.internal.client.StoreErrorMessagePrefix;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreResponse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Collects the heap sizes of all members for the {@link HeapAdmissionGate}. On the leader, it also compacts the store's
 * revision history when the history no longer fits in some member's heap. Followers collect the sizes too, so that they
 * can report a full store and are ready to lead. Used only on the thread that runs the member's periodic tasks.
 */
final class HeapBudgetMonitor {
    private static final Logger LOG = LoggerFactory.getLogger(Store.class);

    private static final long ASK_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * The shortened interval between requests for the members' heap sizes. It applies while some member has not been
     * asked yet. It also applies once {@link #URGENT_BYTES} have been written to the store since the last request,
     * because a member with a smaller heap may have started in the meantime.
     */
    private static final long URGENT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private static final long URGENT_BYTES = 16 << 20;
    private static final long WARNING_NANOS = TimeUnit.MINUTES.toNanos(5);
    private static final Duration DUTY_TIMEOUT = Duration.ofSeconds(1);

    /**
     * A command that changes nothing, in any version of the store. The leader proposes it as a barrier: once it is
     * applied, every command proposed before it has either been applied or will never be.
     */
    private static final Request BARRIER = new Request.Age(List.of());

    private final Raft<Request, StoreResponse, ?> raft;
    private final StoreStateMachine machine;
    private final HeapAdmissionGate gate;
    private final MemberHeapSizes heaps;

    /**
     * Whether this monitor is enabled. It is disabled if this member's heap size is unknown, as in most simulations.
     */
    private final boolean active;

    private long round;
    private long askedNanos;
    private long admittedWhenAsked;
    private long nextWarningNanos;
    private long warnedLimit;
    private CompletableFuture<?> catchingUp = CompletableFuture.completedFuture(true);
    private CompletableFuture<?> duty = CompletableFuture.completedFuture(true);

    HeapBudgetMonitor(
            Raft<Request, StoreResponse, ?> raft, StoreStateMachine machine, Heap own, boolean hosted, long nowNanos) {
        this.raft = raft;
        this.machine = machine;
        gate = machine.gate();
        heaps = new MemberHeapSizes(raft.id(), own, hosted);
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
        // Ask the members for their heap sizes only once a leader is known. Before that, the other members may not have
        // started.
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

    /**
     * Tells the {@code HeapAdmissionGate} how much heap the store may use on each member. Returns whether all members
     * have been asked for their heap sizes.
     */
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
        StoreCapacityUsage fullness = machine.fullness();
        HeapBudget tightest = fullness.tightest();
        if (tightest == null || !gate.hasCaughtUp()) {
            return;
        }
        if (fullness.isHeapFull() && nowNanos - nextWarningNanos >= 0) {
            nextWarningNanos = nowNanos + WARNING_NANOS;
            LOG.warn(
                    "{}{}",
                    StoreErrorMessagePrefix.FULL.words(),
                    StoreCapacityUsage.ofHeap(tightest, fullness.state()));
        }
        long limit = fullness.state().limits().liveBytes();
        if (limit > tightest.limitBytes() && limit != warnedLimit) {
            warnedLimit = limit;
            LOG.warn("{}", StoreCapacityUsage.ofLimit(tightest, limit));
        }
    }
}
