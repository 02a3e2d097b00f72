package dev.coracle.testkit.internal.cluster;

import dev.coracle.store.Store;
import dev.coracle.testkit.internal.check.CallTracker;
import dev.coracle.testkit.internal.store.UserProcess;
import dev.coracle.testkit.internal.world.SimProcess;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** A simulated process that has opened a store. It either runs a member itself or is a remote client of the members. */
public final class StoreProcess implements UserProcess {
    private final SimProcess process;
    private final Store store;
    private final CallTracker calls;
    private boolean answered;
    private boolean closed;

    StoreProcess(SimProcess process, Store store, CallTracker calls) {
        this.process = process;
        this.store = store;
        this.calls = calls;
    }

    public SimProcess process() {
        return process;
    }

    /**
     * Tells whether the cluster has answered this process. The first answer tells a client its cluster's id, and from
     * then on it refuses other clusters.
     */
    boolean wasAnswered() {
        return answered;
    }

    void close() {
        closed = true;
        store.close();
    }

    @Override
    public boolean isClosed() {
        return closed || store.member().map(member -> member.stopped().isDone()).orElse(false);
    }

    @Override
    public void onAnswer() {
        answered = true;
    }

    @Override
    public Store store() {
        return store;
    }

    @Override
    public boolean hasEnded() {
        return process.hasEnded();
    }

    @Override
    public void start(Runnable code) {
        process.start(code);
    }

    @Override
    public void after(Duration delay, Runnable action) {
        process.after(delay.toNanos(), action);
    }

    @Override
    public void await(CompletableFuture<?> future) throws InterruptedException {
        process.world().threads().await(future);
    }

    @Override
    public void note(String call) {
        calls.note(call);
    }

    @Override
    public void expectEnd(String call, Duration limit, CompletableFuture<?> outcome) {
        // CallTracker allows for a clock that is 10% slow. A store client's clock may be slower still, so add another
        // 10% to the time limit.
        calls.watch(process, call, Duration.ofNanos(limit.toNanos() / 10 * 11), outcome);
    }

    @Override
    public String toString() {
        return process.host().address();
    }
}
