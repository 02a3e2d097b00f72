package dev.coracle.sim;

import dev.coracle.node.RaftNode;
import dev.coracle.raft.Check;
import java.util.List;
import java.util.Random;
import java.util.function.LongFunction;

/**
 * The result of running a simulated cluster for a few seconds under all supported faults: lost, delayed and reordered
 * messages, cut links, stalled disks and state machines, and power cuts. A power cut may hit one node or all, even in
 * the middle of a write. Afterward the faults are repaired, and the nodes' states are checked against their responses.
 *
 * @param trace a hash of all delivered messages and their delivery times
 * @param acknowledged the number of acknowledged writes
 * @param reads the number of completed linearizable reads
 * @param restores the number of snapshots that the nodes have restored since they last started
 * @param numbers the written numbers, in the order in which they were applied
 */
public record FaultRun(long trace, int acknowledged, int reads, int restores, List<Long> numbers) {
    private static final long SECOND = 1_000_000_000;
    private static final int STEPS = 8_000;

    static final int MAX_PROPOSAL_BYTES = 2_000;

    /**
     * Runs the simulation for one seed.
     *
     * @param storages creates the storage of a node
     * @throws AssertionError if a check fails; the message names the seed
     */
    public static FaultRun of(long seed, LongFunction<? extends SimStorage> storages) {
        try {
            return new World(seed, storages).run();
        } catch (Throwable failure) {
            throw new AssertionError("seed " + seed, failure);
        }
    }

    private static final class World {
        private final SimCluster cluster;
        private final SimulatedClientWorkload workload;
        private final Random random;
        private final Long[] ids;

        World(long seed, LongFunction<? extends SimStorage> storages) {
            Random shape = new Random(seed);
            ids = new Long[1 + 2 * shape.nextInt(3)];
            for (int i = 0; i < ids.length; i++) {
                ids[i] = i + 1L;
            }
            long maxBatchBytes = shape.nextBoolean() ? 500 : 8_000;
            long logCacheBytes = shape.nextBoolean() ? 300 : 1 << 20;
            cluster = new SimCluster(
                    seed,
                    storages,
                    id -> new AppendOnlyStateMachine(),
                    config -> config.snapshotEntries(40)
                            .catchUpEntries(10)
                            .logCacheBytes(logCacheBytes)
                            .maxSizePerMessage(400)
                            .maxApplyingBytes(1_000)
                            .maxUncommittedBytes(20_000)
                            .maxProposalBytes(MAX_PROPOSAL_BYTES)
                            .maxBatchBytes(maxBatchBytes)
                            .maxOutstandingWrites(16)
                            .inboundCapacity(64)
                            .maxInflightMessages(8));
            cluster.startFirst(ids);
            cluster.network().setFaults(shape.nextInt(15), shape.nextInt(15));
            cluster.network().setDelay(100_000, 1_000_000 + shape.nextInt(30_000_000));
            cluster.setStalls(shape.nextInt(8));
            workload = new SimulatedClientWorkload(cluster);
            random = cluster.random();
        }

        FaultRun run() {
            for (int step = 0; step < STEPS; step++) {
                cluster.step();
                if (random.nextInt(8) == 0) {
                    workload.act();
                }
                if (random.nextInt(600) == 0) {
                    disturb();
                }
                if (random.nextInt(300) == 0) {
                    mend();
                }
                if (random.nextInt(500) == 0) {
                    workload.snapshot();
                }
                if (step % 50 == 0) {
                    workload.checkEnded();
                    checkNoFailure();
                }
            }
            heal();
            Check.that(cluster.runUntil(() -> cluster.leader() != 0, 10 * SECOND), "no leader after all was mended");
            // Write in the latest term, which also commits the entries left over from earlier terms.
            for (int i = 0; i < 5; i++) {
                workload.write(cluster.node(cluster.leader()));
                cluster.run(SECOND / 2);
            }
            workload.checkEnded();
            checkNoFailure();
            workload.checkStates();
            int restores = 0;
            for (long id : ids) {
                AppendOnlyStateMachine register = (AppendOnlyStateMachine) cluster.stateMachine(id);
                restores += register.restores();
                Check.that(register.openPins() == 0, "%d pinned states are left", register.openPins());
            }
            return new FaultRun(
                    cluster.network().trace(),
                    workload.acknowledgedCount(),
                    workload.readsDone(),
                    restores,
                    List.copyOf(((AppendOnlyStateMachine) cluster.stateMachine(ids[0])).numbers()));
        }

        private void disturb() {
            long id = ids[random.nextInt(ids.length)];
            switch (random.nextInt(22)) {
                case 0, 1, 2 -> cluster.network().isolate(id);
                case 3, 4, 5 -> cluster.network().cutLink(id, ids[random.nextInt(ids.length)]);
                case 6, 7, 8 -> {
                    if (cluster.isRunning(id)) {
                        cluster.crash(id);
                    }
                }
                case 9, 10, 11 -> {
                    if (cluster.leader() != 0) {
                        cluster.crashInWrite(cluster.leader());
                    }
                }
                case 12 -> {
                    for (long each : ids) {
                        if (cluster.isRunning(each)) {
                            cluster.crash(each);
                        }
                    }
                }
                // Often pause the leader, because a paused leader is the most likely node to act on outdated state.
                case 16, 17, 18 -> {
                    long paused = cluster.leader() != 0 && random.nextBoolean() ? cluster.leader() : id;
                    cluster.pause(paused, random.nextInt((int) (30 * SimCluster.TICK_NANOS)));
                }
                case 19 -> workload.transfer();
                default -> cluster.crashInWrite(id);
            }
        }

        private void mend() {
            if (random.nextBoolean()) {
                cluster.network().heal();
            }
            for (long id : ids) {
                if (!cluster.isRunning(id) && random.nextBoolean()) {
                    if (random.nextInt(4) == 0) {
                        cluster.crashInWrite(id);
                    }
                    cluster.restart(id);
                }
            }
        }

        private void heal() {
            cluster.network().heal();
            cluster.network().setFaults(0, 0);
            cluster.network().setDelay(100_000, 1_000_000);
            cluster.setStalls(0);
            for (long id : ids) {
                cluster.storage(id).crashAfter(SimStorage.NEVER);
                if (!cluster.isRunning(id)) {
                    cluster.restart(id);
                }
            }
        }

        private void checkNoFailure() {
            for (long id : ids) {
                RaftNode node = cluster.isRunning(id) ? cluster.node(id) : null;
                if (node != null && node.failure() != null) {
                    throw new AssertionError("node " + id + " failed", node.failure());
                }
            }
        }
    }
}
