package dev.coracle.internal.requests.route;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.Consistency;
import dev.coracle.codec.EtcdConfChangeCodec;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.records.ClientSchema;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.catalogue.ImmutableGroupProperties;
import dev.coracle.internal.hosts.catalogue.ReplicaMetadata;
import dev.coracle.internal.hosts.client.GroupLeaderHostLocator;
import dev.coracle.internal.requests.command.ProposeTask;
import dev.coracle.internal.requests.command.QueryTask;
import dev.coracle.internal.requests.retry.LeaderRequestRouter;
import dev.coracle.internal.requests.retry.LeaderTask;
import dev.coracle.internal.requests.retry.LeaderTaskCodec;
import dev.coracle.internal.requests.retry.RequestRetryQueue;
import dev.coracle.internal.requests.retry.ResultDecoder;
import dev.coracle.internal.requests.retry.RetryingRequest;
import dev.coracle.internal.requests.rpc.ClusterIdentity;
import dev.coracle.internal.requests.rpc.MemberAttributes;
import dev.coracle.internal.requests.rpc.MemberList;
import dev.coracle.internal.requests.rpc.MemberRpcs;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.node.Clock;
import dev.coracle.node.Failure;
import dev.coracle.node.NodeConfig;
import dev.coracle.node.RaftNode;
import dev.coracle.node.StateMachine;
import dev.coracle.node.Transport;
import dev.coracle.node.storage.MemoryLogStore;
import dev.coracle.node.storage.MemorySnapshotStore;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.Message;
import dev.coracle.transport.tcp.CallException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A route to three scripted hosts, on a clock that the test moves. Host 1 leads at first. */
class RemoteRequestRouterTest {
    private static final long GROUP = 77;
    private static final byte[] QUESTION = {1};

    private record Due(long nanos, long number, Runnable task) {}

    private record Sent(String address, int kind, byte[] request, boolean relayed, CompletableFuture<byte[]> reply) {}

    private final PriorityQueue<Due> timer =
            new PriorityQueue<>(Comparator.comparingLong(Due::nanos).thenComparingLong(Due::number));
    private final List<Sent> sent = new ArrayList<>();
    private final List<Failure> failures = new ArrayList<>();
    private final Set<String> silent = new HashSet<>();
    private final Set<String> sendingBytes = new HashSet<>();
    private final Hosts hosts = new Hosts(newPeers());
    private final LeaderRequestRouter route = new RemoteRequestRouter(
            hosts.peers.sender,
            hosts,
            hosts.retries(),
            ResultDecoder.AT_ONCE,
            RemoteRequestRouter.Limit.NONE,
            ClientSchema.NONE);

    private long nowNanos;
    private long tasks;
    private long leader = 1;
    private long slowQuery;
    private RaftNode local;
    private long localCluster = GROUP;

    private final class Hosts extends GroupLeaderHostLocator {
        final MonitoredPeerRegistry peers;

        Hosts(MonitoredPeerRegistry peers) {
            super("group", peers.sender, new RequestRetryQueue());
            this.peers = peers;
            onLeader(1);
        }

        RequestRetryQueue retries() {
            return parked;
        }

        @Override
        public RequestDestination locate(RetryingRequest<?> attempt, long now) {
            List<ReplicaMetadata> replicas = LongStream.of(1, 2, 3)
                    .mapToObj(host -> new ReplicaMetadata(host, host, false))
                    .toList();
            ImmutableGroupProperties traits = new ImmutableGroupProperties("type", "", false);
            return choose(attempt, now, new GroupMetadata(1, "group", traits, GROUP, List.of(1L, 2L, 3L), 0, replicas));
        }

        @Override
        public RaftNode localNode(long clusterId) {
            return clusterId == localCluster ? local : null;
        }

        @Override
        protected MonitoredPeer peer(long host) {
            return host == 0 ? null : peers.of(host, 0, "host" + host);
        }

        @Override
        protected void lookUp() {
            onLeader(leader);
        }

        @Override
        protected String explain(Throwable error, MonitoredPeer peer) {
            return RpcClientUtils.text(error);
        }
    }

    private MonitoredPeerRegistry newPeers() {
        Clock clock = new Clock() {
            @Override
            public long nanoTime() {
                return nowNanos;
            }

            @Override
            public long timeMillis() {
                return 0;
            }
        };
        RequestClockAndTimeouts.Timer later =
                (task, delayNanos) -> timer.add(new Due(nowNanos + delayNanos, tasks++, task));
        RequestClockAndTimeouts sender = new RequestClockAndTimeouts(
                clock, 10 * MonitoredPeer.TICK_NANOS, later, () -> false, () -> null, true, Runnable::run);
        return new MonitoredPeerRegistry(sender, new Caller() {
            @Override
            public CompletableFuture<byte[]> call(String address, int kind, byte[] request, Duration timeout) {
                CompletableFuture<byte[]> reply = new CompletableFuture<>();
                if (kind != MemberRpcs.MEMBERS.number()) {
                    sent.add(new Sent(address, kind, request, request[0] != 0, reply));
                } else if (!silent.contains(address)) {
                    reply.complete(MemberRpcs.MEMBERS
                            .response()
                            .encode(new MemberAttributes(
                                    new MemberList(
                                            leader,
                                            List.of(),
                                            new ClusterIdentity(GROUP, ""),
                                            false,
                                            "kind",
                                            1,
                                            slowQuery,
                                            false),
                                    0,
                                    Map.of())));
                }
                return reply;
            }

            @Override
            public boolean isReceiving(String address, Duration within) {
                return sendingBytes.contains(address);
            }

            @Override
            public void close() {}
        });
    }

    private void run(int ticks) {
        long endNanos = nowNanos + ticks * MonitoredPeer.TICK_NANOS;
        while (!timer.isEmpty() && timer.peek().nanos <= endNanos) {
            Due next = timer.remove();
            nowNanos = next.nanos;
            next.task.run();
        }
        nowNanos = endNanos;
    }

    private void send(LeaderTask<Long> task) {
        new RetryingRequest<>(
                        route,
                        task,
                        nowNanos + TimeUnit.MINUTES.toNanos(1),
                        ReplyCallbackFactory.of(result -> {}, failures::add))
                .begin();
    }

    private void query() {
        send(new QueryTask<>(QUESTION, Codec.int64(), null, false));
    }

    /** Makes the local replica, which is member 3, follow a leader in a term. */
    private void follow(long member, long term) {
        if (local == null) {
            local = new RaftNode(
                    NodeConfig.builder().id(3).build(),
                    new MemoryLogStore(new MemorySnapshotStore(), 1 << 30),
                    new MemorySnapshotStore(),
                    idle(Transport.class),
                    idle(StateMachine.class),
                    bound -> 0,
                    EtcdConfChangeCodec.INSTANCE);
        }
        local.inbound().offer(0, new Message.Heartbeat(member, 3, term, 0, Bytes.EMPTY));
        local.agents().get(0).doWork(nowNanos);
        assertThat(local.view().term()).isEqualTo(term);
    }

    /** Returns an implementation whose abstract methods do nothing. */
    private static <T> T idle(Class<T> type) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (proxy, method, arguments) ->
                        method.isDefault() ? InvocationHandler.invokeDefault(proxy, method, arguments) : null));
    }

    private void refuseLastCall(String text) {
        sent.get(sent.size() - 1)
                .reply
                .completeExceptionally(new CallException(CallException.Kind.REFUSED, false, text));
    }

    private List<Integer> kinds() {
        return sent.stream().map(Sent::kind).toList();
    }

    @Test
    void aFollowersQueryCarriesItsIdAndTerm() {
        follow(1, 7);
        query();

        assertThat(kinds()).containsExactly(26);
        assertThat(sent.get(0).request).asHexString().endsWith("0000000000000003" + "0000000000000007" + "01");
    }

    @Test
    void theTermOfAReplacedGroupIsNotSentToItsSuccessor() {
        follow(1, 7);
        localCluster = GROUP + 1;
        query();

        assertThat(kinds()).containsExactly(20);
    }

    @Test
    void aRefusalFailsOnlyItsQuery() {
        follow(1, 7);
        query();
        refuseLastCall("the response is too large");
        query();

        assertThat(kinds()).containsExactly(26, 26);
        assertThat(failures).hasSize(1);
    }

    @Test
    void noTermGoesWithALeaseQueryToAnotherMemberOrFromAStoppedNode() {
        follow(1, 7);
        send(new QueryTask<>(QUESTION, Codec.int64(), null, false, Consistency.LEASE));
        follow(2, 8);
        query();
        follow(1, 9);
        local.close();
        query();

        assertThat(kinds()).containsExactly(25, 20, 20);
    }

    private void breakLastCall() {
        sent.get(sent.size() - 1)
                .reply
                .completeExceptionally(new CallException(CallException.Kind.UNREACHABLE, true, "it broke"));
    }

    private List<String> addresses() {
        return sent.stream().map(Sent::address).toList();
    }

    @ParameterizedTest(name = "its connection breaks: {0}")
    @ValueSource(booleans = {true, false})
    void aQueryThatItsHostHasNamedAsSlowEndsWithThatHost(boolean breaks) {
        query();
        slowQuery = MemberList.fingerprint(QUESTION);
        run(3);

        silent.add("host1");
        leader = 2;
        if (breaks) {
            breakLastCall();
        }
        run(20);

        assertThat(addresses()).containsExactly("host1");
        assertThat(failures)
                .singleElement()
                .extracting(Failure::text)
                .asString()
                .contains("it is not repeated");
    }

    @Test
    void aQueryWaitsForASlowLeaderAndFollowsANewOne() {
        query();
        run(50);
        assertThat(addresses()).containsExactly("host1");

        leader = 2;
        run(3);

        assertThat(addresses()).containsExactly("host1", "host2");
        assertThat(failures).isEmpty();
    }

    @Test
    void aQueryWaitsOnlyWhileBytesArriveFromItsOwnHost() {
        silent.add("host1");
        sendingBytes.addAll(List.of("host1", "host2"));
        query();
        run(50);
        assertThat(addresses()).containsExactly("host1");
        assertThat(hosts.peer(1).isDown()).isFalse();
        assertThat(hosts.peer(1).isStalled()).isTrue();

        sendingBytes.remove("host1");
        leader = 2;
        run(20);

        assertThat(addresses()).containsExactly("host1", "host2");
        assertThat(failures).isEmpty();
    }

    @Test
    void arrivingBytesDoNotHideAGroupsNewLeader() {
        silent.add("host1");
        sendingBytes.add("host1");
        query();
        run(10);

        leader = 2;
        run(10);
        query();

        assertThat(addresses()).endsWith("host2");
    }

    @Test
    void aQueryEndsWithTheSecondLeaderThatFails() {
        query();
        leader = 2;
        hosts.lookUp();
        breakLastCall();
        run(1);
        breakLastCall();
        run(20);

        assertThat(addresses()).containsExactly("host1", "host2");
        assertThat(failures)
                .singleElement()
                .extracting(Failure::text)
                .asString()
                .startsWith("two leaders have failed");
    }

    @Test
    void aSlowQueryWhoseTimeRunsOutAtItsHostIsNotSentAgain() {
        query();
        slowQuery = MemberList.fingerprint(QUESTION);
        run(3);
        leader = 2;

        sent.get(0)
                .reply
                .complete(LeaderTaskCodec.failure(ReplyCallbackFactory.failure(Failure.Kind.TIMED_OUT, "late")));
        run(20);

        assertThat(addresses()).containsExactly("host1");
        assertThat(failures).hasSize(1);
    }

    @Test
    void aQueryIsRelayedOnlyAfterAReplicaHasNamedTheLeaderThatIsOutOfReach() {
        silent.add("host1");
        query();
        sent.get(0).reply.complete(LeaderTaskCodec.failure(ReplyCallbackFactory.refused("no")));
        run(20);

        query();
        sent.get(1)
                .reply
                .complete(LeaderTaskCodec.failure(new Failure(Failure.Kind.NOT_LEADER, 1, "it does not lead")));
        run(1);

        assertThat(sent).extracting(Sent::relayed).containsExactly(false, false, true);
    }

    /** Loses a query with host 1, which host 2 then still names as the leader. */
    private void relayLostQuery() {
        query();
        silent.add("host1");
        run(30);
        sent.get(1)
                .reply
                .complete(LeaderTaskCodec.failure(new Failure(Failure.Kind.NOT_LEADER, 1, "it does not lead")));
        run(1);
        assertThat(sent).extracting(Sent::relayed).containsExactly(false, false, true);
    }

    @ParameterizedTest(name = "the relay itself was elected: {0}")
    @ValueSource(booleans = {true, false})
    void aLeaderThatWasElectedWhileAQueryWentToARelayCountsAsTheSecond(boolean itself) {
        relayLostQuery();

        if (itself) {
            breakLastCall();
        } else {
            sent.get(2).reply.complete(LeaderTaskCodec.failure(new Failure(Failure.Kind.UNKNOWN, 2, "it broke")));
        }
        run(20);

        assertThat(sent).hasSize(3);
        assertThat(failures)
                .singleElement()
                .extracting(Failure::text)
                .asString()
                .startsWith("two leaders have failed");
    }

    @Test
    void aLeaderThatARelayHasLostTooCountsOnce() {
        relayLostQuery();

        sent.get(2).reply.complete(LeaderTaskCodec.failure(new Failure(Failure.Kind.UNKNOWN, 1, "it broke")));
        run(1);

        assertThat(sent).hasSize(4);
        assertThat(failures).isEmpty();
    }

    @Test
    void aCommandIsNotSentToAHostThatHasNeverAnswered() {
        silent.add("host1");
        send(new ProposeTask<>(QUESTION, Codec.int64()));
        run(2);
        leader = 2;
        run(4);

        assertThat(addresses()).containsExactly("host2");
    }

    @Test
    void onlyACallThatFindsNoConnectionMarksItsHostAsDown() {
        query();
        breakLastCall();
        assertThat(hosts.peers.down()).isEmpty();

        run(1);
        sent.get(1).reply.completeExceptionally(new CallException(CallException.Kind.UNREACHABLE, false, "refused"));

        assertThat(hosts.peers.down()).containsExactly("host1");
    }

    @Test
    void aHostThatIsNoLongerUsedIsNoLongerPinged() {
        query();
        sent.get(0).reply.complete(LeaderTaskCodec.failure(ReplyCallbackFactory.refused("no")));

        run(200);

        assertThat(timer).isEmpty();
    }
}
