package dev.coracle.spring;

import dev.coracle.Raft;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Wraps the member of a store. As a bean of its own type, it would be taken for the application's member.
 *
 * @param raft null in a process that has connected, and for a host's replica, whose health is part of the host's
 * @param hosted whether the store is a group of this process's host
 */
record StoreMember(@Nullable Raft<?, ?, ?> raft, boolean hosted) {
    /** A process without a member is up: neither its restart nor sending its requests elsewhere would mend the cluster. */
    MemberHealth health() {
        return raft == null
                ? new MemberHealth(true, Map.of("member", hosted ? "a group of the host" : "none"))
                : MemberHealth.of(raft);
    }
}
