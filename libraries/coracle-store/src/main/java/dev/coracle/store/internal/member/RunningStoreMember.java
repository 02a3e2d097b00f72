package dev.coracle.store.internal.member;

import dev.coracle.ClientSession;
import dev.coracle.Consistency;
import dev.coracle.Raft;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.store.Op;
import dev.coracle.store.StoreCapacity;
import dev.coracle.store.StoreStatus;
import dev.coracle.store.internal.client.StoreConnection;
import dev.coracle.store.internal.model.LeaseState;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreResponse;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** A running member of a store. While it is the leader, it records the cluster ID in the state and expires leases. */
public final class RunningStoreMember implements StoreConnection {
    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /**
     * The timeout for the maintenance commands that the leader proposes itself. It can be short, because these commands
     * are idempotent and safe to retry.
     */
    private static final Duration DUTY_TIMEOUT = Duration.ofSeconds(1);

    private final Raft<Request, StoreResponse, ?> raft;
    private final StoreStateMachine machine;
    private final World world;
    private final World.Worker ticker;
    private final StoreQueryHandler questions;
    private final HeapBudgetMonitor heaps;
    private final LocalWriteLimiter ownWrites;
    private final LocalQueryRouter ownQuestions;
    private final MapSchemaSweeper schemas;
    private final boolean mayHavePredecessor;

    // Whether this member was the leader at the last periodic check. Used only on the ticker thread.
    private boolean leads;
    private long leadsSinceNanos;
    private CompletableFuture<?> duty = CompletableFuture.completedFuture(true);
    private CompletableFuture<?> sweeping = duty;

    /**
     * Starts the store's background work on a running member.
     *
     * @param raft a member that was started with this machine and with the settings of {@link StoreStateMachine#configure}
     */
    public RunningStoreMember(Raft<Request, StoreResponse, ?> raft, StoreStateMachine machine, World world) {
        this(raft, machine, world, false);
    }

    /**
     * Starts the store's background work on a running member or replica.
     *
     * @param hosted whether the members are replicas on hosts, and therefore share their heaps with other groups
     */
    RunningStoreMember(Raft<Request, StoreResponse, ?> raft, StoreStateMachine machine, World world, boolean hosted) {
        this.raft = raft;
        this.machine = machine;
        this.world = world;
        ticker = world.threads().worker("coracle-store-leases");
        questions = new StoreQueryHandler(
                machine.waiters(), machine.leases(), machine.feed().queues(), world.threads(), world.clock());
        heaps = new HeapBudgetMonitor(
                raft, machine, world.threads().heap(), hosted, world.clock().nanoTime());
        ownWrites = new LocalWriteLimiter(machine.gate());
        ownQuestions = new LocalQueryRouter(raft, machine, world);
        schemas = new MapSchemaSweeper(world.clock().nanoTime());
        mayHavePredecessor = FrameworkAccess.get().mayHavePredecessor(raft);
        machine.open(raft.clusterId(), questions);
        ticker.execute(this::tick);
        ticker.repeat(this::tick, TICK_NANOS);
        var unused = raft.stopped().thenRun(this::stopWorkers);
    }

    /**
     * Returns a copy of the given runtime environment that uses threads reserved for the store. The application's
     * callbacks never occupy those threads, and so cannot delay the store's futures.
     */
    public static World reserved(World world) {
        return new World(
                world.clock(), world.disk(), world.random(), world.threads().reserved(), world.networks());
    }

    public StoreStateMachine machine() {
        return machine;
    }

    /**
     * Returns whether this member's state is lagging because the member does not keep up with the leader's commits. The
     * result is up to date only if this method is called regularly.
     */
    public boolean isBehind() {
        return ownQuestions.isBehind();
    }

    /** Returns the remaining time of a lease, by this member's clock. */
    public Duration remaining(LeaseState lease) {
        return machine.leases().remaining(lease);
    }

    private void tick() {
        long nowNanos = world.clock().nanoTime();
        if (!leads) {
            leadsSinceNanos = nowNanos;
        }
        leads = raft.isLeader();
        machine.leases().tick(raft.leader().isPresent() ? raft.term() : 0);
        lead();
        sweep();
        questions.expire();
        machine.feed().sweep(nowNanos);
        ownQuestions.tick(nowNanos);
        heaps.tick(nowNanos);
    }

    private void lead() {
        if (!leads || !duty.isDone()) {
            return;
        }
        if (!machine.isReady()) {
            duty = begin();
            return;
        }
        List<Request.Aging> due = machine.leases().due(world.clock().nanoTime() - leadsSinceNanos);
        if (!due.isEmpty()) {
            duty = raft.propose(new Request.Age(due), DUTY_TIMEOUT);
        }
        if (due.size() == LeaseExpiryTracker.MAX_BATCH) {
            var unused = duty.thenRun(() -> ticker.execute(this::lead));
        }
    }

    private void sweep() {
        if (!leads || !sweeping.isDone() || !machine.isReady()) {
            return;
        }
        List<Op> deletions = schemas.next(machine.state(), world.clock().nanoTime());
        if (!deletions.isEmpty()) {
            sweeping = raft.propose(new Request.Write(Op.all(deletions.toArray(Op[]::new))), DUTY_TIMEOUT);
        }
        if (deletions.size() == MapSchemaSweeper.MAX_BATCH) {
            var unused = sweeping.thenRun(() -> ticker.execute(this::sweep));
        }
    }

    /** Assigns the store to this cluster. An empty store that may replace another must not reuse its fencing tokens. */
    private CompletableFuture<StoreResponse> begin() {
        Request.Begin own = new Request.Begin(raft.clusterId());
        if (!mayHavePredecessor || !machine.isUnassigned()) {
            return raft.propose(own, DUTY_TIMEOUT);
        }
        // The read waits for the rest of the log, in which the store may have begun already.
        return raft.read(Consistency.LINEARIZABLE, state -> machine.isUnassigned(), DUTY_TIMEOUT)
                .thenCompose(isEmpty -> raft.propose(isEmpty ? Request.Begin.PLACEHOLDER : own, DUTY_TIMEOUT));
    }

    @Override
    public CompletableFuture<StoreResponse> propose(Request.Command command, Duration timeout) {
        return raft.propose(command, timeout);
    }

    @Override
    public CompletableFuture<StoreResponse> pace(Request request, Supplier<CompletableFuture<StoreResponse>> send) {
        return ownWrites.pace(request, machine.state(), send);
    }

    @Override
    public CompletableFuture<ClientSession<Request, StoreResponse>> openSession() {
        return raft.openSession();
    }

    @Override
    public CompletableFuture<StoreResponse> ask(Request.Question question, Consistency consistency, Duration timeout) {
        return ownQuestions.ask(question, consistency, timeout);
    }

    @Override
    public CompletableFuture<StoreResponse> poll(Request.Question question, Duration timeout) {
        return ownQuestions.poll(question, timeout);
    }

    @Override
    public boolean hasStopped() {
        return raft.stopped().isDone();
    }

    @Override
    public Optional<Raft<?, ?, ?>> member() {
        return Optional.of(raft);
    }

    @Override
    public StoreStatus localStatus() {
        return machine.state().status();
    }

    @Override
    public Optional<StoreCapacity> capacity() {
        return Optional.of(machine.capacity());
    }

    private void stopWorkers() {
        ticker.close();
        questions.close();
    }

    @Override
    public void close() {
        raft.close();
        stopWorkers();
    }
}
