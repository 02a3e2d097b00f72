package dev.coracle.internal.client;

import dev.coracle.internal.catalogue.ReplicaRow;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** What a client believes about one group's leader, and the host to which it therefore sends. Thread-safe. */
final class HostChoice {
    /**
     * For how long after a host has gone down no replica is asked to relay. It might still take that host for the leader, and
     * the request would end with an unknown outcome. Afterwards the host may be out of reach for this client alone.
     */
    private static final long RELAY_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(2500);

    private final GroupLocator locator;

    /** The id of the leader's host, or 0. A hint: any thread that learns of another one overwrites it. */
    private volatile long leaderHost;

    /** The last host that could not serve this group. Without a leader, requests go to the one after it. */
    private volatile long avoidedHost;

    HostChoice(GroupLocator locator) {
        this.locator = locator;
    }

    /** The id of the leader's host, or 0. */
    long leader() {
        return leaderHost;
    }

    void onLeader(long host) {
        // Each write would take the field out of the senders' caches.
        if (leaderHost != host) {
            leaderHost = host;
        }
    }

    void avoid(HostTarget target) {
        avoidedHost = target.id;
        if (leaderHost == target.id) {
            leaderHost = 0;
        }
    }

    /** The leader's host; null if it is unknown or down. */
    @Nullable
    HostTarget leaderTarget() {
        HostTarget target = locator.host(leaderHost);
        return target != null && target.isUp() ? target : null;
    }

    /** The host of any replica; null if all are down. */
    @Nullable
    HostTarget otherTarget(List<ReplicaRow> replicas) {
        long avoided = avoidedHost;
        HostTarget first = null;
        for (ReplicaRow replica : replicas) {
            HostTarget target = locator.host(replica.host());
            if (target != null && target.isUp()) {
                if (target.id > avoided) {
                    return target;
                }
                first = first == null ? target : first;
            }
        }
        return first;
    }

    boolean mayRelay(List<ReplicaRow> replicas) {
        for (ReplicaRow replica : replicas) {
            HostTarget target = locator.host(replica.host());
            if (target != null && target.wentDownWithin(RELAY_DELAY_NANOS)) {
                return false;
            }
        }
        return true;
    }
}
