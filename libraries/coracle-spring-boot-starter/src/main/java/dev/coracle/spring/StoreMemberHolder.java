package dev.coracle.spring;

import dev.coracle.Raft;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A bean that holds the store's Raft member. The member is not exposed as a {@code Raft} bean, because it would be
 * mistaken for the application's own member.
 *
 * @param raft the member. It is null if this process is only a client, or if the store runs on a host, because a host
 *     has its own health check
 * @param hosted whether the store is a group of this process's host
 */
record StoreMemberHolder(@Nullable Raft<?, ?, ?> raft, boolean hosted) {
    /**
     * Returns the health of the store's member. If this process has no store member of its own, the result is always
     * up, even if the store's cluster is down. Restarting this process or routing traffic away from it would not repair
     * the cluster.
     */
    MemberHealth health() {
        return raft == null
                ? new MemberHealth(true, Map.of("member", hosted ? "a group of the host" : "none"))
                : MemberHealth.of(raft);
    }
}
