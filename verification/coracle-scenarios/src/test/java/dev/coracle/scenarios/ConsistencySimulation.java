package dev.coracle.scenarios;

import dev.coracle.Consistency;
import dev.coracle.scenarios.CountingCluster.Access;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * Reads a counter with every consistency, remotely and locally, while members fail, replay their logs, join and leave.
 * The seed selects members or hosts, and a state machine with slow reads or the store.
 */
public final class ConsistencySimulation {
    private static final Duration PATIENCE = Duration.ofSeconds(20);
    private static final Duration ROUND_TRIP = Duration.ofMillis(20);

    /** The guarantees that this simulation checks in addition to those of Raft. */
    public enum Promise {
        /** A linearizable or lease read sees every acknowledged write, and no read sees an uncommitted one. */
        READS_ARE_FRESH,
        /** A lease read costs a client one round trip. */
        LEASES_SAVE_A_ROUND_TRIP,
        /** A member serves no read while it is joining or replaying its log. */
        ONLY_SETTLED_MEMBERS_SERVE,
        /** A stale query starts at most once. */
        STALE_QUERIES_START_ONCE,
        /** One member is enough for stale reads, even for a new client. */
        STALE_READS_NEED_NO_MAJORITY,
        /** A client leaves a member that is cut off from a working majority. */
        STALE_READS_FOLLOW_THE_MAJORITY,
        /** A store's conditional updates and transactions are linearizable in a stale view. */
        UPDATES_IGNORE_CONSISTENCY,
        /** Requests succeed in a healthy cluster, however many reads are unfinished. */
        HEALTHY_CLUSTERS_SERVE
    }

    /** Signals that a {@link Promise} was broken. */
    public static final class BrokenPromise extends AssertionError {
        private static final long serialVersionUID = 1L;

        public final Promise promise;

        BrokenPromise(Promise promise, String details) {
            super(promise + ": " + details);
            this.promise = promise;
        }
    }

    private final SplittableRandom random;
    private final CountingCluster cluster;
    private final SimulationEnvironment processes;
    private final Access remote;
    private boolean isLoaded = true;
    private long sent;
    private long acknowledged;
    private int outdatedReads;

    private ConsistencySimulation(long seed) {
        random = new SplittableRandom(seed);
        cluster = new CountingCluster(seed, seed % 2 == 1, seed % 4 >= 2, random.split());
        processes = cluster.processes;
        remote = cluster.connect();
    }

    /** Runs one seed, and returns how many stale reads have missed an acknowledged write. */
    public static int run(long seed) {
        ConsistencySimulation simulation = new ConsistencySimulation(seed);
        try {
            simulation.awaitWrite();
            simulation.injectFaults();
            simulation.checkLease();
            simulation.isolateEachMember();
            simulation.loseMajority();
            return simulation.outdatedReads;
        } finally {
            simulation.cluster.close();
        }
    }

    private void injectFaults() {
        keepWriting();
        keepReading();
        int joinAt = random.nextInt(5);
        for (int step = 0; step < 5; step++) {
            run(100 + random.nextInt(400));
            int host = random.nextBoolean()
                    ? Math.max(0, cluster.group.leader())
                    : random.nextInt(CountingCluster.FOUNDERS);
            if (step == joinAt) {
                cluster.join(acknowledged);
                // A new client may choose the joining member.
                for (int i = 0; i < 3; i++) {
                    run(30);
                    var unused = read(cluster.connect(), Consistency.STALE, false);
                }
                run(1400);
            } else if (host >= CountingCluster.FOUNDERS || random.nextInt(3) == 0) {
                processes.isolate(host);
                run(200 + random.nextInt(1200));
                processes.mend();
            } else if (random.nextInt(3) == 0) {
                processes.pause(host, Duration.ofMillis(random.nextInt(600)));
                run(600);
            } else {
                cluster.stop(host);
                run(random.nextInt(600));
                restart(host);
                run(600);
            }
            IntStream.range(0, processes.hosts())
                    .forEach(each -> processes.host(each).recover());
        }
        if (random.nextBoolean()) {
            cluster.letJoinerLeave();
            run(1500);
        }
        isLoaded = false;
        run(2000);
    }

    /** Restarts a member, and reads its state as early as possible. */
    private void restart(int host) {
        cluster.restartSlowly(host);
        processes.runUntil(() -> cluster.accessOn(host) != null, PATIENCE);
        Access access = cluster.accessOn(host);
        if (access != null) {
            var unused = read(access, Consistency.STALE, false);
        }
    }

    private void keepWriting() {
        if (isLoaded) {
            var unused =
                    write().whenComplete((count, failure) -> processes.after(Duration.ofMillis(10), this::keepWriting));
        }
    }

    private void keepReading() {
        if (isLoaded) {
            Access access = random.nextBoolean() ? remote : cluster.accessOn(random.nextInt(processes.hosts()));
            if (access != null) {
                var unused = read(access, Consistency.values()[random.nextInt(3)], true);
            }
            processes.after(Duration.ofMillis(random.nextInt(20)), this::keepReading);
        }
    }

    private CompletableFuture<?> write() {
        sent++;
        return remote.add().thenRun(() -> acknowledged++);
    }

    private CompletableFuture<Long> read(Access access, Consistency consistency, boolean mayBeSlow) {
        long least = acknowledged;
        return access.read(consistency, mayBeSlow).thenApply(count -> {
            boolean isOutdated = count < least;
            outdatedReads += isOutdated ? 1 : 0;
            if (count > sent || (isOutdated && consistency != Consistency.STALE)) {
                cluster.report(
                        Promise.READS_ARE_FRESH, consistency + " read " + count + ", not " + least + " to " + sent);
            }
            return count;
        });
    }

    private void checkLease() {
        awaitWrite();
        processes.network().conditions().minDelayNanos = ROUND_TRIP.toNanos() / 2;
        List<Duration> latencies = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            Duration begin = processes.time();
            require(Promise.HEALTHY_CLUSTERS_SERVE, succeeds(read(remote, Consistency.LEASE, false)));
            latencies.add(processes.time().minus(begin));
        }
        processes.network().resetConditions();
        Duration median = latencies.stream().sorted().toList().get(5);
        require(Promise.LEASES_SAVE_A_ROUND_TRIP, median.toNanos() < 1.5 * ROUND_TRIP.toNanos());
    }

    private void isolateEachMember() {
        for (int host = 0; host < CountingCluster.FOUNDERS; host++) {
            processes.isolate(host);
            awaitWrite();
            // A client reviews its choice every second, and may first have to ping the other members.
            for (int i = 0; i < 15; i++) {
                var unused = read(remote, Consistency.STALE, false);
                unused = read(remote, Consistency.LEASE, false);
                run(250);
            }
            CompletableFuture<Long> stale = read(remote, Consistency.STALE, false);
            require(Promise.STALE_READS_FOLLOW_THE_MAJORITY, succeeds(stale) && stale.join() >= acknowledged);
            processes.mend();
            run(1000);
        }
    }

    private void loseMajority() {
        int survivor = random.nextInt(CountingCluster.FOUNDERS);
        IntStream.range(0, processes.hosts())
                .filter(host -> host != survivor)
                .forEach(host -> processes.ifUp(host, () -> processes.kill(host)));
        if (random.nextBoolean()) {
            cluster.stop(survivor);
            restart(survivor);
            processes.host(survivor).recover();
            run(1000);
        }
        run(10 + random.nextInt(500));
        for (Access access : new Access[] {remote, cluster.connect(), cluster.accessOn(survivor)}) {
            // The first query may be sent on the broken connection to a killed member.
            require(
                    Promise.STALE_READS_NEED_NO_MAJORITY,
                    access != null
                            && (succeeds(read(access, Consistency.STALE, false))
                                    || (access.equals(remote) && succeeds(read(access, Consistency.STALE, false)))));
            for (CompletableFuture<?> update : access.updateInStaleView()) {
                require(Promise.UPDATES_IGNORE_CONSISTENCY, !succeeds(update));
            }
        }
    }

    private void awaitWrite() {
        require(Promise.HEALTHY_CLUSTERS_SERVE, IntStream.range(0, 10).anyMatch(attempt -> succeeds(write())));
    }

    private boolean succeeds(CompletableFuture<?> request) {
        boolean isDone = processes.runUntilDone(request, PATIENCE);
        cluster.throwReported();
        var unused = request.exceptionally(failure -> {
            processes.note("a request has failed: " + failure);
            return null;
        });
        return isDone && !request.isCompletedExceptionally();
    }

    private void run(int millis) {
        processes.run(Duration.ofMillis(millis));
        cluster.throwReported();
    }

    private void require(Promise promise, boolean holds) {
        if (!holds) {
            throw new BrokenPromise(promise, cluster.toString());
        }
    }
}
