package dev.coracle.internal.hosts.admin;

import dev.coracle.Caller;
import dev.coracle.World;
import dev.coracle.internal.directory.ClusterIds;
import dev.coracle.internal.hosts.replicas.HostFiles;
import dev.coracle.internal.hosts.replicas.KnownTypes;
import dev.coracle.internal.hosts.replicas.ReplicaSet;
import dev.coracle.internal.hosts.root.CatalogueEditor;
import dev.coracle.internal.local.GroupContacts;
import dev.coracle.internal.local.NodeSlot;
import java.util.SplittableRandom;

/** The components of a host that create, delete, repair, recover and restore groups. Each is thread-safe. */
public record GroupAdmin(
        GroupCreator creator,
        GroupDeleter deleter,
        ReplicaRepair repair,
        SurvivorCheck survivors,
        GroupRecoverer recoverer,
        RestorePlanner restores,
        SeedReceiver seeds,
        GapFinder gaps) {
    /**
     * Creates the components.
     *
     * @param diskWorker a worker that may block on disk I/O
     * @param seed the seed of the random number generator
     */
    public static GroupAdmin of(
            NodeSlot root,
            long clusterId,
            CatalogueEditor editor,
            ReplicaSet replicas,
            KnownTypes types,
            HostFiles files,
            World.Worker diskWorker,
            GroupContacts contacts,
            Caller caller,
            long seed) {
        long host = root.id();
        LeaderRequests leaders = new LeaderRequests(editor, replicas::routeTo);
        // No locking is needed: all users of this generator run on the root group's worker.
        SplittableRandom random = new SplittableRandom(seed);
        SurvivorCheck survivors = new SurvivorCheck(host, editor, replicas, files, diskWorker);
        return new GroupAdmin(
                new GroupCreator(editor, replicas, types, random),
                new GroupDeleter(editor, leaders, replicas::hasEffects),
                new ReplicaRepair(host, editor, replicas),
                survivors,
                new GroupRecoverer(host, editor, survivors, contacts, caller, random),
                new RestorePlanner(editor, types, random),
                new SeedReceiver(host, editor, replicas, files, diskWorker),
                new GapFinder(
                        editor,
                        leaders,
                        replicas::hasEffects,
                        () -> root.leader() == host,
                        ClusterIds.isRestored(clusterId)));
    }
}
