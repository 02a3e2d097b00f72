package dev.coracle.internal.management.verify;

import static dev.coracle.internal.foundation.bytes.WireFormat.NOTHING;
import static dev.coracle.internal.foundation.bytes.WireFormat.fieldsOf;

import dev.coracle.StateMachine;
import dev.coracle.internal.foundation.application.ApplicationCodeInvoker;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.MemberLogger;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.requests.rpc.MemberRpcs;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.requests.rpc.Rpc.Purpose;
import dev.coracle.internal.requests.rpc.Rpc.Role;
import dev.coracle.internal.state.machine.Membership;
import dev.coracle.internal.state.machine.RunningCommandTracker;
import dev.coracle.internal.state.machine.SnapshotCaptureLock;
import dev.coracle.internal.state.machine.StateMachineSnapshotter;
import dev.coracle.node.storage.SnapshotAbortedException;
import java.util.ConcurrentModificationException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Performs one member's part of a verification, which compares the members' states at one log index. The member is told
 * in advance to expect a marker entry. When it applies that entry, it captures its state, and hashes the state on a
 * worker thread. Unexpected marker entries, such as those replayed after a restart, are ignored. A new verification
 * replaces the previous one. Thread-safe.
 *
 * <p>The verification also detects a state machine whose snapshots are not isolated from later commands. To expose that
 * bug, each member waits for a different part of an election timeout before it hashes the captured state. If later
 * commands leak into the state, the digests then differ.
 */
public final class LocalStateDigester {
    /** Prepares the receiver for a verification, or asks for its progress and the digest of its state. */
    public static final Rpc<StateDigestRequest, StateDigestResponse> DIGEST = Rpc.of(
            40,
            Role.ADMINISTRATOR,
            Purpose.OPERATION,
            fieldsOf(StateDigestRequest.class),
            fieldsOf(StateDigestResponse.class));

    /**
     * Tests whether the receiver's state machine can capture its state and start to serialize it, before all members are
     * asked to do so. If the call is refused, no application code has run.
     */
    public static final Rpc<MemberRpcs.Timeout, VoidResult> TRY_PIN =
            Rpc.of(41, Role.ADMINISTRATOR, Purpose.OPERATION, fieldsOf(MemberRpcs.Timeout.class), NOTHING);

    private static final int CLOSE_WAIT_SECONDS = 5;

    /**
     * How long regular snapshots may be postponed for a verification, in election timeouts. They are postponed until
     * this member applies the entry at which the members compare their states. The wait is limited because that entry
     * may never arrive, or because committing it may itself require a snapshot.
     */
    private static final int DEFERRAL_ELECTION_TIMEOUTS = 3;

    private final long id;
    private final MemberLogger log;
    private final Supplier<Optional<StateMachine.PinnedState>> pins;
    private final SnapshotCaptureLock permit;
    private final Supplier<Membership> membership;
    private final RunningCommandTracker commands;
    private final World.Worker worker;
    private final MemberTiming timing;

    /** The lock that the worker thread holds while it serializes and hashes the captured state. */
    private final ReentrantLock writing = new ReentrantLock();

    private volatile @Nullable Job current;
    /**
     * The captured state that is waiting to be hashed, or null. The thread that takes the state out of this reference
     * must close the state. It must also release the {@code SnapshotCaptureLock}, which allows only one captured
     * state at a time.
     */
    private final AtomicReference<StateMachine.@Nullable PinnedState> pinned = new AtomicReference<>();

    private volatile boolean closed;

    public LocalStateDigester(
            long id,
            MemberLogger log,
            Supplier<Optional<StateMachine.PinnedState>> pins,
            SnapshotCaptureLock permit,
            Supplier<Membership> membership,
            RunningCommandTracker commands,
            World.Worker worker,
            MemberTiming timing) {
        this.id = id;
        this.log = log;
        this.pins = pins;
        this.permit = permit;
        this.membership = membership;
        this.commands = commands;
        this.worker = worker;
        this.timing = timing;
    }

    long id() {
        return id;
    }

    /** Responds to {@link #DIGEST}. Does not block or run application code. */
    public synchronized StateDigestResponse answer(StateDigestRequest request) {
        if (request.member() != id) {
            return StateDigestResponse.failed(MemberIds.nameOf(id) + " answers at its address");
        }
        Job job = current;
        if (job == null || job.nonce != request.nonce()) {
            if (!request.prepare()) {
                return StateDigestResponse.failed("it has restarted, or another verification has begun; try again");
            }
            job = new Job(request.nonce(), timing.nanoTime() + request.leftNanos());
            current = job;
        }
        return request.prepare() ? job.prepare() : job.progress;
    }

    /**
     * Handles a log entry that marks the index at which the members compare their states. If this member expects the
     * entry, it captures its state and starts to hash it. Called on the state machine's thread.
     */
    public void onMark(long index, long nonce) {
        Job job = current;
        if (job == null || job.nonce != nonce || !job.awaitsMark()) {
            return;
        }
        if (permit.tryAcquire()) {
            job.pinAndWrite(index);
        } else {
            job.progress = StateDigestResponse.failed("it is still writing an earlier snapshot; try again");
        }
    }

    /**
     * Tests that the application's snapshot code does not hang, by capturing the state and starting to serialize it.
     * Called on the state machine's thread.
     *
     * @return false if the test was skipped because a snapshot or another verification has already captured the state
     */
    public boolean tryPin(Runnable onReturned) {
        if (!permit.tryAcquire()) {
            return false;
        }
        Job trial = new Job(0, timing.nanoTime() + timing.electionNanos() / 4);
        current = trial;
        if (trial.pin()) {
            worker.execute(() -> {
                trial.write(0, List.of());
                onReturned.run();
            });
        } else {
            onReturned.run();
        }
        return true;
    }

    /** Returns whether the state machine is currently capturing its state for a snapshot or a verification. */
    public boolean isPinning() {
        return permit.isPinning();
    }

    private void unpin() {
        StateMachine.PinnedState state = pinned.getAndSet(null);
        if (state != null) {
            try {
                ApplicationCodeInvoker.run(StateMachine.PinnedState::close, state);
            } catch (ApplicationCodeInvoker.FailedException e) {
                e.log(log.named("closing a state snapshot failed"));
            } finally {
                permit.release();
            }
        }
    }

    /**
     * Stops hashing. If the worker is serializing the captured state, waits for it to finish, because the application
     * may free that state once the member is closed.
     */
    public void close() throws InterruptedException {
        closed = true;
        worker.close();
        unpin();
        if (writing.tryLock() || writing.tryLock(CLOSE_WAIT_SECONDS, TimeUnit.SECONDS)) {
            writing.unlock();
        }
    }

    private final class Job {
        private final long nonce;
        private final long deadlineNanos;
        private volatile long deferUntilNanos;
        private volatile StateDigestResponse progress = StateDigestResponse.WAITING;

        Job(long nonce, long deadlineNanos) {
            this.nonce = nonce;
            this.deadlineNanos = deadlineNanos;
        }

        boolean isCancelled() {
            return closed || !equals(current) || timing.nanoTime() - deadlineNanos > 0;
        }

        boolean awaitsMark() {
            return progress.stage() == StateDigestResponse.Stage.WAITING && !isCancelled();
        }

        /**
         * Postpones regular snapshots until this member applies the log entry at which the members compare their
         * states. Returns {@code WRITING} if an earlier snapshot is still being written, and otherwise the
         * verification's current progress.
         */
        StateDigestResponse prepare() {
            deferUntilNanos = timing.nanoTime() + DEFERRAL_ELECTION_TIMEOUTS * timing.electionNanos();
            permit.deferSnapshotsWhile(() -> awaitsMark() && timing.nanoTime() - deferUntilNanos < 0);
            return permit.isHeld() ? StateDigestResponse.WRITING : progress;
        }

        /**
         * Captures the state machine's state for hashing, and returns whether that succeeded. On failure, releases the
         * {@code SnapshotCaptureLock}.
         */
        boolean pin() {
            progress = StateDigestResponse.WRITING;
            permit.setPinning(true);
            if (!guarded("pinning", () -> pins.get().ifPresentOrElse(pinned::set, this::reportNoDigest))
                    || progress.stage() == StateDigestResponse.Stage.FAILED) {
                permit.release();
                return false;
            }
            return true;
        }

        void pinAndWrite(long index) {
            if (!pin()) {
                return;
            }
            permit.setPinning(false);
            List<Long> members = List.copyOf(membership.get().table().members().keySet());
            int rank = members.indexOf(id);
            worker.schedule(
                    () -> write(index, members), rank <= 0 ? 0 : timing.electionNanos() / members.size() * rank);
        }

        private void reportNoDigest() {
            progress = StateDigestResponse.failed("its DiskStateMachine does not implement digest()");
        }

        private void write(long index, List<Long> members) {
            if (isCancelled()) {
                unpin();
                return;
            }
            writing.lock();
            try {
                StateMachine.PinnedState state = pinned.getAndSet(null);
                if (state != null) {
                    boolean commandsFollowed = members.size() > 1 && commands.lastIndex() > index;
                    guarded("writing", () -> {
                        String digest = SnapshotHashingStream.digest(state, this::isCancelled);
                        progress = new StateDigestResponse(
                                StateDigestResponse.Stage.DONE, digest, index, members, commandsFollowed);
                    });
                    permit.release();
                }
            } finally {
                writing.unlock();
            }
        }

        /**
         * Runs application code, and returns whether it completed normally. If the code throws, this member's part of
         * the verification is marked as failed.
         */
        private boolean guarded(String action, Runnable step) {
            try {
                ApplicationCodeInvoker.run(Runnable::run, step);
                return true;
            } catch (ApplicationCodeInvoker.FailedException e) {
                if (isCancelled()) {
                    return false;
                }
                Throwable cause = e.thrown().getCause();
                if (cause instanceof StateMachineSnapshotter.UnavailableException
                        || cause instanceof SnapshotAbortedException) {
                    progress = StateDigestResponse.failed(String.valueOf(cause.getMessage()));
                } else {
                    e.log(log.named(action + " a snapshot for a verification failed"));
                    String hint =
                            e.thrown() instanceof ConcurrentModificationException ? ", so its state is not pinned" : "";
                    progress = StateDigestResponse.failed(action + " its snapshot threw " + e.getMessage() + hint);
                }
                return false;
            }
        }
    }
}
