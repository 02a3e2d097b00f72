package dev.coracle.node;

import dev.coracle.node.internal.apply.StateMachineApplier;
import dev.coracle.node.internal.base.AbstractNodeWorker;
import dev.coracle.node.internal.base.CoreEventForwarder;
import dev.coracle.node.internal.base.NodeLifecycle;
import dev.coracle.node.internal.base.NodeMemoryQuotas;
import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.base.RequestFailureFactory;
import dev.coracle.node.internal.base.SingleConsumerQueues;
import dev.coracle.node.internal.loop.RaftEventLoop;
import dev.coracle.node.internal.message.IncomingMessageQueue;
import dev.coracle.node.internal.request.NodeRequest;
import dev.coracle.node.internal.request.RequestQueue;
import dev.coracle.node.internal.snapshot.SnapshotCleanup;
import dev.coracle.node.internal.snapshot.SnapshotWriter;
import dev.coracle.node.internal.storage.EntryReader;
import dev.coracle.node.internal.storage.StartupLogRecovery;
import dev.coracle.node.internal.storage.StorageWriter;
import dev.coracle.node.internal.storage.StoredLog;
import dev.coracle.node.internal.work.LogReadTask;
import dev.coracle.node.internal.work.LogWriteTask;
import dev.coracle.node.internal.work.SnapshotWriterTask;
import dev.coracle.node.internal.work.StateMachineTask;
import dev.coracle.node.internal.work.WorkerQueues;
import dev.coracle.node.transport.FlushBatcher;
import dev.coracle.node.transport.SequencedReply;
import dev.coracle.raft.Check;
import dev.coracle.raft.ConfChange;
import dev.coracle.raft.ConfChangeCodec;
import dev.coracle.raft.ConfChangeV2;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.RaftConfig;
import dev.coracle.raft.RandomSource;
import dev.coracle.raft.RawNode;
import dev.coracle.raft.ReadOnlyOption;
import dev.coracle.raft.SnapshotMetadata;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jctools.queues.atomic.SpscAtomicArrayQueue;
import org.jspecify.annotations.Nullable;

/**
 * A durable member of a Raft cluster. It connects the Raft core to a log store, a snapshot store, a transport and a
 * state machine, which the caller provides. The node has no threads: the caller runs its workers (see {@link #agents}),
 * each on one thread at a time.
 *
 * <p>Any thread may submit requests, and doing so never blocks. As long as the workers are run, every request ends with
 * exactly one call of its {@link Reply}, at the latest when its deadline has passed. Deadlines use the same clock as
 * {@link Agent#doWork}.
 *
 * <p>Only the leader accepts proposals, configuration changes and leadership transfers. They wait while no leader is
 * known, and fail with the leader's id if another node leads.
 *
 * <p>A broken invariant, a storage failure or an exception from the state machine stops the node permanently.
 */
public final class RaftNode implements AutoCloseable {
    private final NodeSettings settings;
    private final ConfChangeCodec codec;
    private final boolean supportsConfChangeV2;
    private final NodeLifecycle lifecycle;
    private final NodeMemoryQuotas quotas;
    private final RequestQueue requests;
    private final IncomingMessageQueue inbox;
    private final RaftEventLoop loop;
    private final StorageWriter storageWriter;
    private final StateMachineApplier applier;
    private final SnapshotWriter snapshotWriter;
    private final EntryReader entryReader;
    private final Agent housekeeping;

    private final FlushBatcher.Flush runLoop = new FlushBatcher.Flush() {
        @Override
        public void flush() {
            wakeLoop();
        }

        @Override
        public void flushAtEnd() {
            helpLoop();
        }
    };

    /**
     * Recovers a node from its log. The state machine is restored later, when the caller runs the node's
     * {@link #agents}.
     *
     * @param transport carries the node's messages; the caller starts it with {@link #inbound} and closes it
     * @throws Check.BrokenInvariantException if the log's contents are inconsistent
     * @throws IllegalArgumentException if the Raft core rejects the configuration, or if the configuration allows
     *     proposals that are too large for the log
     */
    public RaftNode(
            NodeConfig config,
            LogStore log,
            SnapshotStore snapshots,
            Transport transport,
            StateMachine stateMachine,
            RandomSource random,
            ConfChangeCodec codec) {
        settings = config.settings;
        if (settings.maxProposalBytes > log.maxEntryBytes()) {
            throw new IllegalArgumentException("maxProposalBytes: " + settings.maxProposalBytes
                    + " must not exceed the maxEntryBytes of the log, " + log.maxEntryBytes());
        }
        this.codec = codec;
        supportsConfChangeV2 = transport.takesNewerChanges();
        lifecycle = new NodeLifecycle(settings.id, settings.groupName);
        quotas = new NodeMemoryQuotas(settings, this::wakeLoop);
        requests = new RequestQueue(settings.requestCapacity, settings.maxPendingBytes, quotas.requests, lifecycle);
        inbox = new IncomingMessageQueue(settings, quotas.incoming, lifecycle);

        var fetches = new SpscAtomicArrayQueue<LogReadTask>(StoredLog.FETCH_CAPACITY);
        var fetched = new SpscAtomicArrayQueue<LogReadTask>(StoredLog.FETCH_CAPACITY);
        entryReader = new EntryReader(settings, log, fetches, fetched, lifecycle, this::wakeLoop);
        StoredLog stored = StartupLogRecovery.recover(settings, log, fetches, entryReader::wake, quotas, lifecycle);
        SnapshotCleanup cleanup = new SnapshotCleanup(settings);
        try {
            cleanup.recover(snapshots, settings.group, stored);
        } catch (StorageException e) {
            lifecycle.fail(e);
        }
        RawNode core = new RawNode(coreConfig(settings, stored, random, codec));
        if (!settings.bootstrap.isEmpty() && stored.lastIndex() == 0) {
            core.bootstrap(settings.bootstrap);
        }

        Queue<LogWriteTask> writes = SingleConsumerQueues.ofWork();
        Queue<LogWriteTask> written = SingleConsumerQueues.ofWork();
        Queue<StateMachineTask> work = SingleConsumerQueues.ofWork();
        Queue<StateMachineTask> done = SingleConsumerQueues.ofWork();
        var snapshotWork = new SpscAtomicArrayQueue<SnapshotWriterTask>(8);
        var snapshotResults = new SpscAtomicArrayQueue<SnapshotWriterTask.Result>(4);
        AtomicLong releasableIndex = new AtomicLong();
        storageWriter = new StorageWriter(settings, log, writes, written, releasableIndex, lifecycle, this::helpLoop);
        applier = new StateMachineApplier(
                settings, stateMachine, snapshots, work, done, lifecycle, this::onApplierDone, RestoreException::of);
        snapshotWriter =
                new SnapshotWriter(settings, snapshots, snapshotWork, snapshotResults, lifecycle, this::wakeLoop);
        WorkerQueues channels = new WorkerQueues(
                writes,
                written,
                releasableIndex,
                storageWriter::wake,
                work,
                done,
                applier::wake,
                snapshotWork,
                snapshotResults,
                snapshotWriter::wake,
                fetched);
        loop = new RaftEventLoop(
                settings,
                core,
                stored,
                log,
                snapshots,
                stateMachine,
                codec,
                transport,
                random,
                inbox,
                requests,
                channels,
                applier.activity(),
                cleanup,
                quotas,
                lifecycle);
        inbox.onWork(loop::wake, loop::help);
        housekeeping = new Housekeeping(log.housekeeping(), lifecycle);
    }

    private void wakeLoop() {
        loop.wake();
    }

    private void onApplierDone(long appliedIndex) {
        loop.onApplierDone(appliedIndex);
    }

    private void helpLoop() {
        loop.help();
    }

    private static RaftConfig coreConfig(
            NodeSettings settings, StoredLog stored, RandomSource random, ConfChangeCodec codec) {
        return RaftConfig.builder()
                .id(settings.id)
                .electionTicks(settings.electionTicks)
                .heartbeatTicks(settings.heartbeatTicks)
                .storage(stored)
                .codec(codec)
                .random(random)
                .applied(stored.initialApplied().index())
                .asyncStorageWrites(true)
                .votesWaitForStorage(true)
                .maxSizePerMessage(settings.maxSizePerMessage)
                .maxCommittedSizePerReady(settings.maxApplyingBytes)
                .maxUncommittedSize(settings.maxUncommittedBytes)
                .maxInflightMessages(settings.maxInflightMessages)
                .maxInflightBytes(settings.maxInflightBytes)
                .checkQuorum(settings.checkQuorum)
                .shareCommit(settings.shareCommit)
                .preVote(settings.preVote)
                .readOnlyOption(ReadOnlyOption.SAFE)
                .disableProposalForwarding(true)
                .stepDownOnRemoval(settings.stepDownOnRemoval)
                .priority(settings.priority)
                .logger(settings.logger)
                .observer(new CoreEventForwarder(settings.observer))
                .build();
    }

    /**
     * Returns the workers that the caller must run for this node: the event loop, the storage writer, the applier, the
     * snapshot writer, the entry reader and the log's housekeeping. They may run on separate threads or share one. Keep
     * running them briefly after {@link #close}, so that they can fail the unfinished requests.
     */
    public List<Agent> agents() {
        return List.of(loop, storageWriter, applier, snapshotWriter, entryReader, housekeeping);
    }

    /** Returns the receiver to which the transport delivers this node's messages. */
    public Transport.Inbound inbound() {
        return inbox;
    }

    /** Returns the node's id. */
    public long id() {
        return settings.id;
    }

    /**
     * Proposes a command. {@code reply} receives the result that this node's state machine returned for it.
     *
     * @param data the command, at least one byte; the caller must not modify it afterwards
     * @throws IllegalArgumentException if {@code data} is empty
     */
    public void propose(byte[] data, long deadlineNanos, Reply<@Nullable Object> reply) {
        propose(data, null, deadlineNanos, reply);
    }

    /**
     * Proposes a command with a context, which is extra data stored in its log entry. The reply receives the result
     * that this node's state machine returned for it.
     *
     * @param data the command, at least one byte; the caller must not modify it afterwards
     * @param context the extra data, or null; only the entry format of raft-rs supports it
     * @throws IllegalArgumentException if {@code data} is empty
     */
    public void propose(byte[] data, byte @Nullable [] context, long deadlineNanos, Reply<@Nullable Object> reply) {
        if (data.length == 0) {
            throw new IllegalArgumentException("data: 0 bytes, must have at least 1");
        }
        if (fits("data", data.length + (context == null ? 0 : context.length), reply)) {
            submit(new NodeRequest.Proposal(data, context, deadlineNanos, reply));
        }
    }

    /**
     * Proposes a barrier, which is an empty entry that is not passed to the state machine. The reply receives the
     * entry's index once this node has applied it.
     *
     * <p>Use a barrier to test whether members can write: any member whose log reaches that index has written to its
     * log since this call. A barrier is accepted even when the disk is too full for commands, unless it starts a
     * sequence.
     */
    public void barrier(long deadlineNanos, Reply<Long> reply) {
        Reply<@Nullable Object> applied = new Reply<@Nullable Object>() {
            @Override
            public void done(@Nullable Object result) {
                throw Check.unreachable("a proposal is answered with its index");
            }

            @Override
            public void done(@Nullable Object result, long index) {
                reply.done(index);
            }

            @Override
            public void failed(Failure failure) {
                reply.failed(failure);
            }
        };
        submit(new NodeRequest.Proposal(
                new byte[0], null, deadlineNanos, SequencedReply.<@Nullable Object>keepPosition(reply, applied)));
    }

    /**
     * Tells whether a proposal is within {@code maxProposalBytes}, and reports a failure to {@code reply} if not. A
     * larger entry might not fit into a member's log.
     */
    private boolean fits(String what, int bytes, Reply<?> reply) {
        if (bytes > settings.maxProposalBytes) {
            reply.failed(RequestFailureFactory.of(
                    Failure.Kind.TOO_LARGE,
                    what + ": " + bytes + " bytes, must not exceed maxProposalBytes " + settings.maxProposalBytes));
            return false;
        }
        return true;
    }

    /**
     * Proposes a configuration change. The reply receives the resulting configuration, which may be a joint one. It is
     * called once the change is in effect on this node, and the state machine has been notified of the change. The
     * change is refused if some peers would ignore the {@code ConfChangeV2} format; see
     * {@link Transport#takesNewerChanges}.
     */
    public void changeConfiguration(ConfChangeV2 change, long deadlineNanos, Reply<ConfState> reply) {
        changeConfiguration(change, null, null, deadlineNanos, reply);
    }

    /**
     * Proposes a configuration change with a context, which is extra data stored in its log entry; see
     * {@link #changeConfiguration(ConfChangeV2, long, Reply)}.
     *
     * @param context the extra data, or null; only the entry format of raft-rs supports it
     */
    public void changeConfiguration(
            ConfChangeV2 change, byte @Nullable [] context, long deadlineNanos, Reply<ConfState> reply) {
        changeConfiguration(change, context, null, deadlineNanos, reply);
    }

    /**
     * Proposes a configuration change on the condition that the configuration is still the expected one; see
     * {@link #changeConfiguration(ConfChangeV2, long, Reply)}.
     *
     * @param expected the configuration that must be in effect when the change is proposed, or null for any. If another
     *     one is in effect, the request fails with {@link Failure.Kind#CHANGE_PENDING}
     */
    public void changeConfiguration(
            ConfChangeV2 change,
            byte @Nullable [] context,
            @Nullable ConfState expected,
            long deadlineNanos,
            Reply<ConfState> reply) {
        if (!supportsConfChangeV2) {
            reply.failed(RequestFailureFactory.of(
                    Failure.Kind.REFUSED_CONFIG,
                    "change: members of this cluster may ignore the newer form; only the older one, which changes one"
                            + " member, may be proposed"));
        } else if (fits("change", codec.encode(change).length + (context == null ? 0 : context.length), reply)) {
            submit(new NodeRequest.Configuration(null, change, context, expected, deadlineNanos, reply));
        }
    }

    /**
     * Proposes a configuration change in the older {@code ConfChange} format, the only one that some programs built on
     * etcd's raft understand. The reply receives the resulting configuration.
     */
    public void changeConfiguration(ConfChange change, long deadlineNanos, Reply<ConfState> reply) {
        if (fits("change", codec.encode(change).length, reply)) {
            submit(new NodeRequest.Configuration(change, null, null, null, deadlineNanos, reply));
        }
    }

    /**
     * Performs a linearizable read (thesis §6.4), on any member. The reply is called on the thread that applies
     * entries, with the last applied index. It may then read the state machine, which reflects every request that
     * completed before this call.
     */
    public void read(long deadlineNanos, Reply<Long> reply) {
        submit(new NodeRequest.Read(true, false, deadlineNanos, reply));
    }

    /**
     * Performs a linearizable read like {@link #read}, but uses the leader's time-based lease instead of a round of
     * heartbeats (thesis §6.4.1). This is faster, but relies on bounded clock drift. A follower forwards the request to
     * the leader.
     *
     * <p>This method falls back to {@link #read} if no {@link NodeConfig.Builder#clock} is set, check-quorum is off, or
     * the leader has no valid lease. With {@link NodeConfig.Builder#fastFailover}, the leader maintains a lease only
     * while lease reads keep arriving.
     */
    public void leaseRead(long deadlineNanos, Reply<Long> reply) {
        submit(new NodeRequest.Read(true, true, deadlineNanos, reply));
    }

    /**
     * Reads this node's state, which may be stale. The reply is called on the thread that applies entries, with the
     * last applied index, and may then read the state machine.
     */
    public void staleRead(long deadlineNanos, Reply<Long> reply) {
        submit(new NodeRequest.Read(false, false, deadlineNanos, reply));
    }

    /**
     * Reads this node's state once it has applied {@code index}, for example the index of an earlier proposal. The
     * reply is called on the thread that applies entries, with the last applied index, and may then read the state
     * machine.
     */
    public void readAt(long index, long deadlineNanos, Reply<Long> reply) {
        submit(new NodeRequest.ReadAt(index, deadlineNanos, reply));
    }

    /**
     * Transfers leadership to another voter (thesis §3.10), regardless of its priority. The reply receives the target's
     * id once the target leads. A voter declines if its disk is full or hung, or if its state machine is stalled.
     */
    public void transferLeadership(long target, long deadlineNanos, Reply<Long> reply) {
        submit(new NodeRequest.Transfer(target, deadlineNanos, reply));
    }

    /**
     * Starts an election, unless this node is already the leader or cannot be elected.
     *
     * <p>If leader leases are enabled (by {@link NodeConfig.Builder#clock} and check-quorum), the node does not
     * campaign within one election timeout of restarting or of hearing from a leader, because that could violate the
     * leader's lease. The reply receives false if the election was skipped for this reason, and true otherwise.
     */
    public void campaign(long deadlineNanos, Reply<Boolean> reply) {
        submit(new NodeRequest.Campaign(deadlineNanos, reply));
    }

    /**
     * Makes this follower forget its current leader, so that it can vote for another node immediately. Use this when
     * the leader is known to be down. The reply receives true if the follower had a leader.
     *
     * <p>The follower recognizes the leader again if it receives another message from it. If leader leases are enabled
     * (by {@link NodeConfig.Builder#clock} and check-quorum), the follower still does not vote within one election
     * timeout of the leader's last message, because the leader's lease relies on that.
     */
    public void forgetLeader(long deadlineNanos, Reply<Boolean> reply) {
        submit(new NodeRequest.ForgetLeader(deadlineNanos, reply));
    }

    /**
     * Makes this node step down if it leads in {@code term}, by moving to the next term. The reply receives the new
     * term. Any node may then be elected, including this one.
     */
    public void stepDown(long term, long deadlineNanos, Reply<Long> reply) {
        submit(new NodeRequest.StepDown(term, deadlineNanos, reply));
    }

    /**
     * Takes a snapshot that covers this node's current commit index, and therefore everything that it has applied. The
     * reply is called when the snapshot is durable and recorded in the log. If nothing was applied since the newest
     * snapshot, that snapshot is verified instead, and rewritten only if it cannot be read.
     */
    public void snapshot(long deadlineNanos, Reply<SnapshotMetadata> reply) {
        submit(new NodeRequest.TakeSnapshot(deadlineNanos, reply));
    }

    /** Requests the node's full status. */
    public void status(long deadlineNanos, Reply<NodeStatus> reply) {
        submit(new NodeRequest.AskStatus(deadlineNanos, reply));
    }

    private void submit(NodeRequest<?> request) {
        requests.submit(request);
        if (!FlushBatcher.defer(runLoop)) {
            loop.wake();
        }
    }

    /**
     * Returns a summary of the node's state as its event loop last published it. The call is cheap, and any thread may
     * make it.
     */
    public NodeView view() {
        return loop.view();
    }

    /** Returns the number of received messages that were refused as invalid. */
    public long refusedMessages() {
        return inbox.refused();
    }

    /**
     * Sets the listener for the failure that stops the node. The listener is called once, on any thread, and
     * immediately if the node has already failed. A failed node never recovers, so its process should exit.
     */
    public void onFailure(Consumer<Throwable> listener) {
        lifecycle.onFailure(listener);
    }

    /** Tells whether the node has stopped. */
    public boolean hasStopped() {
        return lifecycle.hasStopped();
    }

    /**
     * Tells whether {@link AgentRunner#close} gave up waiting for a thread that was inside the state machine. Such a
     * state machine may still change, and must not be given to another node.
     */
    public boolean hasAbandonedStateMachine() {
        return applier.isAbandoned() || snapshotWriter.isAbandoned();
    }

    /**
     * Returns the last applied entry and its configuration, if the node was closed between two calls of its state
     * machine. Returns null after any failure, and until {@link StateMachine#end} has returned.
     */
    public @Nullable SnapshotMetadata closedAt() {
        return hasAbandonedStateMachine() ? null : applier.closedAt();
    }

    /** Returns the failure that stopped the node, or null if the node is running or was stopped by {@link #close}. */
    public @Nullable Throwable failure() {
        return lifecycle.failure();
    }

    /**
     * Stops the node. Its event loop then fails all unfinished requests, and later requests fail at once. The log, the
     * snapshot store and the transport stay open; the caller closes them after it has stopped running the node's
     * {@link #agents}.
     */
    @Override
    public void close() {
        lifecycle.stop();
        quotas.close();
        loop.wake();
        snapshotWriter.wake();
    }

    /** Wraps the log store's background worker, so that any exception from it stops the node. */
    private static final class Housekeeping extends AbstractNodeWorker {
        private final Agent agent;

        Housekeeping(Agent agent, NodeLifecycle lifecycle) {
            super(agent.name(), lifecycle);
            this.agent = agent;
        }

        @Override
        protected int turn(long nowNanos) throws StorageException {
            try {
                return agent.doWork(nowNanos);
            } catch (IllegalStateException e) {
                if (e.getCause() instanceof StorageException failure) {
                    throw failure;
                }
                throw e;
            }
        }

        @Override
        public long restNanos(long nowNanos) {
            // Once the node has stopped, let the thread sleep indefinitely. The wrapped worker no longer runs, so it
            // would always report overdue work and keep the thread spinning.
            return lifecycle.hasStopped() ? Long.MAX_VALUE : agent.restNanos(nowNanos);
        }

        @Override
        public void onWork(Runnable wakeUp) {
            agent.onWork(wakeUp);
        }
    }
}
