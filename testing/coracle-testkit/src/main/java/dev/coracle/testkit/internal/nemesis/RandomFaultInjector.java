package dev.coracle.testkit.internal.nemesis;

import dev.coracle.testkit.Fault;
import dev.coracle.testkit.internal.application.ApplicationVersionTracker;
import dev.coracle.testkit.internal.base.FaultAndOperationFilter;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.cluster.HostedGroupTracker;
import dev.coracle.testkit.internal.cluster.SimulatedDeployment;
import dev.coracle.testkit.internal.cluster.SimulatedOperator;
import dev.coracle.testkit.internal.fault.DiskFaults;
import dev.coracle.testkit.internal.fault.FaultScheduler;
import dev.coracle.testkit.internal.fault.NetworkFaults;
import dev.coracle.testkit.internal.fault.ProcessFaults;
import dev.coracle.testkit.internal.world.SimulatedMachine;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;

/**
 * Injects random faults into a cluster and repairs them later, as the seed determines. It avoids faults that no cluster
 * could survive: the {@link SimulatedOperator} allows only one voter at a time to lose its data.
 */
public final class RandomFaultInjector {

    /** The approximate time that a batch of client requests is in flight. */
    private static final long BUNDLE_NANOS = 2_000_000;

    private static final int MAX_MOVES = 2;
    private static final int MAX_THROWING_COMMANDS = 2;
    private static final Set<Fault> LOSE_A_DISK = EnumSet.of(
            Fault.EMPTY_DISK,
            Fault.EMPTY_CONTAINER,
            Fault.EMPTY_FOUNDER,
            Fault.ROTTEN_LOG,
            Fault.ROTTEN_CHECKPOINT,
            Fault.LOST_CHECKPOINT_FILE,
            Fault.ROTTEN_GROUP_FILE);

    /**
     * On average, one in this many injected faults is followed by an {@link AvailabilityCheck}. Three kinds of fault
     * are checked more often, half of the time: a hanging state machine, a hanging disk and a full disk. They are
     * harder for the cluster to notice, because the broken member still responds to messages.
     */
    private static final int FAULTS_PER_TRIAL = 10;

    private final SimulatedDeployment<?, ?> cluster;
    private final SimulationEnvironment processes;
    private final SplittableRandom random;
    private final SplittableRandom healing;
    private final FaultAndOperationFilter plan;
    private final SimulatedOperator operator;
    private final NetworkFaults network;
    private final ProcessFaults processFaults;
    private final DiskFaults diskFaults;
    private final DataLossFaults dataLoss;
    private final MembershipFaults members;
    private final RollingUpgradeFaults versions;
    private final AddressReuseFaults otherClusters;
    private final FaultScheduler timer;

    private final List<Fault> faults;
    private final long meanPauseNanos;
    private final Map<Fault, Integer> done = new EnumMap<>(Fault.class);

    /**
     * Identifies the faults that were injected in this run. Bit n is set if the n-th randomly drawn fault, counting
     * from 0, was injected rather than skipped.
     */
    private final BitSet injectedNumbers = new BitSet();

    private int faultsDrawn;

    private final List<GroupFaults> groups = new ArrayList<>();

    private final List<GroupFaults> groupsOnDisk;

    /** The group that the current fault targets. */
    private GroupFaults focus;

    private BooleanSupplier declareGroups = () -> false;

    /**
     * The random number generator for the fault that is being injected. Each fault gets its own generator, so that a
     * replay which skips one fault does not change the random choices of the other faults.
     */
    private SplittableRandom faultRandom = new SplittableRandom(0);

    public RandomFaultInjector(
            SimulatedDeployment<?, ?> cluster,
            SplittableRandom random,
            SimulatedOperator operator,
            Set<Fault> allowed,
            FaultAndOperationFilter plan,
            List<FaultInjectionTarget> targets,
            MembershipFaults members,
            AddressReuseFaults otherClusters,
            ApplicationVersionTracker releases,
            boolean clocksJump) {
        this.cluster = cluster;
        this.processes = cluster.processes();
        this.random = random;
        this.healing = random.split();
        this.plan = plan;

        this.operator = operator;
        this.otherClusters = otherClusters;
        this.timer = new FaultScheduler(processes);

        this.network = new NetworkFaults(processes, timer);
        this.processFaults = new ProcessFaults(processes, timer, clocksJump);
        this.diskFaults = new DiskFaults(processes, timer);
        this.dataLoss = new DataLossFaults(cluster, operator);

        this.members = members;
        this.versions = new RollingUpgradeFaults(
                processes, releases, operator, members, targets.get(0).writer(), timer);
        targets.forEach(this::add);
        boolean hosts = !cluster.hostedGroups().isEmpty();
        if (hosts) {
            groups.add(new GroupFaults(cluster, targets.get(0), operator, members, network, dataLoss, timer));
        }
        this.groupsOnDisk =
                groups.stream().filter(group -> group.checkpoints() != null).toList();
        this.focus = groups.get(0);
        List<Fault> chosen = new ArrayList<>();
        for (Fault fault : allowed) {
            // Enable only a random subset of the kinds of fault in this run. With fewer kinds, each enabled kind occurs
            // more often, so a particular combination of them is more likely to overlap in time.
            boolean possible = (!groupsOnDisk.isEmpty() || !CheckpointFaults.ALL.contains(fault))
                    && (hosts || !GroupFaults.OF_HOSTS.contains(fault));
            if (possible && random.nextInt(3) > 0) {
                chosen.add(fault);
            }
        }
        faults = chosen;
        meanPauseNanos = SimulationTimeouts.ELECTION_NANOS / 2 + random.nextLong(3 * SimulationTimeouts.ELECTION_NANOS);
    }

    /** Adds a group that later faults may target. */
    public void add(FaultInjectionTarget target) {
        groups.add(new GroupFaults(target.group(), target, operator, members, network, dataLoss, timer));
    }

    /**
     * Sets the action that {@link Fault#NEW_GROUPS} runs to declare more groups before it restarts the hosts. The
     * action returns false if no groups are left to declare.
     */
    public void setDeclareGroups(BooleanSupplier action) {
        declareGroups = action;
    }

    /** Returns, for each kind of fault, how many times it has been injected in this run. */
    public Map<Fault, Integer> done() {
        return done;
    }

    /**
     * Identifies the faults that were injected in this run. Bit n of the result is set if the n-th randomly drawn
     * fault, counting from 0, was injected rather than skipped.
     */
    public BitSet injectedNumbers() {
        return injectedNumbers;
    }

    public void begin() {
        CheckpointFaults checkpoints = focus.checkpoints();
        if (checkpoints != null && cluster.hostedGroups().isEmpty()) {
            checkpoints.begin(random.split());
        }
        if (!faults.isEmpty()) {
            timer.after(pause(random), this::injectNext);
        }
        timer.after(pause(healing), this::restartSome);
    }

    private Duration pause(SplittableRandom random) {
        return Duration.ofNanos(1 + random.nextLong(2 * meanPauseNanos));
    }

    private int anyHost() {
        return faultRandom.nextInt(processes.hosts());
    }

    /**
     * Picks the host that the next fault will hit. Half of the time this is the leader's host, if there is a leader.
     * Otherwise it is a random host.
     */
    private int victim() {
        int leader = focus.group().leader();
        return leader >= 0 && faultRandom.nextBoolean() ? leader : anyHost();
    }

    private void injectNext() {
        if (timer.hasEnded()) {
            return;
        }
        int number = faultsDrawn++;
        faultRandom = random.split();
        Fault fault = nextFault();
        List<GroupFaults> choice = CheckpointFaults.ALL.contains(fault) ? groupsOnDisk : groups;
        focus = choice.get(choice.size() == 1 ? 0 : faultRandom.nextInt(choice.size()));
        int host = victim();
        if (plan.hasFault(number) && inject(fault, host)) {
            injectedNumbers.set(number);
            processes.note("fault " + number + ": " + fault + ", host " + host
                    + (focus.group() instanceof HostedGroupTracker<?, ?> group ? ", " + group.name() : ""));
            done.merge(fault, 1, Integer::sum);
            boolean stillAnswers =
                    fault == Fault.HANGING_MACHINE || fault == Fault.HANGING_DISK || fault == Fault.FULL_DISK;
            if (!timer.isHeld() && faultRandom.nextInt(stillAnswers ? 2 : FAULTS_PER_TRIAL) == 0) {
                focus.availability().check(host, faultRandom);
            }
        }
        timer.after(pause(random), this::injectNext);
    }

    /**
     * Picks the kind of the next fault at random. Faults that destroy a disk are allowed only while the cluster is
     * healthy enough to survive the loss, which is rare. To make up for that, this method favors those faults whenever
     * they are allowed.
     */
    private Fault nextFault() {
        // In half of the runs that allow rolling upgrades, start with an upgrade. An upgrade completes only while all
        // members are reachable, which is rarely the case once other faults have been injected.
        if (faultsDrawn == 1 && faults.contains(Fault.MIXED_VERSIONS) && faultRandom.nextBoolean()) {
            return Fault.MIXED_VERSIONS;
        }
        List<Fault> rare = faults.stream().filter(LOSE_A_DISK::contains).toList();
        List<Fault> choice = !rare.isEmpty() && operator.canLoseADisk() && faultRandom.nextInt(3) == 0 ? rare : faults;
        if (!groupsOnDisk.isEmpty() && faultRandom.nextInt(3) == 0) {
            List<Fault> own =
                    faults.stream().filter(CheckpointFaults.ALL::contains).toList();
            choice = own.isEmpty() ? choice : own;
        }
        return choice.get(faultRandom.nextInt(choice.size()));
    }

    private void restartSome() {
        if (!timer.hasEnded()) {
            operator.restartSome(healing);
            timer.after(pause(healing), this::restartSome);
        }
    }

    /**
     * Tells whether an {@link AvailabilityCheck} is in progress. Callers must not repair faults during such a check,
     * because the check is meant to show that the cluster serves requests despite the faults.
     */
    public boolean isInTrial() {
        return timer.isHeld();
    }

    /** Stops injecting faults, and repairs the network and the hosts. Members that are down stay down. */
    public void endFaults() {
        timer.end();
        processes.endFaults();
    }

    /** Schedules the repair of the current fault for a random later time. */
    private void mendLater(Runnable mending) {
        timer.repairLater(faultRandom, mending);
    }

    private boolean inject(Fault fault, int host) {
        SimulatedMachine machine = processes.host(host);
        return switch (fault) {
            case POWER, POWER_IN_WRITE, POWER_OF_ALL, KILL, CLOCK, SLOW_SNAPSHOTS, APPLICATION_THROWS ->
                processFaults.inject(fault, host, faultRandom);
            case SLOW_MACHINE, HANGING_MACHINE -> {
                machine.setFaultyGroup(
                        focus.group() instanceof HostedGroupTracker<?, ?> group && faultRandom.nextInt(3) > 0
                                ? group.name()
                                : null);
                yield processFaults.inject(fault, host, faultRandom);
            }
            case HANGING_GROUP -> {
                GroupFaults other = groups.get(faultRandom.nextInt(groups.size()));
                yield focus.hangEverywhere(other, host, faultRandom);
            }
            case BRIDGE, ONE_WAY, FLAP, RESET, SLOW_LINK, SLOW_NETWORK, BAD_NETWORK, REPLAY, STALE_NAME ->
                network.inject(fault, host, faultRandom);
            case RESETS -> {
                // Send a burst, so that the connection reset can hit a batch of several requests. The regular clients
                // send only one request at a time.
                focus.clients().ask(host, 8, faultRandom);
                timer.after(
                        Duration.ofNanos(faultRandom.nextLong(BUNDLE_NANOS)),
                        () -> network.inject(fault, host, faultRandom));
                yield true;
            }
            case SLOW_DISK, HANGING_DISK, FULL_DISK, SYNC_ERROR, WRITE_ERROR ->
                diskFaults.inject(fault, host, faultRandom);
            case CLOSE -> processes.ifUp(host, () -> cluster.close(host));
            case ROLLING_RESTART -> {
                for (int i = 0; i < processes.hosts(); i++) {
                    int each = i;
                    timer.after(Duration.ofNanos(5 * SimulationTimeouts.ELECTION_NANOS * i), () -> {
                        if (!timer.hasEnded() && processes.isUp(each)) {
                            cluster.close(each);
                        }
                    });
                }
                yield true;
            }
            case ISOLATE -> {
                processes.isolate(host);
                focus.leaders().maybeProbe(host, faultRandom);
                mendLater(processes::mend);
                yield true;
            }
            case DEAF -> {
                network.deafen(host);
                focus.leaders().maybeProbe(host, faultRandom);
                mendLater(processes::mend);
                yield true;
            }
            case PARTITION -> {
                network.partition(faultRandom);
                focus.leaders().maybeProbe(host, faultRandom);
                mendLater(processes::mend);
                yield true;
            }
            case ROTTEN_LOG -> dataLoss.rotLog(host, faultRandom);
            case ROTTEN_TAIL -> processes.ifUp(host, () -> dataLoss.rotTail(host, faultRandom));
            case EMPTY_DISK -> dataLoss.lose(host);
            case EMPTY_CONTAINER -> {
                boolean lost = dataLoss.lose(host);
                if (lost) {
                    processes.move(host);
                    operator.rejoinAtOnce(host, faultRandom.nextBoolean());
                }
                yield lost;
            }
            case MOVE -> done.getOrDefault(fault, 0) < MAX_MOVES && processes.ifUp(host, () -> move(host));
            case MOVE_ALL -> {
                boolean moves = done.getOrDefault(fault, 0) < MAX_MOVES;
                for (int i = 0; i < processes.hosts() && moves; i++) {
                    move(i);
                }
                yield moves;
            }
            case JOIN -> members.join(1 + faultRandom.nextInt(2));
            case JOINER_GIVES_UP -> {
                boolean joins = members.join(1);
                if (joins) {
                    int joiner = processes.hosts() - 1;
                    timer.after(
                            Duration.ofNanos(faultRandom.nextLong(SimulationTimeouts.ELECTION_NANOS)),
                            () -> processes.ifUp(joiner, () -> processes.kill(joiner)));
                }
                yield joins;
            }
            case LEAVE -> members.leave(host);
            case REMOVE -> members.remove(host, faultRandom);
            case REMOVE_LEADER -> {
                int leader = cluster.leader();
                yield leader >= 0 && members.remove(leader, faultRandom);
            }
            case DEMOTE -> members.demote(List.of(host));
            case PROMOTE -> members.promote();
            case JOINT -> {
                boolean begun = members.demote(List.of(host, anyHost()));
                if (begun) {
                    mendLater(operator::leaveJoint);
                }
                yield begun;
            }
            case JOIN_AMID_SNAPSHOT -> {
                machine.setSlowSnapshots(10 * SimulationTimeouts.ELECTION_NANOS);
                mendLater(() -> machine.setSlowSnapshots(0));
                yield inject(Fault.SNAPSHOT, host) && members.join(1);
            }
            case SECOND_CLUSTER -> {
                // Move the host to a new address, and start a second, single-member cluster at the old address. If the
                // host runs member 1, which bootstrapped the original cluster, sometimes give the new member ID 1 too.
                // It then looks like the original member restarted without its data.
                boolean founder = cluster.id(host) == 1 && faultRandom.nextBoolean();
                yield done.getOrDefault(fault, 0) < MAX_MOVES
                        && otherClusters.mayStart()
                        && processes.ifUp(
                                host, () -> reuseAddress(host, founder ? 1 : AddressReuseFaults.UNRELATED_ID));
            }
            case EMPTY_FOUNDER -> {
                boolean lost = cluster.id(0) == 1 && otherClusters.mayStart() && dataLoss.lose(0);
                if (lost) {
                    reuseAddress(0, 1);
                    operator.rejoinAtOnce(0, faultRandom.nextBoolean());
                }
                yield lost;
            }
            case WRONG_PROMOTION -> {
                int learner = members.learner();
                yield learner >= 0 && changeWhileBroken(List.of(learner), () -> members.promote(learner, faultRandom));
            }
            case WRONG_REMOVAL -> {
                List<Integer> voters = members.voters(faultRandom);
                Runnable change = faultRandom.nextBoolean()
                        ? () -> members.remove(voters.get(0), faultRandom)
                        : () -> members.demote(voters.get(0), faultRandom);
                yield voters.size() > 2
                        && operator.mayAskForFewerVoters()
                        && changeWhileBroken(voters.subList(voters.size() / 2 + 1, voters.size()), change);
            }
            case TORN_APPEND -> processes.ifUp(host, () -> tearAppend(host, faultRandom));
            case THROWING_COMMAND ->
                done.getOrDefault(fault, 0) < MAX_THROWING_COMMANDS
                        && processes.ifUp(host, machine::makeNextCommandThrow);
            case MIXED_VERSIONS -> {
                versions.inject(host, faultRandom);
                yield true;
            }
            case NEW_GROUPS -> declareGroups.getAsBoolean() && inject(Fault.ROLLING_RESTART, host);
            default -> focus.inject(fault, host, done.getOrDefault(fault, 0), faultRandom);
        };
    }

    /**
     * Moves {@code host} to a new address, and starts an unrelated single-member cluster at the old address.
     * {@code founder} is the member ID to use in that second cluster.
     */
    private void reuseAddress(int host, long founder) {
        String address = processes.address(host);
        move(host);
        if (founder == AddressReuseFaults.UNRELATED_ID
                && otherClusters.mayStartOtherKind()
                && faultRandom.nextBoolean()) {
            otherClusters.startOtherKind(address);
        } else {
            otherClusters.start(founder, address);
        }
    }

    /**
     * Tests a membership change while some members cannot store log entries. First injects a fault into each of
     * {@code hosts}: a power cut, a hanging disk or network isolation. Then runs {@code change}, which requests the
     * membership change. Returns false, without running {@code change}, if no fault could be injected.
     */
    private boolean changeWhileBroken(List<Integer> hosts, Runnable change) {
        List<Fault> causes = List.of(Fault.POWER, Fault.HANGING_DISK, Fault.ISOLATE);
        boolean broken = false;
        for (int host : hosts) {
            broken |= inject(causes.get(faultRandom.nextInt(causes.size())), host);
        }
        if (broken) {
            focus.availability().checkChange(hosts, faultRandom, change);
        }
        return broken;
    }

    /**
     * Leaves {@code host} with a partly written log append that contains membership changes. First blocks the host's
     * incoming messages, so that the host misses several membership changes and some commands. Then reconnects the
     * host, and cuts its power while it appends the missed entries.
     */
    private void tearAppend(int host, SplittableRandom faultRandom) {
        LeaderFaults leaders = focus.leaders();
        network.deafen(host);
        if (faultRandom.nextBoolean() || !members.join(1)) {
            members.remove(anyHost(), faultRandom);
        }
        Duration half = Duration.ofNanos(
                SimulationTimeouts.ELECTION_NANOS / 5 + faultRandom.nextLong(SimulationTimeouts.ELECTION_NANOS));
        timer.after(half.dividedBy(3), members::addLeaderAgain);
        timer.after(half.dividedBy(2), members::addLeaderAgain);
        timer.after(half, () -> leaders.askLeader(12, faultRandom));
        timer.after(half.multipliedBy(2), () -> {
            if (!timer.hasEnded()) {
                processes.host(host).tearNextAppend();
                processes.mend();
            }
        });
    }

    private void move(int host) {
        processes.crash(host);
        processes.move(host);
    }
}
