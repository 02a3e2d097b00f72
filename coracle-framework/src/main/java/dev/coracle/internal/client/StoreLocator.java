package dev.coracle.internal.client;

import dev.coracle.internal.base.Kinds;
import dev.coracle.internal.request.Attempt;
import dev.coracle.internal.route.Destination;
import dev.coracle.internal.route.Locator;
import org.jspecify.annotations.Nullable;

/**
 * Locates the leader for a store's client. Delegates to one of two locators, depending on whether the cluster consists
 * of standalone members or of hosts.
 */
record StoreLocator(ClusterBinding cluster, Locator members, Locator group) implements Locator {
    /** The store's group on hosts. Its name, type and kind are all the same string. */
    static final ExpectedGroup GROUP = new ExpectedGroup(Kinds.STORE, Kinds.STORE, Kinds.STORE, "", 0);

    private boolean isHosted() {
        return cluster.kind().equals(Kinds.HOST);
    }

    @Override
    public @Nullable Destination locate(Attempt<?> attempt, long nowNanos) {
        if (!isHosted()) {
            Destination leader = members.locate(attempt, nowNanos);
            // Check the cluster's kind again, because it may have become known together with this leader.
            if (leader == null || !isHosted()) {
                return leader;
            }
        }
        return group.locate(attempt, nowNanos);
    }

    @Override
    public boolean knowsLeader(long expected) {
        return (isHosted() ? group : members).knowsLeader(expected);
    }
}
