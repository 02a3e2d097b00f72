package dev.coracle.testkit.internal.nemesis;

import dev.coracle.Raft;
import dev.coracle.node.RaftNode;
import dev.coracle.testkit.Fault;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.cluster.HostedGroupTracker;
import dev.coracle.testkit.internal.cluster.RaftGroupTracker;
import dev.coracle.testkit.internal.cluster.SimulatedOperator;
import dev.coracle.testkit.internal.fault.FaultScheduler;
import dev.coracle.testkit.internal.fault.NetworkFaults;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Injects the faults that target one Raft group. Some faults also send client requests. If the target is the hosts'
 * root group (their internal metadata group), those requests go to another group.
 */
public final class GroupFaults {
    /** The faults that apply only to multi-group hosts, not to standalone members. */
    public static final Set<Fault> OF_HOSTS = EnumSet.range(Fault.CLOSE_REPLICA, Fault.NEW_GROUPS);

    private static final int MAX_CROWDS = 3;

    private final RaftGroupTracker<?, ?> group;
    private final SimulationEnvironment processes;

    /**
     * The group that receives the requests of {@link #clients}. It may differ from the group into which faults are
     * injected.
     */
    private final RaftGroupTracker<?, ?> served;

    private final ExtraRequestSender clients;
    private final SimulatedOperator operator;
    private final MembershipFaults members;
    private final DataLossFaults dataLoss;
    private final FaultScheduler timer;
    private final LeaderFaults leaders;
    private final AvailabilityCheck availability;
    private final @Nullable CheckpointFaults checkpoints;

    GroupFaults(
            RaftGroupTracker<?, ?> group,
            FaultInjectionTarget target,
            SimulatedOperator operator,
            MembershipFaults members,
            NetworkFaults network,
            DataLossFaults dataLoss,
            FaultScheduler timer) {
        this.group = group;
        this.processes = group.processes();
        this.served = target.group();
        this.clients = target.clients();
        this.operator = operator;
        this.members = members;
        this.dataLoss = dataLoss;
        this.timer = timer;
        this.leaders = new LeaderFaults(group, operator, members, network, clients, timer);
        this.availability = new AvailabilityCheck(served, operator, timer, target.writer());
        this.checkpoints = group.diskMachines()
                .map(machines -> new CheckpointFaults(group, machines, operator, dataLoss, clients, timer))
                .orElse(null);
    }

    RaftGroupTracker<?, ?> group() {
        return group;
    }

    ExtraRequestSender clients() {
        return clients;
    }

    LeaderFaults leaders() {
        return leaders;
    }

    AvailabilityCheck availability() {
        return availability;
    }

    @Nullable
    CheckpointFaults checkpoints() {
        return checkpoints;
    }

    /**
     * Injects a fault into this group. {@code before} is how often this kind of fault has already occurred in the run.
     * Returns false if the fault was skipped.
     */
    boolean inject(Fault fault, int host, int before, SplittableRandom random) {
        int leader = group.leader();
        boolean mayProbe = leader >= 0 && before < LeaderFaults.MAX_PROBES;
        return switch (fault) {
            case CRASH_LOOP -> processes.ifUp(host, () -> leaders.crashLoop(host, 1 + random.nextInt(5), random));
            case PAUSE -> processes.ifUp(host, () -> leaders.freeze(host, random));
            case LEAVE_BEHIND ->
                leader >= 0 && before < MAX_CROWDS && processes.ifUp(leader, () -> leaders.leaveBehind(leader, random));
            case OVERLOAD ->
                before < MAX_CROWDS && processes.ifUp(host, () -> clients.ask(host, 10 + random.nextInt(20), random));
            case TRANSFER -> members.transfer(group, host, random);
            case TRANSFER_UNHEARD ->
                mayProbe && processes.ifUp(leader, () -> leaders.transferAndDeafen(leader, random));
            case REFUSALS -> mayProbe && processes.ifUp(leader, () -> leaders.refuseConnections(leader, random));
            case STEP_DOWN -> {
                RaftNode node = group.node(host);
                yield node != null
                        && group.onMember(
                                host,
                                "Raft.stepDown/1",
                                raft -> raft.stepDown(node.view().term()));
            }
            case FORGET_LEADER -> members.forgetLeader(group, host);
            case CAMPAIGN -> members.campaign(group, host);
            case SNAPSHOT -> group.onMember(host, "Raft.snapshot/0", Raft::snapshot);
            case ROTTEN_SNAPSHOT -> dataLoss.rotSnapshot(group, host, random);
            case ROTTEN_GROUP_FILE -> {
                boolean damaged = dataLoss.damageEntries(group, host, random);
                if (damaged && random.nextBoolean()) {
                    processes.kill(host);
                }
                yield damaged;
            }
            case CLOSE_REPLICA -> closeReplica(host);
            case SILENT_ROOT -> {
                // This fault drops the root group's messages, which are the only way for hosts to learn about new
                // replicas. Inject the fault only into a healthy cluster, in which no replica is being added.
                boolean begins = operator.isHealthy();
                if (begins) {
                    availability.check(host, random);
                    processes.network().setRootSilenced(true);
                    timer.repairLater(random, () -> processes.network().setRootSilenced(false));
                }
                yield begins;
            }
            default -> checkpoints != null && checkpoints.inject(fault, host, random);
        };
    }

    /**
     * Makes this group's state machine hang on all hosts. After a random delay, checks that the group {@code other} can
     * still commit a write, and then ends the hang. Returns false if the fault was skipped.
     */
    boolean hangEverywhere(GroupFaults other, int host, SplittableRandom random) {
        if (!(group instanceof HostedGroupTracker<?, ?> hosted) || other.served.equals(group)) {
            return false;
        }
        stall(hosted.name());
        timer.hold();
        clients.ask(host, 8, random);
        processes.after(
                Duration.ofNanos(random.nextLong(5 * SimulationTimeouts.ELECTION_NANOS)),
                () -> other.availability.check(host, random, () -> stall(null)));
        return true;
    }

    private void stall(@Nullable String name) {
        for (int host = 0; host < processes.hosts(); host++) {
            processes.host(host).stallGroup(name);
        }
    }

    private boolean closeReplica(int host) {
        Raft<?, ?, ?> raft = group.member(host);
        if (raft != null) {
            var unused = group.calls()
                    .block(processes.process(host), "Raft.close/0", SimulationTimeouts.RECOVERY_LIMIT, () -> {
                        raft.close();
                        return true;
                    });
        }
        return raft != null;
    }
}
