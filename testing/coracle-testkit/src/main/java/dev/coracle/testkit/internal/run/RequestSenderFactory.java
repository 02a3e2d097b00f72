package dev.coracle.testkit.internal.run;

import dev.coracle.GroupType;
import dev.coracle.HostClient;
import dev.coracle.Raft;
import dev.coracle.RaftClient;
import dev.coracle.RaftHost;
import dev.coracle.Shards;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.testkit.internal.base.RequestIdEnvelope;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.cluster.ClientRequestSender;
import dev.coracle.testkit.internal.cluster.HostedGroupTracker;
import dev.coracle.testkit.internal.cluster.MultiGroupCluster;
import dev.coracle.testkit.internal.cluster.RaftHostProcess;
import dev.coracle.testkit.internal.cluster.RemoteClient;
import dev.coracle.testkit.internal.world.SimProcess;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Creates request senders that reach a hosted group through a client rather than through one of its replicas. A shard
 * is addressed by one of its keys.
 */
public final class RequestSenderFactory {
    /**
     * The number of shards and the group type with which clients address a group or shard set. {@code shards} is 0 for
     * a single group.
     */
    private record Declared(int shards, GroupType<?, ?, ?> type) {}

    private final MultiGroupCluster cluster;
    private final RemoteClient<HostClient> remote;
    private final Map<String, Declared> declared = new HashMap<>();

    /**
     * A cache of the results of {@code HostClient.shards}, by name. It is valid only for the client in {@link #setsOf}.
     */
    private final Map<String, Shards<?, ?>> sets = new HashMap<>();

    private @Nullable HostClient setsOf;

    public RequestSenderFactory(MultiGroupCluster cluster) {
        SimulationEnvironment processes = cluster.processes();
        this.cluster = cluster;
        this.remote = new RemoteClient<>(
                processes.bootClient(),
                world -> FrameworkAccess.get().open(builder(), world),
                (process, client) -> cluster.calls().run(process, "HostClient.close/0", client::close));
    }

    private HostClient.Builder builder() {
        return HostClient.builder()
                .addresses(cluster.processes().addresses())
                .requestTimeout(SimulationTimeouts.REQUEST_TIMEOUT);
    }

    /**
     * Returns the clients with which a {@code PoisonRequestScenario} test sends its requests to a group. Requests to
     * compare the replicas' states bypass the clients, and go through a replica.
     */
    <C, R extends @Nullable Object> PoisonRequestScenario.Senders<C, R> harmfulSenders(
            HostedGroupTracker<?, ?> group, SplittableRandom random) {
        SimulationEnvironment processes = cluster.processes();
        return new PoisonRequestScenario.Senders<>() {
            @Override
            // The cast is safe, because the group's type has the command type C and the result type R.
            @SuppressWarnings("unchecked")
            public RaftClient<RequestIdEnvelope<C>, RequestIdEnvelope<R>> openClient(boolean repeatLostQueries) {
                HostClient client = FrameworkAccess.get()
                        .open(
                                builder().repeatLostQueries(repeatLostQueries),
                                processes.bootClient().world());
                // Schedule the closing of the HostClient. The caller closes only the returned per-group client, and the
                // HostClient would then keep calling the hosts forever.
                processes.after(PoisonRequestScenario.TIMEOUT.multipliedBy(4), client::close);
                return client.client(
                        group.name(), (GroupType<RequestIdEnvelope<C>, RequestIdEnvelope<R>, ?>) type(group.name()));
            }

            @Override
            // The cast is safe, because the group's type has the command type C and the result type R.
            @SuppressWarnings("unchecked")
            public RaftClient<RequestIdEnvelope<C>, RequestIdEnvelope<R>> anyClient() {
                int host = random.nextInt(processes.hosts());
                if (group.member(host) == null || random.nextBoolean()) {
                    return openClient(true);
                }
                RaftHostProcess process = Objects.requireNonNull(cluster.process(host));
                return Objects.requireNonNull(process.host())
                        .client(group.name(), (GroupType<RequestIdEnvelope<C>, RequestIdEnvelope<R>, ?>)
                                process.type(group.name()));
            }

            @Override
            public void pin(boolean backup) {
                int leader = group.leader();
                Raft<?, ?, ?> replica = leader < 0 ? null : group.member(leader);
                if (!backup && replica != null) {
                    processes.runUntilDone(
                            replica.verify(PoisonRequestScenario.TIMEOUT), PoisonRequestScenario.TIMEOUT);
                    return;
                }
                SimProcess process = processes.bootClient();
                try (HostClient client = FrameworkAccess.get().open(builder(), process.world())) {
                    processes.runUntilDone(
                            cluster.calls()
                                    .block(
                                            process,
                                            "HostClient.backupGroup/2",
                                            InspectionApiChecker.SAVE_TIMEOUT,
                                            () -> {
                                                client.backupGroup(group.name(), OutputStream.nullOutputStream());
                                                return true;
                                            }),
                            PoisonRequestScenario.TIMEOUT);
                }
            }
        };
    }

    /** Returns the group type that client processes use for a group or shard. */
    GroupType<?, ?, ?> type(String group) {
        return Objects.requireNonNull(declared.get(declarationOf(group))).type;
    }

    /** Returns the remote client, which runs in its own process. */
    public RemoteClient<HostClient> remote() {
        return remote;
    }

    /** Records that a group or shard set was declared, and the group type that {@link #remote} uses for it. */
    void onDeclared(String name, int shards, GroupType<?, ?, ?> type) {
        declared.put(name, new Declared(shards, type));
    }

    <C, R extends @Nullable Object> ClientRequestSender.Factory<C, R> of(String group) {
        return (host, timeout, random) -> random.nextInt(3) == 0
                ? throughHost(group, anyHostFor(group, host, random), timeout, random)
                : throughClient(group, timeout, random);
    }

    // The cast is safe, because the group's type has the command type C and the result type R.
    @SuppressWarnings("unchecked")
    private <C, R extends @Nullable Object> ClientRequestSender<C, R> throughClient(
            String group, Duration timeout, SplittableRandom random) {
        HostClient client = remote.get();
        if (!client.equals(setsOf)) {
            setsOf = client;
            sets.clear();
        }
        String name = declarationOf(group);
        GroupType<C, R, ?> type = (GroupType<C, R, ?>) type(group);
        Shards<C, R> shards = (Shards<C, R>) sets.get(name);
        if (shards == null && !name.equals(group)) {
            // HostClient.shards() blocks until a host responds, so call it on a separate thread. Until its result is
            // available, the code below addresses shards by name instead of by key.
            var unused = cluster.calls()
                    .block(
                            remote.process(),
                            "HostClient.shards/2",
                            SimulationTimeouts.REQUEST_TIMEOUT,
                            () -> client.shards(name, type))
                    .thenAccept(found -> {
                        if (client.equals(setsOf)) {
                            sets.put(name, found);
                        }
                    });
        }
        cluster.calls().note("HostClient.client/2");
        RaftClient<C, R> chosen =
                shards == null || random.nextInt(4) == 0 ? client.client(group, type) : byKey(group, shards, random);
        return new ClientRequestSender.Remote<>(cluster.calls(), remote, chosen, timeout, random);
    }

    /**
     * Picks a host from which to send a request to the group. The host need not have a replica of the group;
     * {@code withReplica} is the fallback.
     */
    private int anyHostFor(String group, int withReplica, SplittableRandom random) {
        int other = cluster.group(group).isAssigned()
                ? random.nextInt(cluster.processes().hosts())
                : withReplica;
        RaftHostProcess process = cluster.process(other);
        return process != null && process.host() != null && process.declares(group) ? other : withReplica;
    }

    private static String declarationOf(String group) {
        int slash = group.indexOf('/');
        return slash < 0 ? group : group.substring(0, slash);
    }

    // The cast is safe, because the group's type has the command type C and the result type R.
    @SuppressWarnings("unchecked")
    private <C, R extends @Nullable Object> ClientRequestSender<C, R> throughHost(
            String group, int host, Duration timeout, SplittableRandom random) {
        RaftHostProcess process = Objects.requireNonNull(cluster.process(host));
        RaftHost started = Objects.requireNonNull(process.host());
        GroupType<C, R, ?> type = (GroupType<C, R, ?>) process.type(group);
        String name = declarationOf(group);
        boolean byName = name.equals(group) || random.nextInt(4) == 0;
        cluster.calls().note(byName ? "RaftHost.client/2" : "RaftHost.shards/2");
        RaftClient<C, R> client =
                byName ? started.client(group, type) : byKey(group, started.shards(name, type), random);
        return new ClientRequestSender.Remote<>(cluster.calls(), process.process(), client, timeout, random);
    }

    /**
     * Returns the client for the shard named {@code group}, obtained from {@code shards} by key. The key is found by
     * trying random keys until the documented CRC32C hash maps one to that shard.
     */
    private <C, R extends @Nullable Object> RaftClient<C, R> byKey(
            String group, Shards<C, R> shards, SplittableRandom random) {
        int count = Objects.requireNonNull(declared.get(declarationOf(group))).shards;
        int index = Integer.parseInt(group.substring(group.indexOf('/') + 1));
        while (true) {
            long number = random.nextLong();
            String text = "clé " + number;
            int form = random.nextInt(3);
            byte[] bytes = form == 0
                    ? text.getBytes(StandardCharsets.UTF_8)
                    : ByteBuffer.allocate(Long.BYTES).putLong(number).array();
            CRC32C checksum = new CRC32C();
            checksum.update(bytes);
            if (checksum.getValue() % count == index) {
                return form == 0 ? shards.of(text) : form == 1 ? shards.of(number) : shards.of(bytes);
            }
        }
    }
}
