package dev.coracle.spring;

import dev.coracle.RaftHostBuilder;
import dev.coracle.metrics.MemberObserver;
import org.springframework.beans.factory.ObjectProvider;

/**
 * A bean that wraps a host's {@link MemberObserver}. The observer cannot be a bean itself, because it is a
 * {@code RaftListener}. The starter would register such a bean with the application's replica, instead of with the
 * host.
 */
record HostMetricsObserverHolder(MemberObserver observer) {
    void observe(RaftHostBuilder host) {
        host.storageObserver(observer).listener(observer);
    }

    /** Returns the host's observer. If metrics are not configured, returns a new observer that receives no data. */
    static MemberObserver of(ObjectProvider<HostMetricsObserverHolder> bean) {
        return bean.getIfUnique(() -> new HostMetricsObserverHolder(new MemberObserver()))
                .observer();
    }
}
