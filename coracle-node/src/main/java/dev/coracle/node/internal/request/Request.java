package dev.coracle.node.internal.request;

import dev.coracle.node.Failure;
import dev.coracle.node.NodeStatus;
import dev.coracle.node.Reply;
import dev.coracle.node.internal.base.Logging;
import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.raft.ConfChange;
import dev.coracle.raft.ConfChangeV2;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import dev.coracle.raft.SnapshotMetadata;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A caller's request on its way through the node. The loop owns it; the applier may end it while the loop lets its
 * deadline pass, so ending is decided by one atomic step.
 */
public abstract class Request<T extends @Nullable Object> {
    private static final Logger LOGGER = LoggerFactory.getLogger(Logging.NAME);
    private static final VarHandle OPEN;

    static {
        try {
            OPEN = MethodHandles.lookup().findVarHandle(Request.class, "open", boolean.class);
        } catch (ReflectiveOperationException e) {
            throw new ExceptionInInitializerError(e);
        }
    }

    public final long deadlineNanos;
    final int sizeBytes;
    private final Reply<? super T> reply;
    private volatile boolean open = true;

    /** The neighbours in the wheel's list; null while in none. */
    @Nullable
    Request<?> previous;

    @Nullable
    Request<?> next;

    public Request(long deadlineNanos, int dataBytes, Reply<? super T> reply) {
        this.deadlineNanos = deadlineNanos;
        this.sizeBytes = NodeSettings.REQUEST_OVERHEAD_BYTES + dataBytes;
        this.reply = reply;
    }

    /** Tells whether it has not ended yet. */
    public final boolean isOpen() {
        return open;
    }

    /** Ends it, unless it has ended. */
    public final void done(T result) {
        if (OPEN.compareAndSet(this, true, false)) {
            try {
                deliver(reply, result);
            } catch (RuntimeException e) {
                LOGGER.error("a reply threw; the request is done all the same", e);
            } catch (OutOfMemoryError e) {
                throw reopened(e);
            }
        }
    }

    /** Ends it, unless it has ended. */
    public final void fail(Failure failure) {
        if (OPEN.compareAndSet(this, true, false)) {
            try {
                reply.failed(failure);
            } catch (RuntimeException e) {
                LOGGER.error("a reply threw; the request has failed all the same", e);
            } catch (OutOfMemoryError e) {
                throw reopened(e);
            }
        }
    }

    /** Gives a result to the reply. */
    public void deliver(Reply<? super T> target, T result) {
        target.done(result);
    }

    /** Nobody may have been told. The error stops the node, which fails this request again until there is memory for it. */
    private OutOfMemoryError reopened(OutOfMemoryError error) {
        open = true;
        return error;
    }

    /** Tells whether it can only be begun while a leader is known. */
    public boolean needsLeader() {
        return false;
    }

    /** A request that becomes an entry of the log. */
    public abstract static class Replicated<T extends @Nullable Object> extends Request<T> {
        private long term;
        private long index;
        private long arrivedNanos;

        public Replicated(long deadlineNanos, int dataBytes, Reply<? super T> reply) {
            super(deadlineNanos, dataBytes, reply);
        }

        /** Notes when the loop took it. */
        public final void setArrivedNanos(long nowNanos) {
            arrivedNanos = nowNanos;
        }

        /** When the loop took it. */
        public final long arrivedNanos() {
            return arrivedNanos;
        }

        /** Notes its place, once it has one. */
        public final void setPosition(long newTerm, long newIndex) {
            term = newTerm;
            index = newIndex;
        }

        public final long term() {
            return term;
        }

        /** Its place in the log, or 0. */
        public final long index() {
            return index;
        }

        @Override
        public final boolean needsLeader() {
            return true;
        }

        /** Ends it with its result, after its entry was applied. Called by the applier. */
        public abstract void finish();
    }

    /** A command for the state machine. */
    public static final class Proposal extends Replicated<@Nullable Object> {
        public final Entry entry;

        @Nullable
        public Object result;

        public Proposal(
                byte[] data, byte @Nullable [] context, long deadlineNanos, Reply<? super @Nullable Object> reply) {
            super(deadlineNanos, data.length, reply);
            entry = new Entry(0, 0, EntryType.NORMAL, data, context);
        }

        @Override
        @SuppressWarnings("NullAway") // It does not follow nullable type arguments.
        public void deliver(Reply<? super @Nullable Object> reply, @Nullable Object answer) {
            reply.done(answer, index());
        }

        @Override
        @SuppressWarnings("NullAway") // It does not follow nullable type arguments.
        public void finish() {
            if (result instanceof Failure refusal) {
                fail(refusal);
            } else {
                done(result);
            }
            // The request lives as long as its batch.
            result = null;
        }
    }

    /** A configuration change, in either form. */
    public static final class Configuration extends Replicated<ConfState> {
        public final @Nullable ConfChange confChange;
        public final @Nullable ConfChangeV2 confChangeV2;

        /** The context of the entry; null for none. */
        public final byte @Nullable [] context;

        /** The configuration to which the change applies; null for any. */
        public final @Nullable ConfState expected;

        private ConfState result = ConfState.EMPTY;

        public Configuration(
                @Nullable ConfChange confChange,
                @Nullable ConfChangeV2 confChangeV2,
                byte @Nullable [] context,
                @Nullable ConfState expected,
                long deadlineNanos,
                Reply<? super ConfState> reply) {
            super(deadlineNanos, 0, reply);
            this.expected = expected;
            this.confChange = confChange;
            this.confChangeV2 = confChangeV2;
            this.context = context;
        }

        /** Notes what it led to, before it goes to the applier. */
        public void setResult(ConfState configuration) {
            result = configuration;
        }

        @Override
        public void finish() {
            done(result);
        }
    }

    /** A read of the state machine. */
    public static class Read extends Request<Long> {
        final boolean linearizable;

        /** Whether the leader's lease will do. */
        public final boolean leased;

        public Read(boolean linearizable, boolean leased, long deadlineNanos, Reply<? super Long> reply) {
            super(deadlineNanos, 0, reply);
            this.linearizable = linearizable;
            this.leased = leased;
        }

        @Override
        public boolean needsLeader() {
            return linearizable;
        }
    }

    /** A read of what this node has, once the state machine has applied an index. */
    public static final class ReadAt extends Read {
        public final long index;

        public ReadAt(long index, long deadlineNanos, Reply<? super Long> reply) {
            super(false, false, deadlineNanos, reply);
            this.index = index;
        }
    }

    /** Hands leadership to another node. */
    public static final class Transfer extends Request<Long> {
        public final long target;

        public Transfer(long target, long deadlineNanos, Reply<? super Long> reply) {
            super(deadlineNanos, 0, reply);
            this.target = target;
        }

        @Override
        public boolean needsLeader() {
            return true;
        }
    }

    /** Gives leadership up. */
    public static final class StepDown extends Request<Long> {
        public final long term;

        public StepDown(long term, long deadlineNanos, Reply<? super Long> reply) {
            super(deadlineNanos, 0, reply);
            this.term = term;
        }
    }

    /** Makes a follower forget its leader. */
    public static final class ForgetLeader extends Request<Boolean> {
        public ForgetLeader(long deadlineNanos, Reply<? super Boolean> reply) {
            super(deadlineNanos, 0, reply);
        }
    }

    /** Starts an election. */
    public static final class Campaign extends Request<Boolean> {
        public Campaign(long deadlineNanos, Reply<? super Boolean> reply) {
            super(deadlineNanos, 0, reply);
        }
    }

    /** Takes a snapshot. */
    public static final class TakeSnapshot extends Request<SnapshotMetadata> {
        /** The index that the snapshot must cover: the commit index when the loop took the request. */
        public long minIndex;

        public TakeSnapshot(long deadlineNanos, Reply<? super SnapshotMetadata> reply) {
            super(deadlineNanos, 0, reply);
        }
    }

    /** Asks what the node knows of itself. */
    public static final class AskStatus extends Request<NodeStatus> {
        public AskStatus(long deadlineNanos, Reply<? super NodeStatus> reply) {
            super(deadlineNanos, 0, reply);
        }
    }
}
