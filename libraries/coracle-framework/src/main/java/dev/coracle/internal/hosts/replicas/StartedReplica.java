package dev.coracle.internal.hosts.replicas;

import dev.coracle.internal.assembly.member.RaftMemberComponents;
import dev.coracle.internal.requests.local.MemberLifecycle;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The components that were created when a replica was started. The replica may have stopped in the meantime.
 *
 * @param engine the replica's running components, or null if the start failed before they were created
 * @param restored completes when the replica has restored its newest snapshot or has stopped
 * @param promoted completes when the replica has become a voter or has stopped
 */
record StartedReplica(
        MemberLifecycle lifecycle,
        ReplicaStorage storage,
        @Nullable RaftMemberComponents<?, ?, ?> engine,
        CompletableFuture<?> restored,
        CompletableFuture<?> promoted) {}
