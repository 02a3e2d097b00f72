package dev.coracle.testkit.internal.world;

import dev.coracle.Heap;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.Network;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.node.Agent;
import dev.coracle.node.Clock;
import dev.coracle.node.NodeConfig;
import dev.coracle.node.RaftNode;
import dev.coracle.node.transport.FlushBatcher;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.Violation;
import dev.coracle.testkit.internal.base.Coroutine;
import dev.coracle.testkit.internal.base.EventQueue;
import dev.coracle.testkit.internal.base.SimulatedBugError;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.transport.tcp.TlsCredentials;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One simulated process, from its start to its end or crash. The process provides the {@link World} in which a member
 * or client runs. Actions scheduled in the process wait while it is paused, and are dropped when it ends.
 */
public final class SimProcess {
    private static final long THREAD_NANOS = 40_000;

    /** After a pause ends, the process waits a random time of up to this length before reading its sockets. */
    private static final long SOCKETS_NANOS = 2_000_000;

    /**
     * The maximum number of tasks that may be queued for one worker thread. More are a violation of
     * {@link Invariant#BOUNDED}.
     */
    private static final int WORKER_BOUND = 2_000;

    /**
     * How many times longer a node's idle background threads sleep than its idle Raft loop. Only the Raft loop must
     * wake on a timer, to count ticks. The other threads are woken when work arrives.
     */
    private static final int IDLE_FACTOR = 20;

    private final SimulatedMachine host;
    private final EventQueue events;
    private final SplittableRandom random;
    private final List<AgentTurns> agents = new ArrayList<>();
    private final List<Coroutine> coroutines = new ArrayList<>();
    private final World world;
    private final Consumer<SimProcess> afterTurn;
    private final Consumer<BooleanSupplier> passTime;
    private final Map<Long, SimulatedNetwork.Observer> observers = new HashMap<>();
    private @Nullable RaftNode node;
    private ReplicaStartListener hostObserver = new ReplicaStartListener() {};
    private Heap heap = Heap.UNKNOWN;
    private long usableHeapBytes;
    private @Nullable LongSupplier liveHeapBytes;

    /** Whether a simulated garbage collection has run since the heap's usage was last read. */
    private boolean collected;

    private boolean ended;
    private long pausedUntilNanos;

    /** The scheduled actions that became due while this process was paused, oldest first. They run after the pause. */
    private final ArrayDeque<Runnable> postponed = new ArrayDeque<>();

    /** The actions that deliver network data which arrived during a pause and is still unread, oldest first. */
    private final ArrayDeque<Runnable> unread = new ArrayDeque<>();

    /** The actions that run when this process ends, such as telling its peers that their connections broke. */
    private final List<Runnable> atEnd = new ArrayList<>();

    private long socketsWaitUntilNanos;

    /**
     * The name of the group whose state machine is currently running, or null. A standalone member's group has the
     * empty name.
     */
    private @Nullable String applying;

    /**
     * An injected application bug, or null if there is none. The bug runs at the start of each snapshot, checkpoint or
     * digest, and may throw or hang.
     */
    private @Nullable Runnable pinCode;

    /** The name of the group whose state machine is affected by the injected bug, {@code pinCode}. */
    private String harmedGroup = "";

    /** The state machine's thread if that thread is now blocked in {@link #hang}; otherwise null. */
    private @Nullable Coroutine hanging;

    /** The applier that is running now, if its commands take simulated time. */
    private @Nullable AgentTurns slowApplier;

    /** The type codes of the RPCs that this process has received since {@link #allowHarm} was last called. */
    private final BitSet calls = new BitSet();

    SimProcess(
            SimulatedMachine host,
            EventQueue events,
            SplittableRandom random,
            SimulatedNetwork network,
            Consumer<SimProcess> afterTurn,
            Consumer<BooleanSupplier> passTime) {
        this.afterTurn = afterTurn;
        this.passTime = passTime;
        this.host = host;
        this.events = events;
        this.random = random;
        this.world = new World(
                host.clock(), host.disk().process(), random.split(), new SimulatedThreads(), new World.Networks() {
                    @Override
                    public Network bind(World.Binding binding) {
                        return network.bind(SimProcess.this, binding, false);
                    }

                    @Override
                    public Network bindHost(World.Binding binding) {
                        return network.bind(SimProcess.this, binding, true);
                    }

                    @Override
                    public Caller caller(@Nullable TlsCredentials credentials) {
                        return caller(credentials, "");
                    }

                    @Override
                    public Caller caller(@Nullable TlsCredentials credentials, String clusterKind) {
                        return network.caller(SimProcess.this, clusterKind);
                    }
                });
    }

    public World world() {
        return world;
    }

    /**
     * Sets the heap size and layout that this process reports to the member running in it. Call this method before the
     * member starts. The simulation does not really limit any memory.
     */
    public void setHeap(Heap stated) {
        heap = stated;
    }

    /**
     * Sets the capacity of this process's heap and the size of its live objects. Garbage fills the rest of the heap, except right
     * after a forced collection.
     */
    public void setLiveHeap(long usableBytes, LongSupplier liveBytes) {
        usableHeapBytes = usableBytes;
        liveHeapBytes = liveBytes;
    }

    public SimulatedMachine host() {
        return host;
    }

    /** Returns the Raft node of this process, or null if none has been started. */
    @Nullable
    public RaftNode node() {
        return node;
    }

    /** Sets the listener that is notified of the replicas started by the host in this process. */
    public void setHostObserver(ReplicaStartListener observer) {
        hostObserver = observer;
    }

    /** Starts a simulated thread that runs one of a host's agents. Returns an action that stops the thread. */
    Runnable startAgent(Agent agent, String group, Clock clock, long restNanos, Consumer<Throwable> onError) {
        AgentTurns turns = new AgentTurns(agent, group, clock, restNanos, onError);
        turns.keepsTimer = true;
        return turns::stop;
    }

    /**
     * Sets the observer of the messages that this process sends in a group. It replaces the network's observer for that
     * group.
     */
    public void observe(long group, SimulatedNetwork.Observer observer) {
        observers.put(group, observer);
    }

    SimulatedNetwork.@Nullable Observer observer(long group) {
        return observers.get(group);
    }

    public boolean hasEnded() {
        return ended;
    }

    /** Tells whether the calling code runs on the simulated thread that applies commands. */
    public boolean isApplying() {
        return applying != null;
    }

    /**
     * Injects a simulated application bug into the given group's state machine, which may from now on block in
     * {@link #hang}.
     *
     * @param atPin the bug. It runs whenever the state machine begins a snapshot, checkpoint or digest, and may throw
     *     or hang
     */
    public void allowHarm(String group, Runnable atPin) {
        harmedGroup = group;
        pinCode = atPin;
        calls.clear();
    }

    void onCall(int kind) {
        calls.set(kind);
    }

    public boolean wasCalled(int kind) {
        return calls.get(kind);
    }

    /**
     * Simulates an application bug by throwing or hanging, if such a bug has been injected. The state machine calls
     * this method when it begins a snapshot, checkpoint or digest.
     */
    public void beforePin() {
        if (pinCode != null && (applying == null || applying.equals(harmedGroup))) {
            pinCode.run();
        } else if (host.applicationThrows() && random.nextInt(3) == 0) {
            throw new SimulatedBugError();
        }
    }

    /** Blocks for the {@linkplain SimulatedMachine#setCommandTime time that a command takes}. */
    public void beforeApply() {
        if (slowApplier != null) {
            slowApplier.spendCommandTime();
        }
    }

    /**
     * Simulates a state machine that hangs: blocks the calling thread until {@link #endHarm} is called. Call
     * {@link #allowHarm} first.
     */
    public void hang() {
        hanging = Objects.requireNonNull(Coroutine.current());
        applying = null;
        hanging.pause();
        applying = harmedGroup;
    }

    /**
     * Removes the simulated application bug that {@link #allowHarm} has set up. If the state machine is blocked in
     * {@link #hang}, it continues.
     */
    public void endHarm() {
        pinCode = null;
        Coroutine applier = hanging;
        hanging = null;
        if (applier != null) {
            applier.resume();
        }
    }

    /** Starts a new simulated thread in this process to run {@code code}, which may block. */
    public void start(Runnable code) {
        after(0, () -> coroutines.add(new Coroutine(code, wake -> after(0, wake))));
    }

    /**
     * Pauses this process for {@code nanos} from now. If the process is already paused, the new end time replaces the
     * old one, even if the new time is earlier.
     */
    public void pause(long nanos) {
        pausedUntilNanos = events.nowNanos() + nanos;
        events.after(nanos, this::resume);
        socketsWaitUntilNanos = pausedUntilNanos + (nanos == 0 ? 0 : random.nextLong(SOCKETS_NANOS));
        events.after(socketsWaitUntilNanos - events.nowNanos(), this::readSockets);
    }

    /** Ends this process and all its threads at once, as a kill or a power cut does. */
    void end() {
        // Set this flag before endHarm() unblocks a hanging state machine, so that the dead process sends no reply.
        ended = true;
        endHarm();
        agents.clear();
        List.copyOf(coroutines).forEach(Coroutine::kill);
        List<Runnable> actions = List.copyOf(atEnd);
        atEnd.clear();
        actions.forEach(Runnable::run);
    }

    /** Registers an action that runs when this process ends. */
    public void atEnd(Runnable action) {
        atEnd.add(action);
    }

    /**
     * Schedules {@code action}, which delivers network data to this process, as {@link #arrives} does. If the process
     * ends before the data is delivered, {@code onBreak} runs instead.
     */
    void arrivesOrBreaks(long delayNanos, Runnable action, Runnable onBreak) {
        if (ended) {
            onBreak.run();
            return;
        }
        atEnd.add(onBreak);
        arrives(delayNanos, () -> {
            atEnd.remove(onBreak);
            action.run();
        });
    }

    /** Schedules an action in this process. The action waits during a pause, and is dropped if the process ends. */
    public void after(long delayNanos, Runnable action) {
        events.after(delayNanos, () -> run(action));
    }

    /** Schedules an action for when this process has run for {@code delayNanos} without being paused. */
    public void afterUnpaused(long delayNanos, Runnable action) {
        long sinceNanos = events.nowNanos();
        after(delayNanos, () -> {
            if (pausedUntilNanos > sinceNanos) {
                afterUnpaused(delayNanos, action);
            } else {
                action.run();
            }
        });
    }

    /**
     * Schedules {@code action}, which delivers data from the network to this process. Deliveries wait while the process
     * is paused. After the pause, other scheduled actions may run before the waiting deliveries, because a real process
     * need not read its sockets first when it wakes.
     */
    void arrives(long delayNanos, Runnable action) {
        events.after(delayNanos, () -> hear(action));
    }

    private void hear(Runnable action) {
        unread.add(action);
        readSockets();
    }

    private void readSockets() {
        while (!unread.isEmpty() && socketsWaitUntilNanos <= events.nowNanos()) {
            run(unread.remove());
        }
    }

    private void run(Runnable action) {
        if (ended) {
            return;
        }
        if (pausedUntilNanos > events.nowNanos()) {
            postponed.add(action);
            return;
        }
        action.run();
        host.afterTurn(this);
        if (!ended) {
            afterTurn.accept(this);
        }
    }

    private void resume() {
        while (!postponed.isEmpty() && pausedUntilNanos <= events.nowNanos()) {
            run(postponed.remove());
        }
    }

    /** Returns a random delay for handing work from one thread to another. */
    private long handOff() {
        return random.nextLong(THREAD_NANOS);
    }

    /**
     * Simulates the thread that runs one {@link Agent}. The thread calls the agent's {@code doWork} method soon after
     * the agent is woken, and also periodically while the agent is idle.
     */
    private final class AgentTurns {
        private final Agent agent;
        private final String group;
        private final Clock clock;
        private final long restNanos;
        private final Consumer<Throwable> onError;
        private final Runnable turn = this::turn;
        private long plannedNanos = Long.MAX_VALUE;
        private long plan;
        private boolean stopped;

        /** This applier's thread while it is in the middle of a slow command. */
        private @Nullable Coroutine inCommand;

        /**
         * Whether this background task keeps its pending idle timer when it runs, instead of scheduling a new one. That
         * saves one simulation event per run, which matters for the busy tasks of a multi-group host.
         */
        private boolean keepsTimer;

        private long timerNanos = Long.MAX_VALUE;

        AgentTurns(Agent agent, String group, Clock clock, long restNanos, Consumer<Throwable> onError) {
            this.agent = agent;
            this.group = group;
            this.clock = clock;
            this.restNanos = restNanos;
            this.onError = onError;
            agent.onWork(this::wake);
            plan(handOff());
        }

        private void wake() {
            plan(handOff());
        }

        private void plan(long delayNanos) {
            long delay = Math.max(delayNanos, host.delayNanos(agent.name(), group));
            long at = events.nowNanos() + delay;
            if (stopped || at >= plannedNanos) {
                return;
            }
            plannedNanos = at;
            plan++;
            long scheduled = plan;
            events.after(delay, () -> {
                // Do nothing if plan() has since rescheduled this background task for an earlier time.
                if (scheduled == plan) {
                    run(turn);
                }
            });
        }

        private void turn() {
            plannedNanos = Long.MAX_VALUE;
            if (stopped || inCommand != null) {
                return;
            }
            if (host.isStuck(agent.name(), group)) {
                plan(SimulationTimeouts.TICK.toNanos());
                return;
            }
            boolean isApplier = agent.name().equals("apply");
            if (isApplier && host.commandNanos(group) > 0) {
                var unused = new Coroutine(this::workSlowly, wake -> {});
            } else if (!isApplier || pinCode == null || !group.equals(harmedGroup)) {
                work(isApplier);
            } else if (hanging == null) {
                var unused = new Coroutine(() -> work(true), wake -> {});
            }
        }

        private void workSlowly() {
            Runnable stop = this::stop;
            atEnd.add(stop);
            slowApplier = this;
            work(true);
            slowApplier = null;
            atEnd.remove(stop);
        }

        private void spendCommandTime() {
            long nanos = host.commandNanos(group);
            if (nanos > 0 && !stopped) {
                Coroutine thread = Objects.requireNonNull(Coroutine.current());
                inCommand = thread;
                applying = null;
                slowApplier = null;
                after(nanos, thread::resume);
                thread.pause();
                inCommand = null;
                applying = group;
                slowApplier = this;
            }
        }

        private void stop() {
            stopped = true;
            if (inCommand != null) {
                inCommand.resume();
            }
        }

        private void work(boolean isApplier) {
            int done;
            applying = isApplier ? group : null;
            try {
                done = agent.doWork(clock.nanoTime());
            } catch (RuntimeException | Error e) {
                stopped = true;
                onError.accept(e);
                return;
            } finally {
                applying = null;
            }
            if (done > 0) {
                wake();
            } else {
                rest(Math.min(restNanos, agent.restNanos(clock.nanoTime())));
            }
        }

        private void rest(long nanos) {
            if (!keepsTimer) {
                plan(nanos);
            } else if (nanos < timerNanos - events.nowNanos() - THREAD_NANOS) {
                long at = events.nowNanos() + nanos;
                timerNanos = at;
                events.after(nanos, () -> {
                    if (timerNanos == at) {
                        timerNanos = Long.MAX_VALUE;
                        wake();
                    }
                });
            }
        }
    }

    private final class SimulatedThreads implements World.Threads {
        private final Executor dependents = task -> after(handOff(), () -> FlushBatcher.runUnbatched(task));

        @Override
        public AutoCloseable run(RaftNode running, NodeConfig config, Clock clock, Consumer<Throwable> onError) {
            node = running;
            for (Agent agent : running.agents()) {
                long rest = Math.max(1, config.tickNanos() / 2);
                boolean keepsTime = agent.name().equals("loop");
                agents.add(new AgentTurns(agent, "", clock, keepsTime ? rest : rest * IDLE_FACTOR, onError));
            }
            return () -> {
                endHarm();
                running.close();
                agents.forEach(AgentTurns::stop);
                for (int i = 0; i < 2; i++) {
                    running.agents().forEach(agent -> agent.doWork(clock.nanoTime()));
                }
            };
        }

        @Override
        public World.Pools share(String name, Clock clock, Consumer<Throwable> onError) {

            return new SimulatedThreadPools(SimProcess.this, clock, onError, hostObserver, host::isOverloaded);
        }

        @Override
        public World.Worker worker(String name) {
            return new SimulatedWorker();
        }

        @Override
        public void runToEnd(String name, Runnable task) {
            after(handOff(), task);
        }

        @Override
        public void runDetached(Runnable task) {
            start(task);
        }

        @Override
        public Heap heap() {
            return heap;
        }

        @Override
        public long usableHeapBytes() {
            return liveHeapBytes == null ? heap.maxBytes() : usableHeapBytes;
        }

        @Override
        public long liveHeapBytes() {
            boolean isExact = collected;
            collected = false;
            return liveHeapBytes != null && isExact ? liveHeapBytes.getAsLong() : usableHeapBytes;
        }

        @Override
        public void collectGarbage() {
            collected = true;
        }

        @Override
        public Executor dependents() {
            return dependents;
        }

        @Override
        public void await(CompletableFuture<?> future) throws InterruptedException {
            Coroutine current = Coroutine.current();
            if (current == null) {
                letTimePass(future);
                return;
            }
            if (ended) {
                throw new Coroutine.EndedError();
            }
            if (future.isDone()) {
                return;
            }
            var unused = future.whenComplete((value, failure) -> after(0, current::resume));
            while (!future.isDone()) {
                if (Thread.interrupted()) {
                    throw new InterruptedException();
                }
                current.pause();
            }
        }

        @Override
        public void beforeWait(CompletableFuture<?> future) {
            try {
                await(future);
            } catch (InterruptedException e) {
                // Keep waiting despite the interrupt. If this method returned before the future is done, the caller
                // would block on the future and freeze the whole simulation.
                beforeWait(future);
                Thread.currentThread().interrupt();
            }
        }

        /**
         * Runs the simulation until a future is done. This is how the test's own thread waits: that thread drives the
         * simulation, so it must not block.
         */
        private void letTimePass(CompletableFuture<?> future) {
            passTime.accept(() -> future.isDone() || ended);
            if (!future.isDone()) {
                throw new IllegalStateException(
                        host.address() + " has ended, and with it what it was asked: nobody will answer");
            }
        }
    }

    private final class SimulatedWorker implements World.Worker {
        private long busyUntilNanos;
        private boolean closed;
        private int waiting;

        @Override
        public void execute(Runnable task) {
            // Never schedule a task earlier than the previous one, so that tasks run in the order of submission.
            busyUntilNanos = Math.max(busyUntilNanos, events.nowNanos() + handOff());
            schedule(task, busyUntilNanos - events.nowNanos());
        }

        @Override
        public void schedule(Runnable task, long delayNanos) {
            waiting++;
            if (waiting > WORKER_BOUND) {
                throw new Violation(Invariant.BOUNDED, waiting + " tasks wait for a worker", null);
            }
            after(delayNanos, () -> {
                waiting--;
                if (!closed) {
                    task.run();
                }
            });
        }

        @Override
        public void close() {
            closed = true;
        }
    }
}
