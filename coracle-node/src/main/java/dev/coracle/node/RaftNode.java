package dev.coracle.node;

import dev.coracle.node.internal.apply.Applier;
import dev.coracle.node.internal.apply.ApplierQueue;
import dev.coracle.node.internal.base.CoreEventForwarder;
import dev.coracle.node.internal.base.Failures;
import dev.coracle.node.internal.base.Lifecycle;
import dev.coracle.node.internal.base.NodeAgent;
import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.loop.Loop;
import dev.coracle.node.internal.message.Inbox;
import dev.coracle.node.internal.request.Request;
import dev.coracle.node.internal.request.RequestQueue;
import dev.coracle.node.internal.snapshot.SnapshotCleanup;
import dev.coracle.node.internal.snapshot.SnapshotWriter;
import dev.coracle.node.internal.storage.EntryReader;
import dev.coracle.node.internal.storage.Recovery;
import dev.coracle.node.internal.storage.StorageWriter;
import dev.coracle.node.internal.storage.StoredLog;
import dev.coracle.node.internal.work.ApplyWork;
import dev.coracle.node.internal.work.Channels;
import dev.coracle.node.internal.work.FetchWork;
import dev.coracle.node.internal.work.SnapshotWork;
import dev.coracle.node.internal.work.WriteWork;
import dev.coracle.node.transport.Burst;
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
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jctools.queues.atomic.SpscAtomicArrayQueue;
import org.jspecify.annotations.Nullable;

/**
 * A durable member of a Raft cluster: the core driven over a log, snapshots, a network and a state machine, which are all
 * handed in. It has no threads: whoever makes it runs its {@link #agents}, each by one thread at a time.
 *
 * <p>Requests may be made by any thread and never block. Every one of them ends in exactly one call of its {@link Reply},
 * at the latest when its deadline has passed, as long as the agents are run; a deadline is a moment of the clock whose
 * time is given to {@link Agent#doWork}. Only the leader takes proposals, configuration changes and transfers; while no
 * leader is known they wait, and when another node leads they fail with its id.
 *
 * <p>A broken invariant, a failure of the storage and an exception out of the state machine stop the node for good.
 */
public final class RaftNode implements AutoCloseable {
    private final NodeSettings settings;
    private final ConfChangeCodec codec;
    private final boolean supportsConfChangeV2;
    private final Lifecycle lifecycle;
    private final RequestQueue requests;
    private final Inbox inbox;
    private final Loop loop;
    private final StorageWriter storageWriter;
    private final Applier applier;
    private final SnapshotWriter snapshotWriter;
    private final EntryReader entryReader;
    private final Agent housekeeping;

    private final Burst.Flush runLoop = new Burst.Flush() {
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
     * Recovers a node from its log; the state machine is restored in the first turn of its agent.
     *
     * @param transport carries the node's messages; the caller starts it with {@link #inbound} and closes it
     * @throws Check.BrokenInvariantException if what the log holds contradicts itself
     * @throws IllegalArgumentException if the configuration breaks a rule of the core, or allows proposals that the log
     *     cannot hold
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
        lifecycle = new Lifecycle(settings.id);
        requests = new RequestQueue(settings.requestCapacity, settings.maxPendingBytes, lifecycle);
        inbox = new Inbox(settings, lifecycle);

        var fetches = new SpscAtomicArrayQueue<FetchWork>(StoredLog.FETCH_CAPACITY);
        var fetched = new SpscAtomicArrayQueue<FetchWork>(StoredLog.FETCH_CAPACITY);
        entryReader = new EntryReader(settings, log, fetches, fetched, lifecycle, this::wakeLoop);
        StoredLog stored = Recovery.recover(settings, log, fetches, entryReader::wake, lifecycle);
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

        var writes = new SpscAtomicArrayQueue<WriteWork>(settings.maxOutstandingWrites + 1);
        var written = new SpscAtomicArrayQueue<WriteWork>(settings.maxOutstandingWrites + 1);
        var work = new SpscAtomicArrayQueue<ApplyWork>(ApplierQueue.CAPACITY);
        var done = new SpscAtomicArrayQueue<ApplyWork>(ApplierQueue.CAPACITY);
        var snapshotWork = new SpscAtomicArrayQueue<SnapshotWork>(8);
        var snapshotResults = new SpscAtomicArrayQueue<SnapshotWork.Result>(4);
        AtomicLong releasableIndex = new AtomicLong();
        storageWriter = new StorageWriter(settings, log, writes, written, releasableIndex, lifecycle, this::helpLoop);
        applier = new Applier(
                settings, stateMachine, snapshots, work, done, lifecycle, this::helpLoop, RestoreException::new);
        snapshotWriter =
                new SnapshotWriter(settings, snapshots, snapshotWork, snapshotResults, lifecycle, this::wakeLoop);
        Channels channels = new Channels(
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
        loop = new Loop(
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
                lifecycle);
        inbox.onWork(loop::wake, loop::help);
        housekeeping = new Housekeeping(log.housekeeping(), lifecycle);
    }

    private void wakeLoop() {
        loop.wake();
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
                .applied(stored.firstIndex() - 1)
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
     * What drives the node: loop, storage writer, applier, snapshot writer, entry reader and the log's housekeeping. Each
     * may have a thread of its own; all may share one. They go on to be run for a while after {@link #close}, to end what is open.
     */
    public List<Agent> agents() {
        return List.of(loop, storageWriter, applier, snapshotWriter, entryReader, housekeeping);
    }

    /** Where the transport hands in messages for this node. */
    public Transport.Inbound inbound() {
        return inbox;
    }

    /** The node's id. */
    public long id() {
        return settings.id;
    }

    /**
     * Proposes a command. Done with what the state machine returned for it here.
     *
     * @param data the command, at least one byte; the node takes ownership
     * @throws IllegalArgumentException if {@code data} is empty
     */
    public void propose(byte[] data, long deadlineNanos, Reply<@Nullable Object> reply) {
        propose(data, null, deadlineNanos, reply);
    }

    /**
     * Proposes a command. Done with what the state machine returned for it here.
     *
     * @param data the command, at least one byte; the node takes ownership
     * @param context the context of the entry, which only raft-rs's dialect has; null for none
     * @throws IllegalArgumentException if {@code data} is empty
     */
    public void propose(byte[] data, byte @Nullable [] context, long deadlineNanos, Reply<@Nullable Object> reply) {
        if (data.length == 0) {
            throw new IllegalArgumentException("data: 0 bytes, must have at least 1");
        }
        if (fits("data", data.length + (context == null ? 0 : context.length), reply)) {
            submit(new Request.Proposal(data, context, deadlineNanos, reply));
        }
    }

    /**
     * Proposes an empty entry, like that of a new leader, which no state machine sees. Done with its index when it is
     * applied here. A member that has this index has stored something since this call. Like a configuration change, it is
     * accepted when the disk has no room for commands.
     */
    public void barrier(long deadlineNanos, Reply<Long> reply) {
        submit(new Request.Proposal(new byte[0], null, deadlineNanos, new Reply<@Nullable Object>() {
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
        }));
    }

    /** No log need take what is longer. */
    private boolean fits(String what, int bytes, Reply<?> reply) {
        if (bytes > settings.maxProposalBytes) {
            reply.failed(Failures.of(
                    Failure.Kind.TOO_LARGE,
                    what + ": " + bytes + " bytes, must not exceed maxProposalBytes " + settings.maxProposalBytes));
            return false;
        }
        return true;
    }

    /**
     * Proposes a change of the configuration. Done with the configuration that it led to, which may be a joint one that
     * is still to be left, once it is in force here and noted by the state machine. Refused where the transport has peers
     * that ignore this form ({@link Transport#takesNewerChanges}).
     */
    public void changeConfiguration(ConfChangeV2 change, long deadlineNanos, Reply<ConfState> reply) {
        changeConfiguration(change, null, null, deadlineNanos, reply);
    }

    /**
     * Proposes a change of the configuration as {@link #changeConfiguration(ConfChangeV2, long, Reply)}.
     *
     * @param context the context of the entry, which only raft-rs's dialect has; null for none
     */
    public void changeConfiguration(
            ConfChangeV2 change, byte @Nullable [] context, long deadlineNanos, Reply<ConfState> reply) {
        changeConfiguration(change, context, null, deadlineNanos, reply);
    }

    /**
     * The same for a change that was decided about one configuration.
     *
     * @param expected that configuration: if another one is in force when the change is proposed, it fails as {@link
     *     Failure.Kind#CHANGE_PENDING}; null for any
     */
    public void changeConfiguration(
            ConfChangeV2 change,
            byte @Nullable [] context,
            @Nullable ConfState expected,
            long deadlineNanos,
            Reply<ConfState> reply) {
        if (!supportsConfChangeV2) {
            reply.failed(Failures.of(
                    Failure.Kind.REFUSED_CONFIG,
                    "change: members of this cluster may ignore the newer form; only the older one, which changes one"
                            + " member, may be proposed"));
        } else if (fits("change", codec.encode(change).length + (context == null ? 0 : context.length), reply)) {
            submit(new Request.Configuration(null, change, context, expected, deadlineNanos, reply));
        }
    }

    /** The same in the older form, the only one that some programs of etcd's dialect understand. */
    public void changeConfiguration(ConfChange change, long deadlineNanos, Reply<ConfState> reply) {
        if (fits("change", codec.encode(change).length, reply)) {
            submit(new Request.Configuration(change, null, null, null, deadlineNanos, reply));
        }
    }

    /**
     * Reads linearizably (thesis §6.4), on any member. Done, on the applier's thread, with the index that the state
     * machine stands at: the reply may look at the state machine, which has everything that was done before this call.
     */
    public void read(long deadlineNanos, Reply<Long> reply) {
        submit(new Request.Read(true, false, deadlineNanos, reply));
    }

    /**
     * Reads as {@link #read} does, but trusts the clocks (thesis §6.4.1): the leader answers without a round of messages as
     * long as it knows, by the time that has passed since the last one, that no other node can lead. Other members ask the
     * leader. Without a {@link NodeConfig.Builder#clock}, without check-quorum, or without a lease at the moment, it is the
     * same as {@link #read}. With {@link NodeConfig.Builder#fastFailover} the leader takes leases only while these reads
     * keep coming.
     */
    public void leaseRead(long deadlineNanos, Reply<Long> reply) {
        submit(new Request.Read(true, true, deadlineNanos, reply));
    }

    /**
     * Reads what this node has, which may be old. Done, on the applier's thread, with the index that the state machine
     * stands at.
     */
    public void staleRead(long deadlineNanos, Reply<Long> reply) {
        submit(new Request.Read(false, false, deadlineNanos, reply));
    }

    /**
     * Reads what this node has once its state machine has applied {@code index}, for example that of an earlier proposal.
     * Done, on the applier's thread, with the index that the state machine stands at.
     */
    public void readAt(long index, long deadlineNanos, Reply<Long> reply) {
        submit(new Request.ReadAt(index, deadlineNanos, reply));
    }

    /**
     * Hands leadership to another voter (thesis §3.10), whatever its priority. Done with its id once it leads. A voter whose
     * disk is full or hangs, or whose state machine is stalled, does not take over.
     */
    public void transferLeadership(long target, long deadlineNanos, Reply<Long> reply) {
        submit(new Request.Transfer(target, deadlineNanos, reply));
    }

    /**
     * Starts an election, unless the node leads or may not; nor does it while a leader trusts that it does not, with a
     * {@link NodeConfig.Builder#clock} and check-quorum, for an election timeout after it has heard from one or has started
     * again. Done with whether it was tried.
     */
    public void campaign(long deadlineNanos, Reply<Boolean> reply) {
        submit(new Request.Campaign(deadlineNanos, reply));
    }

    /**
     * Makes a follower forget its leader, until it hears from it again: for whoever knows sooner than by silence that the
     * leader is gone, and wants this node to vote for another one at once. With a {@link NodeConfig.Builder#clock} and
     * check-quorum a lease may count on its not voting, and it does not before an election timeout after the leader's last
     * word. Done with whether there was a leader to forget.
     */
    public void forgetLeader(long deadlineNanos, Reply<Boolean> reply) {
        submit(new Request.ForgetLeader(deadlineNanos, reply));
    }

    /**
     * Gives leadership up, if the node leads in {@code term}, by moving on to the next term. Done with that term; any
     * node, this one too, may be elected then.
     */
    public void stepDown(long term, long deadlineNanos, Reply<Long> reply) {
        submit(new Request.StepDown(term, deadlineNanos, reply));
    }

    /**
     * Takes a snapshot that covers this node's commit index at the call, and so all that it has applied. Done when that
     * snapshot is durable and recorded in the log. If nothing was applied since the newest one, that one is verified, and
     * written again only if it cannot be read.
     */
    public void snapshot(long deadlineNanos, Reply<SnapshotMetadata> reply) {
        submit(new Request.TakeSnapshot(deadlineNanos, reply));
    }

    /** Asks for all that the node knows about itself. */
    public void status(long deadlineNanos, Reply<NodeStatus> reply) {
        submit(new Request.AskStatus(deadlineNanos, reply));
    }

    private void submit(Request<?> request) {
        requests.submit(request);
        if (!Burst.defer(runLoop)) {
            loop.wake();
        }
    }

    /** What the node knew of itself at the end of the loop's last turn. Any thread may call, often. */
    public NodeView view() {
        return loop.view();
    }

    /** The number of messages from the network that were refused because they made no sense. */
    public long refusedMessages() {
        return inbox.refused();
    }

    /**
     * Sets who hears, once and on whatever thread, of the failure that stopped the node; at once if it has happened. The
     * node is dead then, and its process should end.
     */
    public void onFailure(Consumer<Throwable> listener) {
        lifecycle.onFailure(listener);
    }

    /** Tells whether the node has stopped. */
    public boolean hasStopped() {
        return lifecycle.hasStopped();
    }

    /**
     * Tells whether closing has left a thread in the state machine ({@link AgentRunner#close}). That state machine may still
     * change, and must not be given to another node.
     */
    public boolean hasAbandonedStateMachine() {
        return applier.isAbandoned() || snapshotWriter.isAbandoned();
    }

    /** What stopped the node, or null if nothing did or {@link #close}. */
    public @Nullable Throwable failure() {
        return lifecycle.failure();
    }

    /**
     * Stops the node. The next turn of its loop fails everything open; what is made afterwards fails at once. Log,
     * snapshots and transport stay open, and are the caller's to close when the agents are not run any more.
     */
    @Override
    public void close() {
        lifecycle.stop();
        loop.wake();
        snapshotWriter.wake();
    }

    /** The log's own agent, whose failures stop the node like those of the others. */
    private static final class Housekeeping extends NodeAgent {
        private final Agent agent;

        Housekeeping(Agent agent, Lifecycle lifecycle) {
            super(agent.name(), lifecycle);
            this.agent = agent;
        }

        @Override
        protected int turn(long nowNanos) {
            return agent.doWork(nowNanos);
        }

        @Override
        public void onWork(Runnable wakeUp) {
            agent.onWork(wakeUp);
        }
    }
}
