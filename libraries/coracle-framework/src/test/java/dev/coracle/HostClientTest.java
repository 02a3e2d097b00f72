package dev.coracle;

import static dev.coracle.Hosts.PATIENCE;
import static dev.coracle.Hosts.SUM;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.ValueStateMachine.Next;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.Network;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.hosts.client.GroupLocations;
import dev.coracle.internal.hosts.client.HostRpcs;
import dev.coracle.internal.management.membership.AnnounceAddressTask;
import dev.coracle.internal.management.membership.JoinTask;
import dev.coracle.internal.management.membership.TransferLeadershipTask;
import dev.coracle.internal.management.status.MemberStatusRpc;
import dev.coracle.internal.requests.command.ProposeTask;
import dev.coracle.internal.requests.command.QueryTask;
import dev.coracle.internal.requests.retry.LeaderTaskCodec;
import dev.coracle.internal.requests.retry.LeaderTaskSender;
import dev.coracle.internal.requests.rpc.MemberRpcs;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.state.machine.EntryEnvelope;
import dev.coracle.transport.tcp.CallException;
import dev.coracle.transport.tcp.TlsCredentials;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class HostClientTest {
    private final List<AutoCloseable> opened = new ArrayList<>();
    private Hosts hosts;

    @BeforeEach
    void create(@TempDir Path directory) {
        hosts = new Hosts(directory);
        opened.add(hosts);
    }

    @AfterEach
    void close() throws Exception {
        Collections.reverse(opened);
        for (AutoCloseable resource : opened) {
            resource.close();
        }
    }

    private <T extends AutoCloseable> T open(T resource) {
        opened.add(resource);
        return resource;
    }

    private HostClient.Builder builder() {
        return HostClient.builder().addresses(hosts.address(1)).requestTimeout(PATIENCE);
    }

    private static RaftException failure(CompletableFuture<?> request) {
        return (RaftException) request.handle((result, error) -> error).join();
    }

    private static void assertRefused(CompletableFuture<?> request, String... reason) {
        assertThat(failure(request)).hasMessageContainingAll(reason);
        assertThat(failure(request).kind()).isEqualTo(RaftException.Kind.REFUSED);
        assertThat(failure(request).certainty()).isEqualTo(RaftException.Certainty.NOT_DONE);
    }

    @Test
    @Tag("long")
    void aClientUsesEveryGroupWhileReplicasAndHostsStop() throws Exception {
        hosts.startThree(host -> host.group("orders", SUM).shards("carts", SUM, 6));
        HostClient client = open(builder().open());
        Shards<Long, Long> carts = client.shards("carts", SUM);
        List<ClientSession<Long, Long>> sessions =
                carts.all().stream().map(shard -> shard.openSession().join()).toList();
        assertThat(sessions).hasSize(6);
        for (int shard = 0; shard < 6; shard++) {
            assertThat(sessions.get(shard).propose((long) shard).join()).isEqualTo(shard);
            assertThat(hosts.get(2).client("carts/" + shard, SUM).query(0L).join())
                    .isEqualTo(shard);
        }

        RaftClient<Long, Long> orders = client.client("orders", SUM);
        assertThat(orders.query(0L).join()).isZero();
        assertThat(orders.members()).extracting(Member::id).containsExactly(1L, 2L, 3L);
        RaftHost leader = hosts.get((int) leaderOf(orders));
        leader.replica("orders", SUM).orElseThrow().close();
        assertThat(orders.propose(7L).join()).isEqualTo(7);
        assertThat(client.status(Member.voter(leader.id(), leader.raftAddress()))
                        .join()
                        .stopped())
                .isOne();
        leader.restart("orders").join();

        hosts.get(1).close();
        for (int shard = 0; shard < 6; shard++) {
            assertThat(sessions.get(shard).propose(10L).join()).isEqualTo(10 + shard);
        }
        assertThat(client.status().join().groups()).hasSize(7);
        client.remove(1).join();
        assertThat(client.client("carts/5", SUM).query(0L).join()).isEqualTo(15);
        assertThat(client.balanceLeaders().join()).isBetween(0, 7);

        client.close();
        assertThat(failure(orders.propose(1L)).kind()).isEqualTo(RaftException.Kind.STOPPED);
    }

    private static long leaderOf(RaftClient<?, ?> client) {
        return client.members().stream()
                .filter(member -> member.role() == Member.Role.LEADER)
                .findFirst()
                .orElseThrow()
                .id();
    }

    @Test
    @Tag("long")
    void aReplicaRelaysToALeaderThatOnlyTheClientCannotReach() throws Exception {
        hosts.startThree(host -> host.group("orders", SUM));
        Set<String> cut = ConcurrentHashMap.newKeySet();
        List<byte[]> queries = new CopyOnWriteArrayList<>();
        HostClient client = openWith((address, kind, request) -> {
            if (kind == QueryTask.QUERY.number()) {
                queries.add(request);
            }
            return cut.contains(address) ? new CallException(CallException.Kind.UNREACHABLE, false, "cut off") : null;
        });
        RaftClient<Long, Long> orders = client.client("orders", SUM);
        ClientSession<Long, Long> session = orders.openSession().join();
        assertThat(orders.query(0L).join()).isZero();
        assertThat(LeaderTaskCodec.Head.read(new ByteReader(queries.get(0))).relayed())
                .as("a query may be relayed although the leader is in reach, and could then wait behind one that hangs")
                .isFalse();

        cut.add(hosts.address((int) leaderOf(orders)));

        assertThat(session.propose(3L).join()).isEqualTo(3);
        assertThat(orders.query(0L).join()).isEqualTo(3);
        assertThat(leaderOf(orders))
                .isEqualTo(hosts.get(1).status("orders").orElseThrow().leader());
    }

    private interface CallFaults {
        /** Returns the failure of a call, or null to send it. */
        CallException failureOf(String address, int kind, byte[] request);
    }

    private HostClient openWith(CallFaults faults) {
        World real = World.real();
        World.Networks networks = new World.Networks() {
            @Override
            public Network bind(World.Binding binding) {
                throw new UnsupportedOperationException("a client has no port");
            }

            @Override
            public Caller caller(TlsCredentials credentials) {
                return faulty(real.networks().caller(credentials), faults);
            }
        };
        return open(builder().open(new World(real.clock(), real.disk(), real.random(), real.threads(), networks)));
    }

    private static Caller faulty(Caller network, CallFaults faults) {
        return new Caller() {
            @Override
            public CompletableFuture<byte[]> call(String address, int kind, byte[] request, Duration timeout) {
                return call(0, address, kind, request, timeout);
            }

            @Override
            public CompletableFuture<byte[]> call(
                    long clusterId, String address, int kind, byte[] request, Duration timeout) {
                CallException failure = faults.failureOf(address, kind, request);
                return failure != null
                        ? CompletableFuture.failedFuture(failure)
                        : network.call(clusterId, address, kind, request, timeout);
            }

            @Override
            public void close() {
                network.close();
            }
        };
    }

    @Test
    void aWrongNameTypeKindOrAddressIsRefusedWithTheReason() throws Exception {
        RaftHost host = hosts.start(1, hosts.alone(1).group("orders", SUM).shards("carts", SUM, 2));
        HostClient client = open(builder().open());
        GroupType<Long, Long, Hosts.Sum> other =
                GroupType.of("other", group -> new Hosts.Sum(), Codec.int64(), Codec.int64());

        assertRefused(client.client("order", SUM).propose(1L), "no group \"order\"");
        assertRefused(client.client("carts/2", SUM).query(1L), "no group \"carts/2\"");
        assertRefused(client.client("orders", other).propose(1L), "has the type \"sum\"", "\"other\"");
        assertRefused(client.client("orders", SUM.kind(ClusterKind.STORE)).propose(1L), "expects a store");
        assertThatThrownBy(() -> client.shards("orders", SUM))
                .isInstanceOf(RaftException.class)
                .hasMessageContaining("no shards \"orders\"");
        assertThatThrownBy(() -> client.shards("carts", other)).hasMessageContaining("has the type");
        assertThatThrownBy(() -> client.client("a b", SUM)).isInstanceOf(IllegalArgumentException.class);
        assertThat(client.client("orders", SUM).query(0L).join()).isZero();

        var single = open(RaftClient.builder(Codec.int64(), Codec.int64())
                .addresses(host.raftAddress())
                .requestTimeout(PATIENCE)
                .open());
        assertRefused(single.propose(1L), "runs a RaftHost");

        // A client of a release without kinds passes the check of the kind.
        Caller kindless = open(World.real().networks().caller(null));
        ProposeTask<Long> command = new ProposeTask<>(EntryEnvelope.wrap(new byte[] {1}), Codec.int64());
        assertThatThrownBy(
                        LeaderTaskSender.send(kindless, 0, host.raftAddress(), command, true, PATIENCE.toNanos())::join)
                .hasMessageContaining("Use a HostClient");
        QueryTask<Long> query = new QueryTask<>(new byte[] {1}, Codec.int64(), null, false).sentBy(2, 1);
        assertThatThrownBy(
                        LeaderTaskSender.send(kindless, 0, host.raftAddress(), query, false, PATIENCE.toNanos())::join)
                .hasMessageContaining("Use a HostClient");

        var member = open(Raft.builder(new Hosts.Sum(), Codec.int64(), Codec.int64())
                .raftAddress("127.0.0.1:0")
                .inMemory()
                .start());
        HostClient misled = open(HostClient.builder()
                .addresses(member.raftAddress())
                .requestTimeout(PATIENCE)
                .open());
        assertRefused(misled.client("orders", SUM).propose(1L), "runs an application", "expects a RaftHost");
    }

    @Test
    void floodedGroupsWhoseCodecBlocksLeaveRoomAndThreadsForTheOthers() throws Exception {
        hosts.start(1, hosts.alone(1).group("orders", SUM).shards("slow", SUM, 8));
        HostClient client = open(builder().maxPendingBytes(64 << 10).open());
        CompletableFuture<Long> gate = new CompletableFuture<>();
        opened.add(() -> gate.complete(0L));
        CountDownLatch blocked = new CountDownLatch(8);
        Codec<Long> blocking = Codec.of(Codec.int64()::encode, bytes -> {
            blocked.countDown();
            return gate.join() + Codec.int64().decode(bytes);
        });
        var slow = GroupType.of("sum", group -> new Hosts.Sum(), Codec.int64(), blocking)
                .maxEntryBytes(8);

        List<CompletableFuture<Long>> admitted = new ArrayList<>();
        for (RaftClient<Long, Long> shard : client.shards("slow", slow).all()) {
            CompletableFuture<Long> last = shard.propose(1L);
            for (; !last.isDone(); last = shard.propose(1L)) {
                admitted.add(last);
            }
            assertThat(failure(last).kind()).isEqualTo(RaftException.Kind.OVERLOADED);
        }
        blocked.await();

        assertThat(client.client("orders", SUM.maxEntryBytes(8)).propose(5L).join())
                .isEqualTo(5);
        client.close();
        assertThat(admitted)
                .allSatisfy(
                        command -> assertThat(failure(command).certainty()).isEqualTo(RaftException.Certainty.UNKNOWN));
    }

    @Test
    void aHostDoesNotDenyAGroupThatItHasDeclaredButThatIsNotRecordedYet() throws Exception {
        var other = GroupType.of("other", name -> new Hosts.Sum(), Codec.int64(), Codec.int64());
        hosts.start(1, hosts.alone(1).group("orders", SUM));
        RaftHost later = hosts.start(
                2, hosts.alone(2).join(hosts.address(1)).group("orders", SUM).group("new", other));
        Caller caller = open(World.real().networks().caller(null));
        byte[] request = HostRpcs.LOCATE.request().encode(List.of("new"));

        assertThat(HostRpcs.LOCATE
                        .response()
                        .decode(caller.call(later.raftAddress(), HostRpcs.LOCATE.number(), request, PATIENCE)
                                .join()))
                .isEqualTo(new GroupLocations(List.of(), false));
    }

    @Test
    void aQueryWhoseAnswerIsTooLargeRunsOnceAndIsRefused() throws Exception {
        AtomicInteger runs = new AtomicInteger();
        class Large extends ValueStateMachine<byte[], byte[], Long> implements QueryableStateMachine<byte[], byte[]> {
            Large() {
                super(0L, Codec.int64(), (state, command) -> new Next<>(state, command));
            }

            @Override
            public byte[] query(byte[] question) {
                runs.incrementAndGet();
                return new byte[17 << 20];
            }
        }
        var type = GroupType.of("large", name -> new Large(), Codec.bytes(), Codec.bytes());
        hosts.start(1, hosts.alone(1).group("large", type));

        assertRefused(open(builder().open()).client("large", type).query(new byte[0]), "more than the limit");
        assertThat(runs).hasValue(1);
    }

    @Test
    void aClientsCertificateAllowsOnlyAClientsCallsToEveryGroup(@TempDir Path files) throws Exception {
        Path authorities = TlsFixtures.write(files.resolve("ca"), "authority", "client", "administrator");
        RaftHost host = hosts.start(
                1,
                hosts.alone(1)
                        .group("orders", SUM)
                        .tls(TlsFixtures.tls("member", authorities))
                        .certificateRoles(true));
        TlsCredentials credentials = TlsFixtures.tls("client").channel();
        HostClient client = open(builder().tls(credentials).open());
        RaftClient<Long, Long> orders = client.client("orders", SUM);
        assertThat(orders.propose(2L).join()).isEqualTo(2);
        assertThat(client.members().join()).hasSize(1);

        assertRefused(orders.checkAdministrator(), "coracle:administrator");
        assertRefused(client.remove(1), "coracle:administrator");
        assertRefused(client.require(11, 0), "coracle:administrator");
        for (CompletableFuture<?> call : List.of(client.status(), client.balanceLeaders())) {
            assertThatThrownBy(call::join)
                    .hasCauseInstanceOf(IOException.class)
                    .hasMessageContaining("coracle:administrator");
        }
        Caller caller = open(World.real().networks().caller(credentials));
        long group = host.status("orders").orElseThrow().clusterId();
        for (Rpc<?, ?> kind : List.of(
                MemberStatusRpc.RPC,
                MemberRpcs.SNAPSHOT,
                TransferLeadershipTask.RPC,
                JoinTask.RPC,
                AnnounceAddressTask.RPC)) {
            assertThatThrownBy(caller.call(group, host.raftAddress(), kind.number(), new byte[0], PATIENCE)::join)
                    .hasMessageContaining("the certificate");
        }

        HostClient operator =
                open(builder().tls(TlsFixtures.tls("administrator").channel()).open());
        assertThat(operator.status().join().leading()).isOne();
        assertThat(operator.balanceLeaders().join()).isZero();
        operator.require(11, 0).join();
    }
}
