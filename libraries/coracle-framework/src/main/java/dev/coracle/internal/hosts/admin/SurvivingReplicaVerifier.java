package dev.coracle.internal.hosts.admin;

import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.catalogue.ReplicaMetadata;
import dev.coracle.internal.hosts.replicas.HostWideReplicaStorage;
import dev.coracle.internal.hosts.replicas.LocalReplicaRegistry;
import dev.coracle.internal.hosts.replicas.ReplicaLifecycleManager;
import dev.coracle.internal.hosts.replicas.ReplicaRecoveryInfo;
import dev.coracle.internal.hosts.root.GroupCatalogueUpdater;
import dev.coracle.raft.EntryId;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Reports the state of this host's replicas to a recovery or a restore. Before reporting a replica to a recovery, this
 * class verifies the replica's files. That is necessary because a recovery drops all other replicas of the group before
 * it starts the surviving one. Thread-safe.
 */
public final class SurvivingReplicaVerifier {
    /** How long the result of verifying a replica's files is cached for repeated requests. */
    private static final long KEPT_NANOS = TimeUnit.MINUTES.toNanos(10);

    /**
     * The error message for a recovery that is requested while a replica has entries that are not yet on disk. The
     * recovery is refused because it would report those entries as lost although they survive.
     */
    private static final String STILL_WRITING = "has entries that its disk has not written yet. Retry later";

    /**
     * Identifies the replica contents that a verification applies to. {@code key} identifies the replica in the host's
     * shared log, and {@code last} is the replica's last log entry.
     */
    private record Subject(long key, EntryId last) {}

    private record Reading(Subject subject, CompletableFuture<Optional<String>> damage) {}

    private final long host;
    private final GroupCatalogueUpdater updater;
    private final LocalReplicaRegistry replicas;
    private final HostWideReplicaStorage files;
    private final World.Worker diskWorker;

    /** The latest verification of each group's replica, by group name. */
    private final Map<String, Reading> checks = new ConcurrentHashMap<>();

    SurvivingReplicaVerifier(
            long host,
            GroupCatalogueUpdater updater,
            LocalReplicaRegistry replicas,
            HostWideReplicaStorage files,
            World.Worker diskWorker) {
        this.host = host;
        this.updater = updater;
        this.replicas = replicas;
        this.files = files;
        this.diskWorker = diskWorker;
    }

    /**
     * Verifies the files of this host's replica of a group, and returns the replica's state within {@code waitNanos}.
     * If the verification takes longer, it continues in the background, and the next request uses its result.
     */
    public CompletableFuture<ReplicaRecoveryInfo> factsOf(String group, long waitNanos) {
        ReplicaLifecycleManager lifecycle = replicas.lifecycle(group);
        ReplicaRecoveryInfo facts = lifecycle == null ? ReplicaRecoveryInfo.NONE : lifecycle.facts();
        GroupMetadata metadata = lifecycle == null ? null : lifecycle.metadata();
        ReplicaMetadata replica = metadata == null ? null : metadata.replicaOn(host);
        if (lifecycle == null || replica == null || facts.mayBeDamaged()) {
            return CompletableFuture.completedFuture(facts);
        }
        Subject subject = new Subject(replica.key(), facts.last());
        Reading check = checks.compute(
                group, (name, old) -> old != null && old.subject.equals(subject) ? old : begin(name, subject));
        CompletableFuture<ReplicaRecoveryInfo> answer = new CompletableFuture<>();
        CompletableFuture<Boolean> writing =
                lifecycle.hasUnwrittenEntries(updater.timing().nanoTime() + waitNanos);
        var unused = check.damage.thenAcceptBoth(writing, (damage, isWriting) -> {
            if (answer.complete(damage.map(
                                    text -> facts.withDoubt(
                                            "is damaged too: " + text
                                                    + ". Nothing was changed. Repair the files of a replica, or restart this one, so that it counts as lost"))
                            .orElse(isWriting ? facts.withDoubt(STILL_WRITING) : facts))
                    && damage.isPresent()) {
                // Do not cache a result that reports damage, since the operator may now repair the files.
                checks.remove(group, check);
            }
        });
        updater.schedule(
                () -> answer.complete(facts.withDoubt("is still being checked for damage. Retry later")), waitNanos);
        return answer;
    }

    /**
     * Returns the response to {@code RestoreStep.TERMS}: this host's wall-clock time and the highest term of each of
     * its replicas.
     */
    public byte[] terms() {
        return new ByteWriter()
                .int64(updater.timing().clock().timeMillis())
                .list(
                        replicas.own().stream()
                                .map(ReplicaLifecycleManager::facts)
                                .toList(),
                        (facts, out) -> out.int64(facts.clusterId()).int64(facts.highestTerm()))
                .toByteArray();
    }

    private Reading begin(String group, Subject subject) {
        Reading check = new Reading(subject, new CompletableFuture<>());
        diskWorker.execute(() -> {
            check.damage.complete(files.findDamage(subject.key));
            updater.schedule(() -> checks.remove(group, check), KEPT_NANOS);
        });
        return check;
    }
}
