package dev.coracle.spring;

import dev.coracle.RaftHostBuilder;
import dev.coracle.metrics.MemberObserver;
import org.springframework.beans.factory.ObjectProvider;

/** Wraps the observer of a host. As a bean of its own type, it would listen to the state machine's replica. */
record HostObserver(MemberObserver observer) {
    void observe(RaftHostBuilder host) {
        host.storageObserver(observer).listener(observer);
    }

    /** The host's observer, or an unused one if nothing is measured. */
    static MemberObserver of(ObjectProvider<HostObserver> bean) {
        return bean.getIfUnique(() -> new HostObserver(new MemberObserver())).observer();
    }
}
