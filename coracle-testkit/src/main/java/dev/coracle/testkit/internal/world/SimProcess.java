package dev.coracle.testkit.internal.world;

import dev.coracle.Caller;
import dev.coracle.Network;
import dev.coracle.World;
import dev.coracle.node.Agent;
import dev.coracle.node.Clock;
import dev.coracle.node.NodeConfig;
import dev.coracle.node.RaftNode;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.Violation;
import dev.coracle.testkit.internal.base.BugError;
import dev.coracle.testkit.internal.base.Coroutine;
import dev.coracle.testkit.internal.base.EventQueue;
import dev.coracle.testkit.internal.base.Timing;
import io.grpc.ChannelCredentials;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One run of a member, from its start to its end or crash: the world that it is started in. All that is planned here
 * ends with it, and waits while it is paused, as a process that is stopped does.
 */
public final class SimProcess {
    private static final long THREAD_NANOS = 40_000;

    /** How long it takes at most until what waited in sockets is read, after a pause in which nothing was. */
    private static final long SOCKETS_NANOS = 2_000_000;

    /** How many tasks may wait for a worker. */
    private static final int WORKER_BOUND = 2_000;

    /** Who is only there for work that others give looks for it by itself this rarely, in parts of the loop's turns. */
    private static final int IDLE_FACTOR = 20;

    private final Host host;
    private final EventQueue events;
    private final SplittableRandom random;
    private final List<AgentTurns> agents = new ArrayList<>();
    private final List<Coroutine> coroutines = new ArrayList<>();
    private final World world;
    private final Consumer<SimProcess> afterTurn;
    private final Consumer<BooleanSupplier> passTime;
    private @Nullable RaftNode node;
    private boolean ended;
    private long pausedUntilNanos;

    /** What became due during the pause, in that order. */
    private final ArrayDeque<Runnable> postponed = new ArrayDeque<>();

    /** What has arrived during the pause, in that order. */
    private final ArrayDeque<Runnable> unread = new ArrayDeque<>();

    /** What happens when this process ends: what others do when their connections to it break, for example. */
    private final List<Runnable> atEnd = new ArrayList<>();

    private long deafUntilNanos;
    private boolean applying;

    /** Runs when the member pins its state. While it is set, the applier has a thread on which it can {@link #hang}. */
    private @Nullable Runnable pinCode;

    /** The applier's thread while it hangs. */
    private @Nullable Coroutine hanging;

    /** The kinds of the requests that have arrived since {@link #allowHarm}. */
    private final BitSet calls = new BitSet();

    SimProcess(
            Host host,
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
                        return network.bind(SimProcess.this, binding);
                    }

                    @Override
                    public Caller caller(@Nullable ChannelCredentials credentials) {
                        return caller(credentials, "");
                    }

                    @Override
                    public Caller caller(@Nullable ChannelCredentials credentials, String clusterKind) {
                        return network.caller(SimProcess.this, clusterKind);
                    }
                });
    }

    public World world() {
        return world;
    }

    public Host host() {
        return host;
    }

    /** The node, once it runs. */
    @Nullable
    public RaftNode node() {
        return node;
    }

    public boolean hasEnded() {
        return ended;
    }

    /** Tells whether the code that runs now belongs to the thread that applies commands. */
    public boolean isApplying() {
        return applying;
    }

    /** Lets the state machine run harmful code from now on, among it {@code atPin} whenever its state is pinned. */
    public void allowHarm(Runnable atPin) {
        pinCode = atPin;
        calls.clear();
    }

    void onCall(int kind) {
        calls.set(kind);
    }

    public boolean wasCalled(int kind) {
        return calls.get(kind);
    }

    /** Called by the state machine at the beginning of a snapshot, a checkpoint or a digest. */
    public void beforePin() {
        if (pinCode != null) {
            pinCode.run();
        } else if (host.applicationThrows() && random.nextInt(3) == 0) {
            throw new BugError();
        }
    }

    /** Blocks the state machine's call until {@link #endHarm}. Only after {@link #allowHarm}. */
    public void hang() {
        hanging = Objects.requireNonNull(Coroutine.current());
        applying = false;
        hanging.pause();
        applying = true;
    }

    /** Lets a call that hangs return. */
    public void endHarm() {
        pinCode = null;
        Coroutine applier = hanging;
        hanging = null;
        if (applier != null) {
            applier.resume();
        }
    }

    /** Runs something that may wait. */
    public void start(Runnable code) {
        after(0, () -> coroutines.add(new Coroutine(code, wake -> after(0, wake))));
    }

    /** Stops all that goes on for a while, from now on: an earlier pause may end sooner. */
    public void pause(long nanos) {
        pausedUntilNanos = events.nowNanos() + nanos;
        events.after(nanos, this::resume);
        deafUntilNanos = pausedUntilNanos + (nanos == 0 ? 0 : random.nextLong(SOCKETS_NANOS));
        events.after(deafUntilNanos - events.nowNanos(), this::readSockets);
    }

    /** Ends everything at once, as a signal or a power cut does. */
    void end() {
        endHarm();
        ended = true;
        agents.clear();
        List.copyOf(coroutines).forEach(Coroutine::kill);
        List<Runnable> actions = List.copyOf(atEnd);
        atEnd.clear();
        actions.forEach(Runnable::run);
    }

    /** Plans something for the moment at which this process has ended. */
    public void atEnd(Runnable action) {
        atEnd.add(action);
    }

    /** Like {@link #arrives}, but the sender notices if this process ends before it has read it. */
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

    /** Plans something that this process does. */
    public void after(long delayNanos, Runnable action) {
        events.after(delayNanos, () -> run(action));
    }

    /** Plans something that this process does when it has gone on for so long without a pause. */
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
     * Plans something that comes to this process by the network. After a pause others may be at work before the threads
     * that read sockets are.
     */
    void arrives(long delayNanos, Runnable action) {
        events.after(delayNanos, () -> hear(action));
    }

    private void hear(Runnable action) {
        unread.add(action);
        readSockets();
    }

    private void readSockets() {
        while (!unread.isEmpty() && deafUntilNanos <= events.nowNanos()) {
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

    /** How long it takes until another thread goes on. */
    private long handOff() {
        return random.nextLong(THREAD_NANOS);
    }

    /** An agent that has a turn when it is woken, and now and then. */
    private final class AgentTurns {
        private final Agent agent;
        private final Clock clock;
        private final long restNanos;
        private final Consumer<Throwable> onError;
        private final Runnable turn = this::turn;
        private long plannedNanos = Long.MAX_VALUE;
        private long plan;
        private boolean stopped;

        AgentTurns(Agent agent, Clock clock, long restNanos, Consumer<Throwable> onError) {
            this.agent = agent;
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
            long delay = Math.max(delayNanos, host.delayNanos(agent.name()));
            long at = events.nowNanos() + delay;
            if (stopped || at >= plannedNanos) {
                return;
            }
            plannedNanos = at;
            plan++;
            long mine = plan;
            events.after(delay, () -> {
                // A plan that was replaced does nothing at all.
                if (mine == plan) {
                    run(turn);
                }
            });
        }

        private void turn() {
            plannedNanos = Long.MAX_VALUE;
            if (stopped) {
                return;
            }
            if (host.isStuck(agent.name())) {
                plan(Timing.TICK.toNanos());
                return;
            }
            boolean isApplier = agent.name().equals("apply");
            if (!isApplier || pinCode == null) {
                work(isApplier);
            } else if (hanging == null) {
                var unused = new Coroutine(() -> work(true), wake -> {});
            }
        }

        private void work(boolean isApplier) {
            int done;
            applying = isApplier;
            try {
                done = agent.doWork(clock.nanoTime());
            } catch (RuntimeException | Error e) {
                stopped = true;
                onError.accept(e);
                return;
            } finally {
                applying = false;
            }
            plan(done > 0 ? handOff() : Math.min(restNanos, agent.restNanos(clock.nanoTime())));
        }
    }

    private final class SimulatedThreads implements World.Threads {
        private final Executor dependents = task -> after(handOff(), task);

        @Override
        public AutoCloseable run(RaftNode running, NodeConfig config, Clock clock, Consumer<Throwable> onError) {
            node = running;
            for (Agent agent : running.agents()) {
                long rest = Math.max(1, config.tickNanos() / 2);
                boolean keepsTime = agent.name().equals("loop");
                agents.add(new AgentTurns(agent, clock, keepsTime ? rest : rest * IDLE_FACTOR, onError));
            }
            return () -> {
                endHarm();
                running.close();
                agents.forEach(turns -> turns.stopped = true);
                for (int i = 0; i < 2; i++) {
                    running.agents().forEach(agent -> agent.doWork(clock.nanoTime()));
                }
            };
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
                // The wait that follows would hold up the whole simulation.
                beforeWait(future);
                Thread.currentThread().interrupt();
            }
        }

        /** The test itself waits, on the thread that runs the simulation. */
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
            // Each behind the one before.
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
