package dev.coracle.testkit.internal.nemesis;

import dev.coracle.node.RaftNode;
import dev.coracle.raft.ConfState;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.cluster.HostedGroupTracker;
import dev.coracle.testkit.internal.cluster.RaftGroupTracker;
import dev.coracle.testkit.internal.cluster.SimulatedOperator;
import dev.coracle.testkit.internal.fault.FaultScheduler;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.LongConsumer;

/**
 * Checks that a healthy majority can commit writes while other hosts are broken ({@link Invariant#MAJORITY_SERVES}).
 * Each such check is called a trial. A trial repairs just enough voters to form a majority, and the links between those
 * voters. It leaves the other hosts broken, and sends writes until one succeeds.
 *
 * <p>A trial follows about one fault in ten. During a membership change, it heals a majority of each configuration in
 * use.
 */
public final class AvailabilityCheck {
    /** The number of election timeouts within which a healthy majority must complete a write. */
    public static final int ELECTION_TIMEOUTS = 20;

    /**
     * The extra election timeouts that a check allows after a host's address has changed. The other hosts may first
     * probe the old address, and search for the new one only after that probe has timed out, which takes two seconds.
     * This delay occurs if the root group can elect a leader without the moved host.
     */
    private static final int ELECTION_TIMEOUTS_OF_PROBE =
            (int) (Duration.ofSeconds(2).toNanos() / SimulationTimeouts.ELECTION_NANOS);

    /**
     * The number of election timeouts after which an availability check gives up, without reporting a violation. Each
     * repair of a host extends a check's deadline, so a check could otherwise go on forever.
     */
    private static final int MAX_STEPS = 3 * ELECTION_TIMEOUTS;

    private static final Duration ELECTION_TIMEOUT = Duration.ofNanos(SimulationTimeouts.ELECTION_NANOS);

    /**
     * Sends a write through the member on a host. If the write succeeds, the callback {@code done} receives the write's
     * log index.
     */
    public interface Writer {
        void write(int host, LongConsumer done);
    }

    private final RaftGroupTracker<?, ?> cluster;
    private final SimulationEnvironment processes;
    private final SimulatedOperator operator;
    private final FaultScheduler timer;
    private final Writer writer;

    AvailabilityCheck(RaftGroupTracker<?, ?> cluster, SimulatedOperator operator, FaultScheduler timer, Writer writer) {
        this.cluster = cluster;
        this.processes = cluster.processes();
        this.operator = operator;
        this.timer = timer;
        this.writer = writer;
    }

    /**
     * Repairs a majority of the voters, and starts checking that this majority can commit a write. The host
     * {@code victim} stays broken, unless no majority can be formed without it.
     */
    void check(int victim, SplittableRandom random) {
        check(victim, random, () -> {});
    }

    /**
     * Repairs a majority of the voters, and starts checking that this majority can commit a write. Runs {@code ended}
     * when the check has succeeded or given up.
     */
    void check(int victim, SplittableRandom random, Runnable ended) {
        Runnable end = () -> {
            ended.run();
            timer.release();
        };
        new Trial(List.of(victim), random, index -> end.run(), end).step();
    }

    /**
     * Checks that a membership change does not make the cluster depend on voters that cannot store entries
     * ({@link Invariant#NEW_VOTERS_STORE}). First repairs a majority of the voters, and waits until that majority
     * commits a write. Then runs {@code change} while the other hosts are still broken.
     *
     * @param victims the hosts that should stay broken if possible
     */
    void checkChange(List<Integer> victims, SplittableRandom random, Runnable change) {
        // Once the repaired majority has committed a write, wait three election timeouts before running {@code change}.
        // Membership changes that were accepted earlier can then take effect first.
        LongConsumer settle = index -> processes.after(ELECTION_TIMEOUT.multipliedBy(3), () -> judge(change, index));
        new Trial(victims, random, settle, timer::release).step();
    }

    private void judge(Runnable change, long committed) {
        List<Long> before = leadersVoters();
        change.run();
        processes.after(ELECTION_TIMEOUT.multipliedBy(2), () -> {
            List<Long> after = leadersVoters();
            List<Long> lacking = after.stream()
                    .filter(id -> !cluster.raftChecker().hasStored(id, committed))
                    .toList();
            boolean changed = !before.isEmpty() && !after.isEmpty() && !before.equals(after);
            if (changed && (!before.containsAll(lacking) || 2 * lacking.size() >= after.size())) {
                processes.violated(
                        Invariant.NEW_VOTERS_STORE,
                        "the voters " + before + " became " + after + ", of which " + lacking
                                + " have not stored index " + committed);
            }
            timer.release();
        });
    }

    private List<Long> leadersVoters() {
        int leader = cluster.leader();
        RaftNode node = leader < 0 ? null : cluster.node(leader);
        return node == null ? List.of() : node.view().configuration().voters();
    }

    private final class Trial {
        /**
         * All hosts, in the order in which this availability check repairs them. Hosts that should stay broken come
         * last.
         */
        private final List<Integer> candidates = new ArrayList<>();

        private final List<Integer> healthy = new ArrayList<>();
        private final LongConsumer served;
        private final Runnable gaveUp;
        private int steps;

        /** The number of election timeouts since this availability check last repaired a host or started a member. */
        private int waited;

        /**
         * Whether this check allows extra time for hosts to probe an outdated address. Set when a healthy host has an
         * outdated address for another healthy host. Reset whenever a host is repaired or started.
         */
        private boolean mayProbe;

        private boolean over;

        Trial(List<Integer> victims, SplittableRandom random, LongConsumer served, Runnable gaveUp) {
            this.gaveUp = gaveUp;
            this.served = served;
            for (int host = 0; host < processes.hosts(); host++) {
                if (!victims.contains(host)) {
                    candidates.add(random.nextInt(candidates.size() + 1), host);
                }
            }
            candidates.addAll(victims);
            timer.hold();
            processes.network().resetConditions();
        }

        private void step() {
            if (over) {
                return;
            }
            if (++steps > MAX_STEPS || !healMajority()) {
                over = true;
                gaveUp.run();
                return;
            }
            mayProbe = (mayProbe && waited > 0) || hasOutdatedAddress();
            int limit = ELECTION_TIMEOUTS + (mayProbe ? ELECTION_TIMEOUTS_OF_PROBE : 0);
            if (waited++ == limit) {
                processes.violated(
                        Invariant.MAJORITY_SERVES,
                        "the hosts " + healthy + " are healthy and connected, and no write has succeeded for " + limit
                                + " election timeouts: " + cluster);
            }
            healthy.forEach(host -> writer.write(host, this::onWritten));
            processes.after(ELECTION_TIMEOUT, this::step);
        }

        private boolean hasOutdatedAddress() {
            return processes.hasMoved()
                    && cluster instanceof HostedGroupTracker<?, ?> group
                    && group.isAssigned()
                    && !group.knowEachOther(healthy);
        }

        private void onWritten(long index) {
            if (!over) {
                over = true;
                processes.note("the healthy hosts " + healthy + " serve within " + waited + " election timeouts");
                processes.after(Duration.ZERO, () -> served.accept(index));
            }
        }

        /**
         * Repairs and starts enough members to form a majority. Members may disagree about who the voters are, so this
         * method repairs a majority of every configuration that a repaired member currently uses. Returns false if no
         * majority is possible, because too many voters of the last committed configuration have lost their disks.
         */
        private boolean healMajority() {
            boolean possible = healMajority(cluster.raftChecker().committedBy());
            for (int i = 0; i < healthy.size(); i++) {
                int host = healthy.get(i);
                RaftNode node = cluster.node(host);
                if (node != null && !node.hasStopped()) {
                    healMajority(node.view().configuration());
                    if (cluster.waitsForOtherGroups(host)) {
                        waited = 0;
                    }
                    continue;
                }
                waited = 0;
                cluster.revive(host);
                if (!processes.isUp(host)) {
                    operator.start(host);
                }
            }
            return possible;
        }

        private boolean healMajority(ConfState configuration) {
            return healMajority(configuration.voters())
                    && (!configuration.isJoint() || healMajority(configuration.votersOutgoing()));
        }

        private boolean healMajority(List<Long> voters) {
            long count = healthy.stream()
                    .filter(host -> voters.contains(cluster.id(host)))
                    .count();
            for (int host : candidates) {
                if (count <= voters.size() / 2
                        && voters.contains(cluster.id(host))
                        && !healthy.contains(host)
                        && operator.hasIntactDisk(host)) {
                    heal(host);
                    count++;
                }
            }
            return count > voters.size() / 2;
        }

        private void heal(int host) {
            processes.note("host " + host + " is healed");
            processes.pause(host, Duration.ZERO);
            processes.host(host).recover();
            healthy.forEach(other -> processes.network().heal(processes.address(host), processes.address(other)));
            healthy.add(host);
            waited = 0;
        }
    }
}
