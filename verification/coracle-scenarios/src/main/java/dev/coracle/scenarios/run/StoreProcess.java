package dev.coracle.scenarios.run;

import dev.coracle.scenarios.store.SimulatedClientProcess;
import dev.coracle.store.Store;
import dev.coracle.testkit.internal.check.CallDeadlineChecker;
import dev.coracle.testkit.internal.world.SimProcess;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * A simulated process that has opened a store. The process either runs a cluster member itself, or uses the store as a
 * remote client.
 */
public final class StoreProcess implements SimulatedClientProcess {
    private final SimProcess process;
    private final Store store;
    private final CallDeadlineChecker calls;
    private boolean answered;
    private boolean closed;

    StoreProcess(SimProcess process, Store store, CallDeadlineChecker calls) {
        this.process = process;
        this.store = store;
        this.calls = calls;
    }

    public SimProcess process() {
        return process;
    }

    /**
     * Tells whether this process has ever received an answer from the cluster. A client learns the cluster's id from
     * the first answer, and from then on refuses to talk to any other cluster.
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
        // The call measures its timeout on this process's clock, which may run slow. CallDeadlineChecker allows for a
        // clock
        // that is 10% slow, but a store client's clock may be even slower. So allow another 10%.
        calls.watch(process, call, Duration.ofNanos(limit.toNanos() / 10 * 11), outcome);
    }

    @Override
    public String toString() {
        return process.host().address();
    }
}
