package dev.coracle.internal.settings;

import dev.coracle.node.NodeConfig;
import dev.coracle.node.transport.ByteBudget;

/** What one group gets of the memory and the time that it shares with the other groups of its process. */
public interface GroupBudgets {
    /** The budgets for effects. They are separate, so that a full one takes no room from the others. */
    enum EffectBudget {
        BACKLOG,
        TIMERS,
        UNEXPIRED_KEYS,
        /** Bounds the heap where expired keys stay until their group gets new ones. */
        ALL_KEYS
    }

    /** For a group that has its process to itself, so that only its own settings limit it. */
    GroupBudgets UNSHARED = new GroupBudgets() {
        @Override
        public void configure(NodeConfig.Builder node) {}

        @Override
        public ByteBudget.Share openPending(long largestRequestBytes) {
            return ByteBudget.Share.UNLIMITED;
        }

        @Override
        public ByteBudget.Share openEffects(EffectBudget budget) {
            return ByteBudget.Share.UNLIMITED;
        }
    };

    /** Makes the group's node draw on the shared limits. */
    void configure(NodeConfig.Builder node);

    /** Opens the group's share of the bytes that the application's requests may take. */
    ByteBudget.Share openPending(long largestRequestBytes);

    /** Opens a share of the heap that pending effects and keys may take. */
    ByteBudget.Share openEffects(EffectBudget budget);
}
