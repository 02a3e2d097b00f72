package dev.coracle.internal.hosts.replicas;

import dev.coracle.internal.foundation.settings.GroupResourceBudgets;
import dev.coracle.internal.foundation.settings.GroupResourceBudgets.EffectBudget;
import dev.coracle.node.NodeConfig;
import dev.coracle.node.SharedLimits;
import dev.coracle.node.transport.ByteBudget;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;

/** The memory budgets that a host's groups share, and the offsets at which the groups tick. Thread-safe. */
public final class HostResourceBudgets {
    /**
     * The number of phases over which a host staggers its groups' Raft ticks. Each phase is an offset within the tick
     * interval. The number is small because groups with the same offset are processed together and have their messages
     * batched. It is greater than one because two hosts that happened to tick at the same moment would otherwise cause
     * split votes in many groups at once.
     */
    private static final int PHASES = 2;

    /**
     * The upper bound of a host's default limit on the bytes of pending requests. It is four times the default for a
     * standalone member, because a single group may use only a quarter of the host's limit.
     */
    private static final long MAX_DEFAULT_PENDING_BYTES = 256 << 20;

    private static final long MAX_SESSION_BYTES = 512 << 20;

    private final SharedLimits limits;
    private final ByteBudget pending;
    private final ByteBudget sessions;
    private final Map<EffectBudget, ByteBudget> effects = new EnumMap<>(EffectBudget.class);
    private final long seed;

    /**
     * Creates the budgets of a host.
     *
     * @param heapBytes the size of the heap, or 0 if unknown
     * @param maxPendingBytes the limit on the pending requests of all groups, or 0 for a sixteenth of the heap
     * @param seed a random number, which must differ between hosts
     */
    public HostResourceBudgets(long heapBytes, long maxPendingBytes, long seed) {
        long byHeap = heapBytes == 0 ? MAX_DEFAULT_PENDING_BYTES : Math.min(heapBytes / 16, MAX_DEFAULT_PENDING_BYTES);
        long pendingBytes = maxPendingBytes == 0 ? byHeap : maxPendingBytes;
        this.limits = new SharedLimits(heapBytes, pendingBytes);
        this.pending = new ByteBudget(pendingBytes);
        this.sessions = new ByteBudget(heapBytes == 0 ? MAX_SESSION_BYTES : Math.min(heapBytes / 8, MAX_SESSION_BYTES));
        long effectBytes = heapBytes == 0 ? MAX_SESSION_BYTES : heapBytes / 4;
        for (EffectBudget budget : EffectBudget.values()) {
            effects.put(
                    budget,
                    new ByteBudget(
                            switch (budget) {
                                case BACKLOG, TIMERS, UNEXPIRED_KEYS -> effectBytes;
                                case ALL_KEYS -> effectBytes / 2 * 3;
                                case SHRINKABLE_KEYS -> effectBytes / 2;
                            }));
        }
        this.seed = seed;
    }

    /** Opens a replica's share of the memory budget for client sessions. */
    public ByteBudget.Share openSessions() {
        return sessions.open(0);
    }

    /**
     * Returns the memory limits and the tick offset for a replica of the group with the given ID. They can be reused
     * when the replica restarts.
     */
    public GroupResourceBudgets forGroup(long groupId) {
        double slot = new SplittableRandom(seed + groupId).nextInt(PHASES);
        double phase = (new SplittableRandom(seed).nextDouble() + slot) / PHASES;
        return new GroupResourceBudgets() {
            @Override
            public void configure(NodeConfig.Builder node) {
                node.sharedLimits(limits).failoverRotation((int) groupId).tickPhase(phase);
            }

            @Override
            public ByteBudget.Share openPending(long largestRequestBytes) {
                return pending.open(largestRequestBytes);
            }

            @Override
            public ByteBudget.Share openEffects(EffectBudget budget) {
                return Objects.requireNonNull(effects.get(budget)).open(0);
            }
        };
    }
}
