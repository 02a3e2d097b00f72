package dev.coracle.spring;

import dev.coracle.RaftBuilder;
import dev.coracle.metrics.MemberObserver;

/** Wraps the observer of the store's member. As a plain bean, it would be given to the application's member. */
record StoreObserver(MemberObserver observer) {
    void observe(RaftBuilder<?, ?, ?> member) {
        member.storageObserver(observer).listener(observer);
    }
}
