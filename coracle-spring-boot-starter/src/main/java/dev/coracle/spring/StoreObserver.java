package dev.coracle.spring;

import dev.coracle.RaftBuilder;
import dev.coracle.metrics.MemberObserver;

/**
 * A holder for the {@link MemberObserver} of the store's Raft member. The observer is not a bean itself, because the
 * starter would then register it with the application's own member.
 */
record StoreObserver(MemberObserver observer) {
    void observe(RaftBuilder<?, ?, ?> member) {
        member.storageObserver(observer).listener(observer);
    }
}
