package dev.coracle.spring;

import dev.coracle.Raft;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Wraps the store's member. As a plain {@code Raft} bean, it would be mistaken for the application's member.
 *
 * @param raft the member; null in a client, and for a host's replica, whose health is part of the host's
 * @param hosted whether the store is a group of this process's host
 */
record StoreMember(@Nullable Raft<?, ?, ?> raft, boolean hosted) {
    /**
     * Returns the member's health. A process without a member is always up, since neither restarting it nor routing
     * traffic away from it would repair the cluster.
     */
    MemberHealth health() {
        return raft == null
                ? new MemberHealth(true, Map.of("member", hosted ? "a group of the host" : "none"))
                : MemberHealth.of(raft);
    }
}
