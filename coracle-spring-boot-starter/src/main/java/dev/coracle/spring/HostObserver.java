package dev.coracle.spring;

import dev.coracle.RaftHostBuilder;
import dev.coracle.metrics.MemberObserver;
import org.springframework.beans.factory.ObjectProvider;

/**
 * A holder for a host's {@link MemberObserver}. The observer is not a bean itself because it implements
 * {@code RaftListener}, and the starter registers every such bean with the state machine's replica.
 */
record HostObserver(MemberObserver observer) {
    void observe(RaftHostBuilder host) {
        host.storageObserver(observer).listener(observer);
    }

    /** Returns the host's observer. If metrics are not configured, returns a new observer that receives no data. */
    static MemberObserver of(ObjectProvider<HostObserver> bean) {
        return bean.getIfUnique(() -> new HostObserver(new MemberObserver())).observer();
    }
}
