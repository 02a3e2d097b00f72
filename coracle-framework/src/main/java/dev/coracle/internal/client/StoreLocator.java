package dev.coracle.internal.client;

import dev.coracle.internal.base.Kinds;
import dev.coracle.internal.request.Attempt;
import dev.coracle.internal.route.Destination;
import dev.coracle.internal.route.Locator;
import org.jspecify.annotations.Nullable;

/** Finds the leader for a store's client, whose cluster may turn out to be one of single members or of hosts. */
record StoreLocator(ClusterBinding cluster, Locator members, Locator group) implements Locator {
    /** Hosts declare the store under the name of its kind, which is also the name of its type. */
    static final ExpectedGroup GROUP = new ExpectedGroup(Kinds.STORE, Kinds.STORE, Kinds.STORE, "", 0);

    private boolean isHosted() {
        return cluster.kind().equals(Kinds.HOST);
    }

    @Override
    public @Nullable Destination locate(Attempt<?> attempt, long nowNanos) {
        if (!isHosted()) {
            Destination leader = members.locate(attempt, nowNanos);
            // Asked again, since the kind may have become known together with this leader.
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
