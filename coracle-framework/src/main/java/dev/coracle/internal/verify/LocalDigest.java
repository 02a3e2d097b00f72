package dev.coracle.internal.verify;

import dev.coracle.StateMachine;
import dev.coracle.World;
import dev.coracle.internal.application.ApplicationCode;
import dev.coracle.internal.base.Ids;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.settings.Timing;
import dev.coracle.internal.state.CommandTracker;
import dev.coracle.internal.state.Membership;
import java.util.ConcurrentModificationException;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One member's part of a verification: pins the state at the expected mark, and hashes it on a worker. Other marks, such
 * as those replayed after a restart, are ignored. A new verification replaces the previous one. Thread-safe.
 *
 * <p>A snapshot that is not pinned can be equally wrong on all members. So the state is pinned twice, and the second pin is
 * written an election timeout after the first: the digests differ if later commands show through.
 */
public final class LocalDigest {
    private static final int CLOSE_WAIT_SECONDS = 5;

    private final long id;
    private final StateMachine<?, ?> machine;
    private final Supplier<Membership> membership;
    private final CommandTracker commands;
    private final World.Worker worker;
    private final Timing timing;

    /** Held while the worker uses a pinned state. */
    private final ReentrantLock writing = new ReentrantLock();

    private volatile @Nullable Job current;
    /** The only job that may hold pins. */
    private volatile @Nullable Job lastPinned;

    private volatile boolean closed;

    public LocalDigest(
            long id,
            StateMachine<?, ?> machine,
            Supplier<Membership> membership,
            CommandTracker commands,
            World.Worker worker,
            Timing timing) {
        this.id = id;
        this.machine = machine;
        this.membership = membership;
        this.commands = commands;
        this.worker = worker;
        this.timing = timing;
    }

    /** Answers {@code CallKind.DIGEST}. Does not block or run application code. */
    public byte[] handle(byte[] request) throws MalformedException {
        return answer(DigestRequest.decode(request)).encode();
    }

    long id() {
        return id;
    }

    synchronized DigestReply answer(DigestRequest request) {
        if (request.member() != id) {
            return DigestReply.failed(Ids.nameOf(id) + " answers at its address");
        }
        Job job = current;
        if (job != null && job.nonce == request.nonce()) {
            return job.progress;
        }
        if (!request.prepare()) {
            return DigestReply.failed("it has restarted, or another verification has begun; try again");
        }
        current = new Job(request.nonce(), timing.nanoTime() + request.leftNanos());
        return DigestReply.WAITING;
    }

    /** Called on the applier thread for each mark in the log. */
    public void onMark(long index, long nonce) {
        Job job = current;
        if (job == null
                || job.nonce != nonce
                || job.progress.stage() != DigestReply.Stage.WAITING
                || job.isCancelled()) {
            return;
        }
        unpin();
        if (writing.isLocked()) {
            job.progress = DigestReply.failed("it is still writing the snapshot of an earlier verification");
        } else {
            lastPinned = job;
            job.pin(index);
        }
    }

    private void unpin() {
        Job job = lastPinned;
        if (job != null) {
            job.unpin();
        }
    }

    /** Waits for a write in progress, since the application may release its state once the member is closed. */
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
        /** The thread that removes a pin closes it. */
        private final Queue<StateMachine.PinnedState> pins = new ConcurrentLinkedQueue<>();

        private volatile DigestReply progress = DigestReply.WAITING;

        Job(long nonce, long deadlineNanos) {
            this.nonce = nonce;
            this.deadlineNanos = deadlineNanos;
        }

        boolean isCancelled() {
            return closed || !equals(current) || timing.nanoTime() - deadlineNanos > 0;
        }

        void pin(long index) {
            progress = DigestReply.WRITING;
            List<Long> members = List.copyOf(membership.get().table().members().keySet());
            guarded("pinning", () -> {
                for (int i = 0; i < 2; i++) {
                    pins.add(Objects.requireNonNull(machine.snapshot(), "snapshot() returned null"));
                }
                onWorker(0, () -> {
                    String first = digestNextPin();
                    onWorker(timing.electionNanos(), () -> finish(first, index, members));
                });
            });
        }

        private void finish(String first, long index, List<Long> members) {
            boolean commandsFollowed = commands.lastIndex() > index;
            boolean pinned = !commandsFollowed || digestNextPin().equals(first);
            unpin();
            String unpinned = "it wrote two different snapshots of index " + index
                    + ", so its state is not pinned, or writeTo depends on more than the state";
            progress = pinned
                    ? new DigestReply(DigestReply.Stage.DONE, first, index, members, commandsFollowed)
                    : new DigestReply(DigestReply.Stage.FAILED, unpinned, 0, List.of(), true);
        }

        private String digestNextPin() {
            return DigestStream.digest(pins.remove(), this::isCancelled);
        }

        private void onWorker(long delayNanos, Runnable step) {
            worker.schedule(
                    () -> {
                        if (isCancelled()) {
                            unpin();
                            return;
                        }
                        writing.lock();
                        try {
                            guarded("writing", step);
                        } finally {
                            writing.unlock();
                        }
                    },
                    delayNanos);
        }

        private void guarded(String action, Runnable step) {
            try {
                ApplicationCode.run(Runnable::run, step);
            } catch (ApplicationCode.FailedException e) {
                unpin();
                if (!isCancelled()) {
                    e.log(action + " a snapshot for a verification failed");
                    String hint =
                            e.thrown() instanceof ConcurrentModificationException ? ", so its state is not pinned" : "";
                    progress = DigestReply.failed(action + " its snapshot threw " + e.getMessage() + hint);
                }
            }
        }

        void unpin() {
            for (StateMachine.PinnedState pin = pins.poll(); pin != null; pin = pins.poll()) {
                try {
                    ApplicationCode.run(StateMachine.PinnedState::close, pin);
                } catch (ApplicationCode.FailedException e) {
                    e.log("closing a pinned state failed");
                }
            }
        }
    }
}
