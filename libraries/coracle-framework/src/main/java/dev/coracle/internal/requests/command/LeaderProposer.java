package dev.coracle.internal.requests.command;

import dev.coracle.Proposer;
import dev.coracle.RequestObserver;
import dev.coracle.effects.Once;
import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.future.RequestPromise;
import dev.coracle.internal.foundation.settings.CommandAppendPreconditions;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.retry.PendingRequestTracker;
import dev.coracle.node.Failure;
import dev.coracle.node.NodeView;
import dev.coracle.node.Reply;
import dev.coracle.node.text.LogText;
import dev.coracle.node.transport.SequencedReply;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Proposes a sequence of commands to the local node as the leader of one term. Thread-safe.
 *
 * <p>Each call takes the next position, whether or not its command reaches the node. The node appends nothing after a
 * {@linkplain SequencedReply gap}, so a failure at any stage fails all later commands. The gates before the node may
 * delay a command, so they get only one at a time. Otherwise a command could overtake another, which also leaves a gap.
 */
public final class LeaderProposer<C, R extends @Nullable Object> implements Proposer<C, R> {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);
    private static final long EXPIRY_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private static final Failure LATE = ReplyCallbackFactory.failure(
            Failure.Kind.OVERLOADED, "the deadline passed while an earlier command was waiting to be appended");

    /** Preallocated, because the error may be an {@code OutOfMemoryError}. */
    private static final Failure BROKEN = ReplyCallbackFactory.failure(
            Failure.Kind.UNKNOWN, "an error in this process interrupted the proposal of the command");

    private final CommandSender<C, R> sender;
    private final PendingRequestTracker requests;
    private final LeaderTaskContext local;
    private final long term;

    // All further fields are guarded by this. The admission of pending requests bounds the queue.
    private final Queue<Command> waiting = new ArrayDeque<>();
    private long lastPosition;
    private @Nullable Command inGates;
    private boolean draining;
    private boolean expiryIsDue;

    private LeaderProposer(CommandSender<C, R> sender, LeaderTaskContext local, long term) {
        this.sender = sender;
        this.requests = sender.requests;
        this.local = local;
        this.term = term;
    }

    /**
     * Starts a sequence with a barrier at position 0. Once that is applied, so are all entries of earlier terms and
     * sequences that will ever be.
     */
    public static <C, R extends @Nullable Object> void open(
            CommandSender<C, R> sender, LeaderTaskContext local, long term, Reply<Proposer<C, R>> reply) {
        LeaderProposer<C, R> proposer = new LeaderProposer<>(sender, local, term);
        if (proposer.leads(reply)) {
            Reply<Long> applied = ReplyCallbackFactory.onDone(reply, index -> {
                if (proposer.leads(reply)) {
                    reply.done(proposer);
                }
            });
            local.node()
                    .barrier(
                            sender.requests.deadline(sender.timeout()),
                            new SequencedReply<>(term, proposer, 0, applied));
        }
    }

    /** Returns whether this member seems to lead in the term, and fails {@code reply} if not. The node checks again. */
    private boolean leads(Reply<?> reply) {
        NodeView view = local.node().view();
        long id = local.node().id();
        Failure failure = local.replica().outcomes().refusal();
        if (requests.route().hasStopped()) {
            failure = requests.route().notRunning();
        } else if (view.leader() != id || view.term() != term) {
            failure = new Failure(
                    Failure.Kind.NOT_LEADER,
                    view.leader(),
                    MemberIds.nameOf(id) + " is not the leader of term " + term);
        }
        if (failure != null) {
            reply.failed(failure);
        }
        return failure == null;
    }

    @Override
    public CompletableFuture<R> propose(C command) {
        return propose(command, sender.timeout());
    }

    @Override
    public CompletableFuture<R> propose(C command, Duration timeout) {
        RequestPromise<R> promise;
        boolean queued = false;
        try {
            long deadlineNanos = requests.deadline(timeout);
            CommandSender.Options<C, R> options = sender.options;
            byte[] bytes = options.format().commandCodec(options.commands()).encode(command);
            Failure refusal = sender.refusal(command, bytes);
            if (refusal != null) {
                return requests.failed(RequestObserver.Kind.COMMAND, requests.exception(refusal));
            }
            CommandAppendPreconditions needed = options.needs().apply(command);
            byte[] data = options.format().wrap(bytes);
            promise = requests.newPromise();
            PendingRequestTracker.Request<R> pending = requests.newCommand(promise, bytes.length);
            if (pending.tryAdmit() && !ProposeTask.refusesEmpty(data, pending)) {
                synchronized (this) {
                    queued = waiting.add(new Command(++lastPosition, data, needed, deadlineNanos, pending));
                }
            }
        } finally {
            if (!queued) {
                leaveGap();
            }
        }
        drain();
        return promise;
    }

    @Override
    public CompletableFuture<R> propose(C command, Once once) {
        return propose(command, once, sender.timeout());
    }

    @Override
    public CompletableFuture<R> propose(C command, Once once, Duration timeout) {
        leaveGap();
        throw new UnsupportedOperationException("the proposer of asLeader does not support idempotency keys, because"
                + " later commands may depend on a duplicate that is skipped. Record the request's ID in the state");
    }

    private synchronized void leaveGap() {
        lastPosition++;
    }

    /** Passes the waiting commands to the gates, unless another call is doing so. */
    private void drain() {
        synchronized (this) {
            if (draining) {
                return;
            }
            draining = true;
        }
        for (Command next = takeNext(); next != null; next = takeNext()) {
            try {
                next.enterGates();
            } catch (RuntimeException | Error e) {
                // Do not throw, because this thread may be proposing another caller's command.
                next.failed(BROKEN);
                LOG.error("proposing a command has failed", LogText.loggable(e));
            }
        }
        expireLater();
    }

    private synchronized @Nullable Command takeNext() {
        draining = inGates == null && !waiting.isEmpty();
        if (!draining) {
            return null;
        }
        inGates = waiting.remove();
        return inGates;
    }

    private void expireLater() {
        synchronized (this) {
            if (waiting.isEmpty() || expiryIsDue) {
                return;
            }
            expiryIsDue = true;
        }
        local.timer().schedule(this::expire, EXPIRY_NANOS);
    }

    private void expire() {
        boolean stopped = local.timer().isClosed();
        long nowNanos = local.clock().nanoTime();
        List<Command> late = new ArrayList<>();
        synchronized (this) {
            expiryIsDue = false;
            waiting.removeIf(command -> (stopped || command.deadlineNanos - nowNanos <= 0) && late.add(command));
        }
        late.forEach(command -> command.failed(stopped ? requests.route().notRunning() : LATE));
        expireLater();
    }

    private final class Command implements Reply<@Nullable Object> {
        private final long position;
        private final byte[] data;
        private final CommandAppendPreconditions needed;
        private final long deadlineNanos;
        private final Reply<R> reply;
        private final AtomicBoolean hasEnded = new AtomicBoolean();

        Command(long position, byte[] data, CommandAppendPreconditions needed, long deadlineNanos, Reply<R> reply) {
            this.position = position;
            this.data = data;
            this.needed = needed;
            this.deadlineNanos = deadlineNanos;
            this.reply = reply;
        }

        void enterGates() {
            if (leads(this)) {
                sender.gate.pass(
                        needed.version(),
                        deadlineNanos,
                        this,
                        () -> local.propose(data, needed, deadlineNanos, this, this::submit));
            }
        }

        private void submit(byte[] entry, long timeMillis, Reply<@Nullable Object> admitted) {
            local.recorder()
                    .propose(
                            entry,
                            timeMillis,
                            deadlineNanos,
                            new SequencedReply<@Nullable Object>(term, LeaderProposer.this, position, admitted));
            leaveGates();
        }

        private void leaveGates() {
            synchronized (LeaderProposer.this) {
                if (!equals(inGates)) {
                    return;
                }
                inGates = null;
            }
            drain();
        }

        @Override
        @SuppressWarnings({"unchecked", "NullAway"}) // The cast is safe: the state machine's results have type R.
        public void done(@Nullable Object result) {
            if (!hasEnded.getAndSet(true)) {
                reply.done((R) result);
            }
        }

        @Override
        public void failed(Failure failure) {
            if (!hasEnded.getAndSet(true)) {
                reply.failed(failure);
            }
            leaveGates();
        }
    }
}
