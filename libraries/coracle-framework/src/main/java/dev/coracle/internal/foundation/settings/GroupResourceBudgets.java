package dev.coracle.internal.foundation.settings;

import dev.coracle.node.NodeConfig;
import dev.coracle.node.transport.ByteBudget;

/**
 * One group's share of the resources that all groups in a process use together: the memory limits, and the schedule of
 * Raft ticks.
 */
public interface GroupResourceBudgets {
    /**
     * The memory budgets for pending events and messages, for timers, and for idempotency keys. Exhausting one budget
     * does not affect the others.
     */
    enum EffectBudget {
        BACKLOG,
        TIMERS,
        UNEXPIRED_KEYS,
        /**
         * The memory budget for all idempotency keys, including expired ones. An expired key stays in memory until its
         * group stores new keys.
         */
        ALL_KEYS,
        /** The memory budget for idempotency keys with the default retention. Old keys shrink to stay within it. */
        SHRINKABLE_KEYS
    }

    /** The budgets of a group that is alone in its process, and is limited only by its own settings. */
    GroupResourceBudgets UNSHARED = new GroupResourceBudgets() {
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

    /** Configures the group's Raft node to use the shared limits. */
    void configure(NodeConfig.Builder node);

    /** Opens the group's share of the memory budget for the application's pending requests. */
    ByteBudget.Share openPending(long largestRequestBytes);

    /** Opens the group's share of a memory budget for pending effects or idempotency keys. */
    ByteBudget.Share openEffects(EffectBudget budget);
}
