package dev.coracle.internal.foundation.world;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.codec.EtcdConfChangeCodec;
import dev.coracle.node.Failure;
import dev.coracle.node.FileDisk;
import dev.coracle.node.LogStore;
import dev.coracle.node.NodeConfig;
import dev.coracle.node.RaftNode;
import dev.coracle.node.Reply;
import dev.coracle.node.StateMachine;
import dev.coracle.node.StorageException;
import dev.coracle.node.Transport;
import dev.coracle.node.transport.FlushBatcher;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Message;
import dev.coracle.raft.SnapshotMetadata;
import dev.coracle.wal.WalOptions;
import dev.coracle.wal.shared.HostStorage;
import dev.coracle.wal.shared.SharedLogOptions;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/** Three hosts with real nodes, pools and shared logs. Messages pass in memory, in one frame for each flush. */
final class PooledHosts implements AutoCloseable {
    final List<Host> hosts = new ArrayList<>();
    final List<Throwable> errors = new CopyOnWriteArrayList<>();
    private final ExecutorService network = Executors.newSingleThreadExecutor();

    PooledHosts(Path directory, int groups) throws StorageException {
        for (int id = 1; id <= 3; id++) {
            hosts.add(new Host(id, directory.resolve("host-" + id), groups));
        }
        hosts.forEach(Host::start);
    }

    /** Returns the replica that believes to lead a group, or else the first. */
    Replica leader(int group) {
        for (Host host : hosts) {
            if (host.replicas.get(group).node.view().leader() == host.id) {
                return host.replicas.get(group);
            }
        }
        return hosts.get(0).replicas.get(group);
    }

    /** Proposes a command, again if it reached a follower. */
    CompletableFuture<Object> propose(int group) {
        CompletableFuture<Object> result = new CompletableFuture<>();
        leader(group).node.propose(new byte[128], System.nanoTime() + TimeUnit.SECONDS.toNanos(60), new Reply<>() {
            @Override
            public void done(Object count) {
                result.complete(count);
            }

            @Override
            public void failed(Failure failure) {
                if (failure.kind() == Failure.Kind.STOPPED) {
                    result.completeExceptionally(new IllegalStateException(failure.text()));
                } else {
                    CompletableFuture.delayedExecutor(10, TimeUnit.MILLISECONDS)
                            .execute(() -> propose(group).thenAccept(result::complete));
                }
            }
        });
        return result;
    }

    @Override
    public void close() throws StorageException {
        List<CompletableFuture<?>> stops = new ArrayList<>();
        hosts.forEach(host -> host.replicas.forEach(replica -> stops.add(replica.stop())));
        stops.forEach(CompletableFuture::join);
        for (Host host : hosts) {
            host.pools.close();
            host.files.close();
        }
        network.shutdown();
        assertThat(errors).isEmpty();
    }

    final class Host {
        final int id;
        final World.Pools pools;
        final HostStorage files;
        final List<Replica> replicas = new ArrayList<>();
        private List<Runnable> frame = new ArrayList<>();

        Host(int id, Path directory, int groups) throws StorageException {
            this.id = id;
            pools = new PlatformThreadWorkerFactory().share("pooled" + id, System::nanoTime, errors::add);
            files = new HostStorage(
                    new FileDisk(),
                    directory,
                    SharedLogOptions.of(WalOptions.DEFAULTS.withSegmentBytes(1 << 20), Long.MAX_VALUE));
            for (int group = 0; group < groups; group++) {
                replicas.add(new Replica(this, group));
            }
        }

        void start() {
            pools.start(replicas.get(0).log, this::flush);
            replicas.forEach(
                    each -> each.agents = each.threads.run(each.node, each.config, System::nanoTime, errors::add));
        }

        private void flush() {
            if (!frame.isEmpty()) {
                List<Runnable> sent = frame;
                frame = new ArrayList<>();
                network.execute(() -> FlushBatcher.run(sent.size(), () -> sent.forEach(Runnable::run)));
            }
        }
    }

    /** A node whose state machine counts its commands. */
    final class Replica implements StateMachine, Transport {
        final World.Threads threads;
        final LogStore log;
        final RaftNode node;
        volatile Runnable inApply = () -> {};
        volatile Runnable inSnapshot = () -> {};
        volatile long count;
        volatile boolean ended;

        private final Host host;
        private final int group;
        private final NodeConfig config;
        private AutoCloseable agents;

        Replica(Host host, int group) throws StorageException {
            this.host = host;
            this.group = group;
            threads = host.pools.forGroup("group-" + group, group == 0);
            log = host.files.openLog(group);
            config = NodeConfig.builder()
                    .id(host.id)
                    .initialConfiguration(ConfState.ofVoters(1L, 2L, 3L))
                    .clock(System::nanoTime)
                    .tickPhase(host.id / 10.0 + group % 2 / 2.0)
                    .requestCapacity(2048)
                    .build();
            node = new RaftNode(
                    config,
                    log,
                    host.files.snapshots(group),
                    this,
                    this,
                    new SplittableRandom(1000L * host.id + group)::nextInt,
                    EtcdConfChangeCodec.INSTANCE);
        }

        /** Stops the node as a member does. */
        CompletableFuture<?> stop() {
            CompletableFuture<?> stopped = new CompletableFuture<>();
            threads.runToEnd("stop", () -> {
                try {
                    agents.close();
                    stopped.complete(null);
                } catch (Exception e) {
                    stopped.completeExceptionally(e);
                }
            });
            return stopped;
        }

        @Override
        public Object apply(long index, long term, byte[] data) {
            inApply.run();
            long next = count + 1;
            count = next;
            return next;
        }

        @Override
        public PinnedSnapshot snapshot() {
            long pinned = count;
            return new PinnedSnapshot() {
                @Override
                public void writeTo(OutputStream out) throws IOException {
                    inSnapshot.run();
                    new DataOutputStream(out).writeLong(pinned);
                }

                @Override
                public void close() {}
            };
        }

        @Override
        public void restore(SnapshotMetadata metadata, InputStream data) throws IOException {
            count = new DataInputStream(data).readLong();
        }

        @Override
        public void end() {
            ended = true;
        }

        @Override
        public void send(long zero, Message message) {
            RaftNode to = hosts.get((int) message.to() - 1).replicas.get(group).node;
            if (!(message instanceof Message.InstallSnapshot)) {
                host.frame.add(() -> to.inbound().offer(0, message));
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
}
