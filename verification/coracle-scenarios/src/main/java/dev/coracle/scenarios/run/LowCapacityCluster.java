package dev.coracle.scenarios.run;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.Heap;
import dev.coracle.HostClient;
import dev.coracle.RaftClient;
import dev.coracle.sim.SimDisk;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.Violation;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.cluster.HostedGroupTracker;
import dev.coracle.testkit.internal.cluster.MultiGroupCluster;
import dev.coracle.testkit.internal.cluster.RemoteClient;
import dev.coracle.testkit.internal.run.CommonSimulationSteps;
import dev.coracle.testkit.internal.run.RequestSenderFactory;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A cluster of three large hosts that run groups of different sizes, plus additional hosts with little free heap and
 * disk space. Checks that the replicas moved to the small hosts fit there. All sizes are in KiB.
 */
final class LowCapacityCluster implements AutoCloseable {
    static final long AMPLE = 16 << 10;

    /**
     * The size of one group.
     *
     * @param size the size of the group's snapshot
     * @param factor the ratio of the group's heap usage to its snapshot size, which the hosts cannot know
     */
    record Load(String name, int size, int factor) {}

    /**
     * A host's capacity: the heap that all its replicas may use together, and the disk space that each replica may use.
     */
    record Room(long heap, long disk) {}

    private static final Heap HEAP = new Heap(100 << 20, true, 0);
    private static final long DISK_RESERVE_BYTES = 192 << 20;

    /**
     * The tolerance, in KiB, of the check that a host's replicas fit its heap. A host measures its heap only from time
     * to time, and may load more data in between.
     */
    private static final int HEAP_SLACK = 32;

    /**
     * The tolerance, in KiB, of the check that a replica fits its host's disk. The simulated disk's capacity is
     * adjusted only from time to time, and space may be freed in between.
     */
    private static final int DISK_SLACK = 128;

    private final SimulationEnvironment processes;
    private final MultiGroupCluster cluster;
    private final List<Load> loads;
    private final Map<Integer, Room> rooms = new TreeMap<>();

    /** For each host, the latest state machine of each group. A host's entry is reset when it restarts. */
    private final Map<Integer, Map<Load, GrowingSnapshotStateMachine>> machines = new HashMap<>();

    private final CommonSimulationSteps steps;
    private final RemoteClient<HostClient> remote;

    LowCapacityCluster(SimulationEnvironment processes, List<Load> loads, SplittableRandom random) {
        this.processes = processes;
        this.loads = loads;
        cluster = new MultiGroupCluster(processes, (machine, builder) -> {
            int host = processes.numberOf(machine);
            builder.segmentBytes(8 << 10).heartbeatTicks(3);
            machines.put(host, new LinkedHashMap<>());
            processes.process(host).setHeap(HEAP);
            // A host lets its replicas use only 80% of its heap, so set the heap to 5/4 of the capacity that the
            // replicas should have.
            processes.process(host).setLiveHeap((roomOf(host).heap() << 10) / 4 * 5, () -> used(host) << 10);
        });
        for (Load load : loads) {
            HostedGroupTracker<Long, Long> group = cluster.newGroup(load.name(), Codec.int64(), Codec.int64());
            group.setReplicaCounts(Set.of(3));
            group.runUnchecked((machine, host) -> onStart(host, load, (GrowingSnapshotStateMachine) machine));
            cluster.declare(load.name(), 0, host -> type(load.name()));
        }
        steps = new CommonSimulationSteps(cluster, 3, random);
        remote = new RequestSenderFactory(cluster).remote();
    }

    static GroupType<Long, Long, GrowingSnapshotStateMachine> type(String name) {
        return GroupType.of(name, group -> new GrowingSnapshotStateMachine(), Codec.int64(), Codec.int64())
                .catchUpEntries(0)
                .replicas(3);
    }

    /** Waits for the initial hosts to start, grows each group to its size, and takes a snapshot of each replica. */
    void fill() {
        until("the first hosts do not vote", () -> steps.operator().voters().size() == 3);
        recover();
        for (Load load : loads) {
            RaftClient<Long, Long> client = remote.get().client(load.name(), type(load.name()));
            await(await(client.openSession()).propose((long) load.size()));
            recover();
            for (int host = 0; host < 3; host++) {
                await(remote.get().snapshot(load.name(), cluster.id(host)));
            }
        }
        adjustDisks();
    }

    /** Starts an additional host with the given capacity, waits until it is a voter, and returns its number. */
    int join(Room room) {
        int host = processes.addHost();
        rooms.put(host, room);
        steps.operator().onHostAdded();
        steps.operator().start(host);
        until(
                "host " + host + " does not join",
                () -> cluster.host(host) != null && steps.operator().voters().contains(host));
        return host;
    }

    private Room roomOf(int host) {
        return rooms.getOrDefault(host, new Room(AMPLE, AMPLE));
    }

    private void adjustDisks() {
        rooms.forEach((host, room) -> {
            SimDisk disk = processes.host(host).disk();
            disk.setCapacity(disk.usedBytes() + DISK_RESERVE_BYTES + (room.disk() << 10));
        });
        processes.after(SimulationTimeouts.TICK.dividedBy(2), this::adjustDisks);
    }

    /** Returns the heap usage, in KiB, of the replicas that run on a host. */
    long used(int host) {
        return machines.getOrDefault(host, Map.of()).entrySet().stream()
                .filter(entry -> cluster.host(host) == null
                        || cluster.group(entry.getKey().name()).member(host) != null)
                .mapToLong(
                        entry -> entry.getValue().kibibytes() * entry.getKey().factor())
                .sum();
    }

    private void onStart(int host, Load load, GrowingSnapshotStateMachine machine) {
        // Check the capacity only for a replica that is moved to a running host. A replica that starts together with
        // its host is not a new arrival.
        boolean arrives = cluster.host(host) != null;
        Room room = roomOf(host);
        if (arrives && (load.size() > room.heap() + 1 || load.size() > room.disk() + DISK_SLACK)) {
            processes.violated(Invariant.MOVES_FIT, load + " is moved to host " + host + " with " + room);
        }
        machine.onLoading(() -> {
            if (arrives && used(host) > room.heap() + HEAP_SLACK) {
                processes.violated(
                        Invariant.HEAPS_KEEP_ROOM,
                        load + " takes host " + host + " with " + room + " to " + used(host));
            }
        });
        Objects.requireNonNull(machines.get(host)).put(load, machine);
    }

    <T extends @Nullable Object> CompletableFuture<T> call(
            String name, Function<HostClient, CompletableFuture<T>> request) {
        remote.discardIfUnanswered();
        HostClient client = remote.get();
        return cluster.calls()
                .make(
                        remote.process(),
                        "HostClient." + name,
                        SimulationTimeouts.RECOVERY_LIMIT,
                        () -> request.apply(client));
    }

    <T extends @Nullable Object> T await(CompletableFuture<T> call) {
        CommonSimulationSteps.require(
                Invariant.EVERY_REQUEST_ENDS,
                processes.runUntilDone(call, SimulationTimeouts.RECOVERY_LIMIT),
                "a call does not end");
        return call.join();
    }

    /**
     * Runs the simulation until {@code condition} is true. If that takes longer than the recovery time limit, throws a
     * violation with the message {@code otherwise}. Evaluating the condition may itself advance the simulated time.
     */
    void until(String otherwise, BooleanSupplier condition) {
        Duration end = processes.time().plus(SimulationTimeouts.RECOVERY_LIMIT);
        while (!condition.getAsBoolean()) {
            if (processes.time().compareTo(end) >= 0) {
                throw new Violation(Invariant.PLACEMENT_SETTLES, otherwise + ": " + cluster, null);
            }
            processes.run(CommonSimulationSteps.STEP);
        }
    }

    /** Crashes a host permanently, and removes it from the cluster. */
    void lose(int host) {
        long id = cluster.id(host);
        processes.crash(host);
        until(
                "host " + host + " cannot be removed",
                () -> await(call("removeLost/1", client -> client.removeLost(id))
                        .handle((done, failure) -> failure == null)));
    }

    /** Waits until each group has three voters that have caught up. */
    void recover() {
        until(
                "a group lacks a copy",
                () -> processes.runUntil(steps.operator()::isHealthy, CommonSimulationSteps.STEP));
    }

    /** Checks that each voter has its group's whole state. Called after {@link #recover}. */
    void compareStates() {
        for (Load load : loads) {
            for (int host : cluster.group(load.name()).among(steps.operator().voters())) {
                GrowingSnapshotStateMachine machine =
                        machines.getOrDefault(host, Map.of()).get(load);
                CommonSimulationSteps.require(
                        Invariant.SNAPSHOTS_ALIKE,
                        machine != null && machine.kibibytes() == load.size(),
                        "host " + host + " lacks a part of " + load);
            }
        }
    }

    MultiGroupCluster cluster() {
        return cluster;
    }

    CommonSimulationSteps steps() {
        return steps;
    }

    @Override
    public void close() {
        cluster.close();
    }
}
