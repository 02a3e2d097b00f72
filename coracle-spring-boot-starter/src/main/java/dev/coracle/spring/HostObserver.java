package dev.coracle.spring;

import dev.coracle.RaftHostBuilder;
import dev.coracle.metrics.MemberObserver;
import org.springframework.beans.factory.ObjectProvider;

/**
 * Wraps a host's {@link MemberObserver}. As a plain bean, the observer would also be registered as a listener of the
 * state machine's replica.
 */
record HostObserver(MemberObserver observer) {
    void observe(RaftHostBuilder host) {
        host.storageObserver(observer).listener(observer);
    }

    /** Returns the host's observer, or a new, unconnected one if metrics are not configured. */
    static MemberObserver of(ObjectProvider<HostObserver> bean) {
        return bean.getIfUnique(() -> new HostObserver(new MemberObserver())).observer();
    }
}
