package dev.coracle.internal.hosts.replicas;

import dev.coracle.internal.local.MemberLifecycle;
import dev.coracle.internal.member.GroupEngine;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One start of a replica, which may have stopped since.
 *
 * @param engine null if the start failed before the replica was assembled
 * @param restored completes when the newest snapshot is restored, or the replica is down
 * @param promoted completes when the replica votes, or is down
 */
record StartedReplica(
        MemberLifecycle lifecycle,
        ReplicaStorage storage,
        @Nullable GroupEngine<?, ?, ?> engine,
        CompletableFuture<?> restored,
        CompletableFuture<?> promoted) {}
