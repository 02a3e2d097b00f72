package dev.coracle.internal.hosts.admin;

import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.hosts.replicas.GroupTypeRegistry;
import dev.coracle.internal.hosts.replicas.HostWideReplicaStorage;
import dev.coracle.internal.hosts.replicas.LocalReplicaRegistry;
import dev.coracle.internal.hosts.root.GroupCatalogueUpdater;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.local.GroupAddressBook;
import dev.coracle.internal.state.directory.ClusterIds;
import java.util.SplittableRandom;

/** The components of a host that create, delete, repair, recover and restore groups. Each is thread-safe. */
public record GroupAdminOperations(
        GroupCreator creator,
        GroupDeleter deleter,
        ReplicaRepair repair,
        SurvivingReplicaVerifier survivors,
        GroupRecoverer recoverer,
        RestorePlanner restores,
        RestoredLogReceiver seeds,
        MessageGapMonitor gaps) {
    /**
     * Creates the components.
     *
     * @param diskWorker a worker that may block on disk I/O
     * @param seed the seed of the random number generator
     */
    public static GroupAdminOperations of(
            DeferredRaftNodeReference root,
            long clusterId,
            GroupCatalogueUpdater updater,
            LocalReplicaRegistry replicas,
            GroupTypeRegistry types,
            HostWideReplicaStorage files,
            World.Worker diskWorker,
            GroupAddressBook contacts,
            Caller caller,
            long seed) {
        long host = root.id();
        GroupLeaderTaskSender leaders = new GroupLeaderTaskSender(updater, replicas::routeTo);
        // No locking is needed: all users of this generator run on the root group's worker thread.
        SplittableRandom random = new SplittableRandom(seed);
        SurvivingReplicaVerifier survivors = new SurvivingReplicaVerifier(host, updater, replicas, files, diskWorker);
        return new GroupAdminOperations(
                new GroupCreator(updater, replicas, types, random),
                new GroupDeleter(updater, leaders, replicas::hasEffects, replicas::requiresLevel11),
                new ReplicaRepair(host, updater, replicas),
                survivors,
                new GroupRecoverer(host, updater, survivors, contacts, caller, random),
                new RestorePlanner(updater, types, random),
                new RestoredLogReceiver(host, updater, replicas, files, diskWorker),
                new MessageGapMonitor(
                        updater,
                        leaders,
                        replicas::hasEffects,
                        () -> root.leader() == host,
                        ClusterIds.isRestored(clusterId)));
    }
}
