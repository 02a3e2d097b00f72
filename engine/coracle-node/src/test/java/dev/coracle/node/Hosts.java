package dev.coracle.node;

import dev.coracle.node.storage.MemoryLogStore;
import dev.coracle.node.storage.MemorySnapshotStore;
import dev.coracle.raft.ConfChangeCodec;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Message;
import dev.coracle.raft.SnapshotMetadata;
import java.io.InputStream;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Three hosts with a node of each group, on one thread and in simulated time. A worker runs only when it was woken or
 * has rested as long as it asked to, so a lost wake-up shows.
 */
final class Hosts {
    static final long TICK_NANOS = 100_000_000;
    static final long SECOND_NANOS = 10 * TICK_NANOS;
    static final int LARGEST_BYTES = 64 << 10;
    static final int HEAP_BYTES = 256 * LARGEST_BYTES;

    /** Never used, since no configuration changes. */
    private static final ConfChangeCodec CODEC = (ConfChangeCodec) Proxy.newProxyInstance(
            Hosts.class.getClassLoader(), new Class<?>[] {ConfChangeCodec.class}, (proxy, method, arguments) -> {
                throw new UnsupportedOperationException(method.getName());
            });

    final List<SharedLimits> limits = new ArrayList<>();

    /** The hosts that neither send nor receive. */
    final Set<Long> cutOff = new HashSet<>();

    /** The workers that get no turns. */
    Predicate<Worker> hangs = worker -> false;

    /** The groups whose state machines block inside {@code apply}, each on a thread of its own, until {@link #unblock}. */
    IntPredicate blocks = group -> false;

    long nowNanos;
    long turns;

    private final CompletableFuture<Void> unblocked = new CompletableFuture<>();
    private final Semaphore blockedOrDone = new Semaphore(0);
    private final Map<Worker, CompletableFuture<Integer>> blocked = new HashMap<>();

    private final int groups;
    private final Map<Integer, RaftNode> nodes = new HashMap<>();
    private final Map<Integer, LogStore> logs = new HashMap<>();
    private final List<Worker> workers = new ArrayList<>();

    static final class Worker {
        final int host;
        final int group;
        final Agent agent;
        private boolean woken = true;
        private long dueNanos;

        Worker(int host, int group, Agent agent) {
            this.host = host;
            this.group = group;
            this.agent = agent;
            agent.onWork(() -> woken = true);
        }
    }

    /** Starts the groups, and lets host 1 lead them all. */
    Hosts(int groups) {
        this.groups = groups;
        for (int host = 1; host <= 3; host++) {
            limits.add(new SharedLimits(HEAP_BYTES, HEAP_BYTES / 16));
            for (int group = 0; group < groups; group++) {
                start(host, group);
            }
        }
        for (int group = 0; group < groups; group++) {
            node(1, group).campaign(SECOND_NANOS, new Outcome<>());
        }
        run(3 * TICK_NANOS);
    }

    private void start(int host, int group) {
        NodeConfig config = NodeConfig.builder()
                .id(host)
                .initialConfiguration(ConfState.ofVoters(1L, 2L, 3L))
                .maxProposalBytes(LARGEST_BYTES)
                .maxSizePerMessage(LARGEST_BYTES)
                .sharedLimits(limits.get(host - 1))
                .fastFailover(true)
                .failoverRotation(group)
                .tickPhase(host / 4.0)
                .build();
        MemorySnapshotStore snapshots = new MemorySnapshotStore();
        RaftNode node = new RaftNode(
                config,
                logs.computeIfAbsent(slot(host, group), slot -> new MemoryLogStore(snapshots, 1L << 30)),
                snapshots,
                new Link(group),
                new Machine(group),
                new Random(1_000L * host + group)::nextInt,
                CODEC);
        nodes.put(slot(host, group), node);
        node.agents().forEach(agent -> workers.add(new Worker(host, group, agent)));
    }

    RaftNode node(int host, int group) {
        return nodes.get(slot(host, group));
    }

    private int slot(int host, int group) {
        return (host - 1) * groups + group;
    }

    /** Replaces a host's process, and keeps its logs. */
    void restart(int host) {
        workers.removeIf(worker -> worker.host == host);
        limits.set(host - 1, new SharedLimits(HEAP_BYTES, HEAP_BYTES / 16));
        for (int group = 0; group < groups; group++) {
            start(host, group);
        }
    }

    Outcome<@Nullable Object> propose(int group, byte[] command) {
        Outcome<@Nullable Object> outcome = new Outcome<>();
        node(1, group).propose(command, nowNanos + SECOND_NANOS / 2, outcome);
        return outcome;
    }

    private boolean isStuck(Worker worker) {
        return hangs.test(worker) || blocked.containsKey(worker);
    }

    private int turn(Worker worker) {
        if (!blocks.test(worker.group) || !worker.agent.name().equals("apply")) {
            return worker.agent.doWork(nowNanos);
        }
        CompletableFuture<Integer> work = new CompletableFuture<>();
        new Thread(() -> {
                    work.complete(worker.agent.doWork(nowNanos));
                    blockedOrDone.release();
                })
                .start();
        blockedOrDone.acquireUninterruptibly();
        if (!work.isDone()) {
            blocked.put(worker, work);
        }
        return work.getNow(1);
    }

    void unblock() {
        blocks = group -> false;
        unblocked.complete(null);
        blocked.values().forEach(CompletableFuture::join);
        blocked.clear();
    }

    void run(long nanos) {
        long endNanos = nowNanos + nanos;
        long lastTurn = turns + 1_000_000;
        while (nowNanos < endNanos) {
            long nextNanos = endNanos;
            for (Worker worker : workers) {
                if (!isStuck(worker) && (worker.woken || worker.dueNanos <= nowNanos)) {
                    turns++;
                    worker.woken = false;
                    boolean worked = turn(worker) > 0;
                    worker.woken |= worked;
                    worker.dueNanos = nowNanos + Math.min(worker.agent.restNanos(nowNanos), 1_000 * SECOND_NANOS);
                }
            }
            for (Worker worker : workers) {
                nextNanos =
                        isStuck(worker) ? nextNanos : Math.min(nextNanos, worker.woken ? nowNanos : worker.dueNanos);
            }
            if (turns > lastTurn) {
                throw new AssertionError("a worker spins");
            }
            nowNanos = nextNanos;
        }
        for (RaftNode node : nodes.values()) {
            if (node.failure() != null) {
                throw new AssertionError(node.failure());
            }
        }
    }

    static final class Outcome<T extends @Nullable Object> implements Reply<T> {
        boolean done;

        @Nullable
        Failure failure;

        @Override
        public void done(T result) {
            done = true;
        }

        @Override
        public void failed(Failure cause) {
            failure = cause;
        }
    }

    private final class Link implements Transport {
        private final int group;

        Link(int group) {
            this.group = group;
        }

        @Override
        public void send(long ignored, Message message) {
            if (!cutOff.contains(message.from()) && !cutOff.contains(message.to())) {
                node((int) message.to(), group).inbound().offer(0, message);
            }
        }

        @Override
        public void start(Inbound inbound) {}

        @Override
        public void flush() {}

        @Override
        public void setPeer(long id, String address) {}

        @Override
        public void removePeer(long id) {}

        @Override
        public void close() {}
    }

    private final class Machine implements StateMachine {
        private final int group;

        Machine(int group) {
            this.group = group;
        }

        @Override
        public @Nullable Object apply(long index, long term, byte[] data) {
            if (blocks.test(group)) {
                blockedOrDone.release();
                unblocked.join();
            }
            return null;
        }

        @Override
        public PinnedSnapshot snapshot() {
            throw new UnsupportedOperationException("the logs stay too short for snapshots");
        }

        @Override
        public void restore(SnapshotMetadata metadata, InputStream data) {
            throw new UnsupportedOperationException("the logs stay too short for snapshots");
        }
    }
}
