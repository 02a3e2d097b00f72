package dev.coracle.sim;

import dev.coracle.codec.EtcdConfChangeCodec;
import dev.coracle.node.Agent;
import dev.coracle.node.LogStore;
import dev.coracle.node.NodeConfig;
import dev.coracle.node.NodeView;
import dev.coracle.node.RaftNode;
import dev.coracle.node.StateMachine;
import dev.coracle.node.StorageException;
import dev.coracle.node.Transport;
import dev.coracle.raft.Bootstrap;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.Check;
import dev.coracle.raft.Message;
import dev.coracle.raft.MessageType;
import dev.coracle.raft.RaftLogger;
import dev.coracle.raft.RoleName;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A deterministic simulation of a cluster of Raft nodes. The tasks (agents) that would normally have their own threads
 * all run on one thread, in an order that the random seed determines. A slow disk is simulated by not running the task
 * that writes the log. The same seed and the same calls always produce the same run.
 */
public final class SimCluster {
    /** The length of a tick. An election timeout is ten ticks. */
    public static final long TICK_NANOS = 10_000_000;

    private static final long GROUP = 0;

    /** A member's state that survives crashes, and its running node if there is one. */
    private static final class Member {
        private final long id;
        private final SimStorage storage;
        private final List<Long> firstMembers;
        private @Nullable RaftNode node;
        private @Nullable StateMachine stateMachine;
        private @Nullable NodeView before;
        private List<Agent> agents = List.of();
        private long pausedUntil;
        private long diskStallsUntil;
        private long applierStallsUntil;
        private int runs;

        private Member(long id, SimStorage storage, List<Long> firstMembers) {
            this.id = id;
            this.storage = storage;
            this.firstMembers = firstMembers;
        }
    }

    private final long seed;
    private final Random random;
    private final SimClock clock = new SimClock();
    private final SimNetwork network;
    private final LongFunction<? extends SimStorage> storages;
    private final LongFunction<? extends StateMachine> stateMachines;
    private final UnaryOperator<NodeConfig.Builder> settings;
    private final TreeMap<Long, Member> members = new TreeMap<>();
    private final TreeMap<Long, Reign> reigns = new TreeMap<>();
    private final List<Turn> turns = new ArrayList<>();
    private int stallsPerMille;

    private record Turn(Member member, Agent agent) {}

    /**
     * The leader of a term.
     *
     * @param leader the leader's ID
     * @param run the leader's start count when it was elected, used to detect that it leads the same term again after a
     *     restart
     */
    private record Reign(long leader, int run) {}

    /**
     * Creates an empty cluster whose nodes will use {@link SimLogStore}s.
     *
     * @param stateMachines creates an empty state machine each time a node starts
     * @param settings customizes the nodes' configuration
     */
    public SimCluster(
            long seed, LongFunction<? extends StateMachine> stateMachines, UnaryOperator<NodeConfig.Builder> settings) {
        this(seed, id -> new SimLogStore(new SimSnapshotStore()), stateMachines, settings);
    }

    /**
     * Creates an empty cluster whose nodes will use the given storage.
     *
     * @param storages creates the empty storage of each node that is added
     * @param stateMachines creates an empty state machine each time a node starts
     * @param settings customizes the nodes' configuration
     */
    public SimCluster(
            long seed,
            LongFunction<? extends SimStorage> storages,
            LongFunction<? extends StateMachine> stateMachines,
            UnaryOperator<NodeConfig.Builder> settings) {
        this.seed = seed;
        this.random = new Random(seed);
        this.network = new SimNetwork(clock, random);
        this.storages = storages;
        this.stateMachines = stateMachines;
        this.settings = settings;
    }

    /** Adds and starts the initial members of a new cluster. */
    public void startFirst(Long... ids) {
        for (long id : ids) {
            members.put(id, new Member(id, storages.apply(id), List.of(ids)));
            restart(id);
        }
    }

    /** Adds and starts a node with an empty log that waits to be made a member. */
    public void startJoiner(long id) {
        members.put(id, new Member(id, storages.apply(id), List.of()));
        restart(id);
    }

    /** Restarts a node from its storage. The node stays down if a scheduled power cut strikes during the start. */
    public void restart(long id) {
        Member member = member(id);
        Check.that(member.node == null, "node %d runs", id);
        try {
            start(member, member.storage.openLog());
        } catch (StorageException e) {
            if (!member.storage.hasLostPower()) {
                throw new IllegalStateException("node " + id + " cannot start again", e);
            }
            crash(id);
        }
    }

    private void start(Member member, LogStore log) {
        long id = member.id;
        member.runs++;
        List<Bootstrap.Peer> bootstrap = member.firstMembers.stream()
                .map(first -> new Bootstrap.Peer(first, Bytes.EMPTY))
                .toList();
        NodeConfig config = settings.apply(NodeConfig.builder()
                        .id(id)
                        .group(GROUP)
                        .tickNanos(TICK_NANOS)
                        .clock(clock)
                        .logger(RaftLogger.NONE)
                        .bootstrap(bootstrap))
                .build();
        StateMachine stateMachine = stateMachines.apply(id);
        Random chance = new Random(seed * 31 + id * 1_000_003 + member.runs);
        Transport transport = network.connect(id, member.storage.snapshots(), message -> checkTerm(member, message));
        RaftNode node = new RaftNode(
                config,
                log,
                member.storage.snapshots(),
                transport,
                stateMachine,
                chance::nextInt,
                EtcdConfChangeCodec.INSTANCE);
        network.promises().onStart(id, node.view().term());
        transport.start(node.inbound());
        member.node = node;
        member.stateMachine = stateMachine;
        member.before = null;
        member.agents = node.agents();
        member.pausedUntil = clock.nanoTime();
        member.diskStallsUntil = clock.nanoTime();
        member.applierStallsUntil = clock.nanoTime();
    }

    /**
     * Checks that a node's view shows a term before the node sends a message in it. Pre-votes are exempt, because they
     * name a term that has not begun.
     */
    private static void checkTerm(Member member, Message message) {
        if (member.node != null
                && message.type() != MessageType.PRE_VOTE
                && message.type() != MessageType.PRE_VOTE_REPLY) {
            long shown = member.node.view().term();
            Check.that(message.term() <= shown, "a node sends in term %d, but shows term %d", message.term(), shown);
        }
    }

    /** Cuts a node's power immediately. Its disk keeps all synced data and a random part of the unsynced data. */
    public void crash(long id) {
        Member member = member(id);
        member.node = null;
        member.stateMachine = null;
        member.agents = List.of();
        member.storage.crash(random);
        network.disconnect(id);
    }

    /** Schedules a power cut that strikes a node at a random one of its next disk operations. */
    public void crashInWrite(long id) {
        member(id).storage.crashAfter(random.nextInt(20));
    }

    /**
     * Sets the probability of a stall in each step, in thousandths. A disk stalls for up to half an election timeout,
     * and a state machine for up to three election timeouts.
     */
    public void setStalls(int perMille) {
        stallsPerMille = perMille;
    }

    /** Stalls a node's disk for the given time, during which no write becomes durable. */
    public void stallDisk(long id, long nanos) {
        member(id).diskStallsUntil = clock.nanoTime() + nanos;
    }

    /** Stalls a node's state machine for the given time. */
    public void stallApplier(long id, long nanos) {
        member(id).applierStallsUntil = clock.nanoTime() + nanos;
    }

    /** Pauses a node's process for the given time. Incoming messages are queued meanwhile. */
    public void pause(long id, long nanos) {
        member(id).pausedUntil = clock.nanoTime() + nanos;
    }

    /** Returns the time at which a node's latest pause ends or ended. */
    public long pausedUntil(long id) {
        return member(id).pausedUntil;
    }

    /**
     * Advances the simulation by one short step, which delivers the messages that are due and runs most of the nodes'
     * tasks once.
     */
    public void step() {
        clock.advance(50_000 + random.nextInt(1_500_000));
        network.deliverDue();
        turns.clear();
        for (Member member : members.values()) {
            // Receiving a snapshot writes to disk, which may have triggered a scheduled power cut.
            crashIfPowerWent(member);
            if (random.nextInt(1000) < stallsPerMille) {
                member.diskStallsUntil = clock.nanoTime() + random.nextInt((int) (5 * TICK_NANOS));
            }
            if (random.nextInt(1000) < stallsPerMille) {
                member.applierStallsUntil = clock.nanoTime() + random.nextInt((int) (30 * TICK_NANOS));
            }
            for (Agent agent : member.agents) {
                turns.add(new Turn(member, agent));
            }
        }
        Collections.shuffle(turns, random);
        for (Turn turn : turns) {
            if (!stalls(turn) && random.nextInt(8) != 0 && turn.member.node != null) {
                turn.agent.doWork(clock.nanoTime());
                crashIfPowerWent(turn.member);
            }
        }
        for (Member member : members.values()) {
            check(member);
        }
    }

    private boolean stalls(Turn turn) {
        if (turn.member.pausedUntil - clock.nanoTime() > 0) {
            return true;
        }
        return switch (turn.agent.name()) {
            case "storage" -> turn.member.diskStallsUntil - clock.nanoTime() > 0;
            case "apply" -> turn.member.applierStallsUntil - clock.nanoTime() > 0;
            default -> false;
        };
    }

    private void crashIfPowerWent(Member member) {
        if (member.node != null && member.storage.hasLostPower()) {
            crash(member.id);
        }
    }

    /**
     * Checks a node's invariants. Each term has at most one leader, which must not lead that term again after a crash.
     * The term, commit index and applied index of a running node never decrease.
     */
    private void check(Member member) {
        if (member.node == null) {
            return;
        }
        NodeView view = member.node.view();
        if (view.role() == RoleName.LEADER) {
            Reign reign = new Reign(member.id, member.runs);
            Reign first = reigns.putIfAbsent(view.term(), reign);
            if (first != null && !first.equals(reign)) {
                throw Check.fail("term %d has two leaders: %s and %s", view.term(), first, reign);
            }
        }
        NodeView before = member.before;
        if (before != null) {
            Check.that(view.term() >= before.term(), "term fell from %d to %d", before.term(), view.term());
            Check.that(view.commit() >= before.commit(), "commit fell from %d to %d", before.commit(), view.commit());
            Check.that(
                    view.applied() >= before.applied(), "applied fell from %d to %d", before.applied(), view.applied());
        }
        member.before = view;
    }

    /** Runs the simulation for the given simulated time. */
    public void run(long nanos) {
        runUntil(() -> false, nanos);
    }

    /**
     * Runs the simulation until a condition holds or {@code nanos} have passed, and returns whether the condition
     * holds.
     */
    public boolean runUntil(BooleanSupplier condition, long nanos) {
        long end = clock.nanoTime() + nanos;
        while (clock.nanoTime() - end < 0) {
            if (condition.getAsBoolean()) {
                return true;
            }
            step();
        }
        return condition.getAsBoolean();
    }

    /** Returns the IDs of all nodes, running or not, in ascending order. */
    public List<Long> ids() {
        return List.copyOf(members.keySet());
    }

    /** Tells whether a node runs. */
    public boolean isRunning(long id) {
        return member(id).node != null;
    }

    /** Returns the node with the given ID, which must be running. */
    public RaftNode node(long id) {
        RaftNode node = member(id).node;
        if (node == null) {
            throw new IllegalStateException("node " + id + " does not run");
        }
        return node;
    }

    /** The state machine of a running node. */
    public StateMachine stateMachine(long id) {
        StateMachine stateMachine = member(id).stateMachine;
        if (stateMachine == null) {
            throw new IllegalStateException("node " + id + " does not run");
        }
        return stateMachine;
    }

    /**
     * Returns the ID of the leader, or 0 if there is none. If several running nodes consider themselves the leader,
     * returns the one with the highest term.
     */
    public long leader() {
        long leader = 0;
        long term = -1;
        for (Member member : members.values()) {
            if (member.node != null && !member.node.hasStopped()) {
                NodeView view = member.node.view();
                if (view.role() == RoleName.LEADER && view.term() > term) {
                    leader = member.id;
                    term = view.term();
                }
            }
        }
        return leader;
    }

    /** Returns a node's storage. */
    public SimStorage storage(long id) {
        return member(id).storage;
    }

    /** Returns a node's log. The cluster must use {@link SimLogStore}s. */
    public SimLogStore log(long id) {
        return (SimLogStore) storage(id);
    }

    /** Returns a node's snapshot store. The cluster must use {@link SimLogStore}s. */
    public SimSnapshotStore snapshots(long id) {
        return log(id).snapshots();
    }

    /** The network between the nodes. */
    public SimNetwork network() {
        return network;
    }

    /** Returns the simulation's clock. */
    public SimClock clock() {
        return clock;
    }

    /** Returns the simulation's seeded random number generator, which test code should also use. */
    public Random random() {
        return random;
    }

    private Member member(long id) {
        Member member = members.get(id);
        if (member == null) {
            throw new IllegalArgumentException("there is no node " + id);
        }
        return member;
    }
}
