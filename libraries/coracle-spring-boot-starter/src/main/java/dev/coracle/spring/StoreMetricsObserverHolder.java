package dev.coracle.spring;

import dev.coracle.RaftBuilder;
import dev.coracle.metrics.MemberObserver;

/**
 * Wraps the {@link MemberObserver} of the store's Raft member. The observer cannot be a bean itself, because the
 * starter would then also attach it to the Raft member that runs the application's own state machine.
 */
record StoreMetricsObserverHolder(MemberObserver observer) {
    void observe(RaftBuilder<?, ?, ?> member) {
        member.storageObserver(observer).listener(observer);
    }
}
