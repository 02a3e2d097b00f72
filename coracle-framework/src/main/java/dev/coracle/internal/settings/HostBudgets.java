package dev.coracle.internal.settings;

import dev.coracle.internal.settings.GroupBudgets.EffectBudget;
import dev.coracle.node.NodeConfig;
import dev.coracle.node.SharedLimits;
import dev.coracle.node.transport.ByteBudget;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;

/** The memory limits that the groups of a host share, and the phases of their ticks. Thread-safe. */
public final class HostBudgets {
    /**
     * The number of moments within a tick at which a host's groups tick. Groups of one phase share a round and a frame.
     * With a single phase, two hosts whose ticks happen to coincide would split the votes of many groups at once.
     */
    private static final int PHASES = 2;

    /** Four times the default of a single member, since one group gets a quarter. */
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
     * @param heapBytes the size of the heap, or 0 if it is not known
     * @param maxPendingBytes the limit for the requests of all groups, or 0 for a sixteenth of the heap
     * @param seed a random number, which must differ between hosts
     */
    public HostBudgets(long heapBytes, long maxPendingBytes, long seed) {
        long byHeap = heapBytes == 0 ? MAX_DEFAULT_PENDING_BYTES : Math.min(heapBytes / 16, MAX_DEFAULT_PENDING_BYTES);
        long pendingBytes = maxPendingBytes == 0 ? byHeap : maxPendingBytes;
        this.limits = new SharedLimits(heapBytes, pendingBytes);
        this.pending = new ByteBudget(pendingBytes);
        this.sessions = new ByteBudget(heapBytes == 0 ? MAX_SESSION_BYTES : Math.min(heapBytes / 8, MAX_SESSION_BYTES));
        long effectBytes = heapBytes == 0 ? MAX_SESSION_BYTES : heapBytes / 4;
        for (EffectBudget budget : EffectBudget.values()) {
            effects.put(budget, new ByteBudget(budget == EffectBudget.ALL_KEYS ? effectBytes / 2 * 3 : effectBytes));
        }
        this.seed = seed;
    }

    /** Opens a replica's share of the heap that client sessions may take. */
    public ByteBudget.Share openSessions() {
        return sessions.open(0);
    }

    /** Returns the budgets for a replica of the group with this id. They serve for any number of its starts. */
    public GroupBudgets forGroup(long groupId) {
        double slot = new SplittableRandom(seed + groupId).nextInt(PHASES);
        double phase = (new SplittableRandom(seed).nextDouble() + slot) / PHASES;
        return new GroupBudgets() {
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
