package dev.coracle.internal.assembly.process;

import dev.coracle.Member;
import dev.coracle.codec.Dialect;
import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.management.backup.LastBackupTracker;
import dev.coracle.internal.requests.retry.RetryAndDeadlineScheduler;
import dev.coracle.internal.requests.rpc.RpcResponder;
import dev.coracle.internal.state.directory.DataDirectory;
import dev.coracle.node.StorageException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the time of the cluster's last backup. Each process stores the time in its data directory rather than in the
 * Raft log, so recording it needs neither a quorum nor a new log format. The processes send each other the time after a
 * backup, and also periodically as long as callers keep querying it. Thread-safe.
 */
final class LastBackupTimeRecorder implements LastBackupTracker {

    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);
    private static final long EXCHANGE_NANOS = TimeUnit.SECONDS.toNanos(30);

    /**
     * The maximum amount by which a reported backup time may lie in the future. Later times are ignored, because a time
     * from one wrong clock could otherwise hide for a long period that backups have stopped.
     */
    private static final long MAX_AHEAD_MILLIS = TimeUnit.HOURS.toMillis(1);

    private final DataDirectory directory;
    private final Supplier<List<Member>> members;
    private final Caller caller;
    private final World.Worker worker;
    private final RetryAndDeadlineScheduler timer;
    private final MemberTiming timing;

    // The following fields are guarded by this object's lock.
    private long knownMillis;
    private long nextExchangeNanos;

    /**
     * Creates a recorder that starts with the time stored in the data directory.
     *
     * @param worker a worker thread that may block on disk I/O
     */
    LastBackupTimeRecorder(
            DataDirectory directory,
            Supplier<List<Member>> members,
            Caller caller,
            World.Worker worker,
            RetryAndDeadlineScheduler timer,
            MemberTiming timing) {
        this.directory = directory;
        this.members = members;
        this.caller = caller;
        this.worker = worker;
        this.timer = timer;
        this.timing = timing;
        knownMillis = directory.lastBackupMillis();
        nextExchangeNanos = timing.nanoTime();
    }

    @Override
    public Optional<Instant> time() {
        if (maybeBeginExchange()) {
            timer.schedule(
                    () -> {
                        var unused = exchange();
                    },
                    0);
        }
        long millis = known();
        return millis == 0 ? Optional.empty() : Optional.of(Instant.ofEpochMilli(millis));
    }

    private synchronized boolean maybeBeginExchange() {
        if (timing.nanoTime() - nextExchangeNanos < 0) {
            return false;
        }
        nextExchangeNanos = timing.nanoTime() + EXCHANGE_NANOS;
        return true;
    }

    @Override
    public void completed(Runnable next) {
        soon(CompletableFuture.allOf(learn(timing.clock().timeMillis()), exchange()), next);
    }

    @Override
    public void completedAt(Instant time) {
        var unused = CompletableFuture.allOf(learn(time.toEpochMilli()), exchange());
    }

    void handle(long millis, RpcResponder<Long> responder) {
        Runnable reply = () -> responder.answer(known());
        if (millis == NOW) {
            completed(reply);
        } else {
            soon(learn(millis), reply);
        }
    }

    private void soon(CompletableFuture<?> work, Runnable next) {
        if (!work.isDone()) {
            timer.schedule(() -> work.cancel(false), timing.electionNanos());
        }
        var unused = work.whenComplete((done, failure) -> next.run());
    }

    /**
     * Sends the time of the last backup to all other members, and learns the times that they know. The future fails if
     * a member is down or runs an older version.
     */
    private CompletableFuture<?> exchange() {
        if (timer.isClosed() || directory.member().dialect() != Dialect.NATIVE) {
            return CompletableFuture.completedFuture(VoidResult.DONE);
        }
        Duration timeout = Duration.ofNanos(timing.requestNanos());
        return CompletableFuture.allOf(members.get().stream()
                .filter(member -> member.id() != directory.member().id())
                .map(member ->
                        RPC.call(caller, 0, member.address(), known(), timeout).thenCompose(this::learn))
                .toArray(CompletableFuture<?>[]::new));
    }

    private CompletableFuture<VoidResult> learn(long millis) {
        synchronized (this) {
            if (millis <= known() || isAhead(millis)) {
                return CompletableFuture.completedFuture(VoidResult.DONE);
            }
            knownMillis = millis;
        }
        return CompletableFuture.completedFuture(VoidResult.DONE).thenApplyAsync(begun -> store(), worker::execute);
    }

    private VoidResult store() {
        try {
            directory.setLastBackupMillis(known());
        } catch (StorageException e) {
            LOG.warn("the time of the last backup cannot be recorded: {}", e.getMessage());
        }
        return VoidResult.DONE;
    }

    private synchronized long known() {
        return isAhead(knownMillis) ? 0 : knownMillis;
    }

    private boolean isAhead(long millis) {
        return millis > timing.clock().timeMillis() + MAX_AHEAD_MILLIS;
    }
}
