package dev.coracle.internal.hosts.replicas;

import dev.coracle.internal.assembly.member.RaftMemberComponents;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.hosts.catalogue.GroupDeclaration;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.planner.HostFreeCapacityCalculator;
import dev.coracle.internal.hosts.planner.HostPlacementInfo;
import dev.coracle.internal.hosts.planner.HostResourceReport;
import dev.coracle.internal.hosts.status.SerializablePlacementDetails.GroupSize;
import dev.coracle.internal.hosts.status.SerializablePlacementDetails.HostRoom;
import dev.coracle.internal.management.status.IncomingSnapshotProgress;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.state.machine.ReplicaSizeTracker;
import dev.coracle.node.NodeView;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Reports this host's zone, free capacity and replicas to the planner that assigns replicas to hosts. Thread-safe.
 *
 * @param types the configured number of replicas for each group type, by type name; 0 means a replica on every host
 */
public record HostZoneAndCapacityReporter(
        long id,
        String zone,
        String leaderZone,
        Map<String, Integer> types,
        List<GroupDeclaration> declarations,
        Supplier<List<ReplicaLifecycleManager>> slots,
        HostWideReplicaStorage files,
        HeapGauge heap,
        BooleanSupplier awaitsVote) {
    /**
     * A replica whose log has at least this many bytes may take an extra snapshot, just to get a more accurate estimate
     * of its size.
     */
    private static final long MIN_LOG_BYTES = 4 << 10;

    public HostPlacementInfo get() {
        List<ReplicaLifecycleManager> own = slots.get();
        Map<Long, HostResourceReport.Arrival> arrivals = new HashMap<>();
        Set<Long> restoring = new HashSet<>();
        Set<Long> leading = new HashSet<>();
        Set<Long> stopped = new HashSet<>();
        Set<Long> awaitingTasks = new HashSet<>();
        for (ReplicaLifecycleManager lifecycle : own) {
            GroupMetadata group = lifecycle.metadata();
            if (group != null && lifecycle.leads()) {
                leading.add(group.id());
            } else if (group != null && lifecycle.status().whyStopped() != null) {
                stopped.add(group.id());
            }
            if (group != null && awaitsTasks(lifecycle)) {
                awaitingTasks.add(group.id());
            }
            if (group != null && group.target() == id && !votes(lifecycle)) {
                arrivals.put(group.id(), arrival(lifecycle));
            } else if (group != null && lifecycle.status().isRestoring()) {
                restoring.add(group.id());
            }
        }
        Map<Long, GroupSize> sizes = sizes(own);
        // The JVM measured its heap usage at the last garbage collection, so that value may be outdated. Use the sum of
        // the replicas' estimated sizes if it is larger. The result is only shown to operators.
        long usedBytes = Math.max(
                heap.liveBytes(),
                sizes.values().stream().mapToLong(GroupSize::heapBytes).sum());
        HostRoom room = new HostRoom(heap.maxBytes(), usedBytes, files.usableBytes());
        return new HostPlacementInfo(
                id,
                zone,
                leaderZone,
                types,
                shortage(room.freeDiskBytes()),
                leading,
                stopped,
                declarations,
                new HostResourceReport(room, sizes, arrivals, restoring, awaitsVote.getAsBoolean()),
                Map.of(),
                List.of(),
                awaitingTasks);
    }

    /**
     * Improves the size estimates of replicas with long logs by taking snapshots of them. A long log inflates the
     * estimate, because many of its entries only overwrite earlier data. The snapshots are taken one at a time, longest
     * log first, because each may need extra heap.
     */
    public void refineSizes(long deadlineNanos) {
        record Candidate(RaftMemberComponents<?, ?, ?> engine, long logBytes) {}
        List<Candidate> candidates = new ArrayList<>();
        for (ReplicaLifecycleManager lifecycle : slots.get()) {
            GroupMetadata group = lifecycle.metadata();
            RaftMemberComponents<?, ?, ?> engine = lifecycle.running();
            if (group != null
                    && group.assignment() != null
                    && engine != null
                    && votes(lifecycle)
                    && !engine.settings().hasWorkingDirectory()) {
                ReplicaSizeTracker sizeTracker = engine.replica().footprint();
                if (sizeTracker.logBytes() > Math.max(MIN_LOG_BYTES, sizeTracker.snapshotBytes() / 4)) {
                    candidates.add(new Candidate(engine, sizeTracker.logBytes()));
                }
            }
        }
        candidates.sort(Comparator.comparingLong(candidate -> -candidate.logBytes()));
        takeSnapshots(candidates.stream().map(Candidate::engine).iterator(), deadlineNanos);
    }

    private static void takeSnapshots(Iterator<? extends RaftMemberComponents<?, ?, ?>> replicas, long deadlineNanos) {
        if (replicas.hasNext()) {
            replicas.next()
                    .snapshots()
                    .take(
                            deadlineNanos,
                            ReplyCallbackFactory.of(taken -> takeSnapshots(replicas, deadlineNanos), failure -> {}));
        }
    }

    private static boolean awaitsTasks(ReplicaLifecycleManager lifecycle) {
        RaftMemberComponents<?, ?, ?> engine = lifecycle.running();
        LeaderTaskContext local = engine == null ? null : engine.taskContext();
        return local != null && local.ownWork() != null && local.ownWork().awaitsTasks();
    }

    private static boolean votes(ReplicaLifecycleManager lifecycle) {
        RaftMemberComponents<?, ?, ?> engine = lifecycle.running();
        return engine != null && lifecycle.lastVoters().contains(engine.node().id());
    }

    private static HostResourceReport.Arrival arrival(ReplicaLifecycleManager lifecycle) {
        RaftMemberComponents<?, ?, ?> engine = lifecycle.running();
        NodeView view = lifecycle.lastView();
        if (engine == null || view == null) {
            ReplicaLifecycleReport status = lifecycle.status();
            return new HostResourceReport.Arrival(
                    0, 0, Objects.requireNonNullElse(status.whyStopped(), ""), status.isGivenUp());
        }
        IncomingSnapshotProgress reception = engine.transfers().reception();
        ReplicaSizeTracker loaded = engine.replica().footprint();
        return new HostResourceReport.Arrival(
                Math.max(reception.bytes(), loaded.snapshotBytes()) + loaded.logBytes(),
                reception.progress() + engine.replica().restoredBytes() + view.applied(),
                reception.lastFailure(),
                false);
    }

    /**
     * Estimates the size of each replica's state as the size of its snapshot plus its log.
     *
     * <p>If the estimates for the on-heap replicas add up to more than the JVM's heap usage, they are scaled down. They
     * are never scaled up, because the JVM's heap usage also includes garbage.
     */
    private Map<Long, GroupSize> sizes(List<ReplicaLifecycleManager> own) {
        record Stored(long group, boolean onHeap, long snapshotBytes, long logBytes) {}
        List<Stored> all = new ArrayList<>();
        for (ReplicaLifecycleManager lifecycle : own) {
            GroupMetadata metadata = lifecycle.metadata();
            RaftMemberComponents<?, ?, ?> engine = lifecycle.running();
            if (metadata != null && engine != null) {
                ReplicaSizeTracker sizeTracker = engine.replica().footprint();
                all.add(new Stored(
                        metadata.id(),
                        !engine.settings().hasWorkingDirectory(),
                        sizeTracker.snapshotBytes(),
                        sizeTracker.logBytes()));
            }
        }
        long snapshotBytes = all.stream()
                .filter(Stored::onHeap)
                .mapToLong(Stored::snapshotBytes)
                .sum();
        long logBytes =
                all.stream().filter(Stored::onHeap).mapToLong(Stored::logBytes).sum();
        double ofSnapshots = fraction(heap.usedBytes(), snapshotBytes);
        double ofLogs = fraction(heap.liveBytes() - snapshotBytes, logBytes);
        return all.stream()
                .collect(Collectors.toMap(
                        Stored::group,
                        each -> new GroupSize(
                                each.snapshotBytes() + each.logBytes(),
                                each.onHeap()
                                        ? (long) (ofSnapshots * each.snapshotBytes() + ofLogs * each.logBytes())
                                        : 0)));
    }

    private static double fraction(long part, long whole) {
        return part <= 0 ? 0 : Math.min(1, (double) part / whole);
    }

    /**
     * Returns the reason why this host cannot accept any new replica, or an empty string if it can. Only disk space is
     * checked, because the measured heap usage includes garbage and is therefore unreliable.
     */
    private static String shortage(long freeDiskBytes) {
        return freeDiskBytes >= 0 && freeDiskBytes < HostFreeCapacityCalculator.MIN_DISK_BYTES
                ? "less than " + HostFreeCapacityCalculator.text(HostFreeCapacityCalculator.MIN_DISK_BYTES)
                        + " of its disk are free"
                : "";
    }
}
