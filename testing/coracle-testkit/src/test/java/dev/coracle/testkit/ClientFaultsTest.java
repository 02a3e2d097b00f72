package dev.coracle.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.ClientSession;
import dev.coracle.ClusterClient;
import dev.coracle.Codec;
import dev.coracle.Member;
import dev.coracle.RaftClient;
import dev.coracle.StateMachine;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.Network;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.transport.tcp.CallException;
import dev.coracle.transport.tcp.TlsCredentials;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests clients, snapshots and backups while members are frozen, cut off or slow. All times are simulated. */
@Tag("slow")
class ClientFaultsTest {
    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final Duration LONG = Duration.ofSeconds(60);

    /** A state machine that keeps the last command. */
    private static final class Register implements StateMachine<String, String> {
        private String value = "";

        @Override
        public String apply(String command) {
            value = command;
            return value;
        }

        @Override
        public PinnedState snapshot() {
            byte[] pinned = value.getBytes(StandardCharsets.UTF_8);
            return out -> out.write(pinned);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            value = new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private SimulatedCluster<String, String> cluster;
    private int leader;
    private int follower;

    @BeforeEach
    void start() {
        cluster = new SimulatedCluster<>(
                1, Register::new, Codec.utf8(), Codec.utf8(), builder -> builder.requestTimeout(Duration.ofSeconds(5)));
        for (int host = 0; host < 3; host++) {
            cluster.addHost();
        }
        for (int host = 0; host < 3; host++) {
            cluster.startFirst(host, 3);
        }
        cluster.run(SECOND);
        leader = cluster.leader();
        follower = (leader + 1) % 3;
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private World clientWorld() {
        return cluster.internals()
                .processes()
                .host(cluster.addHost())
                .boot(
                        cluster.internals().processes().network(),
                        turned -> {},
                        done -> assertThat(cluster.runUntil(done, LONG)).isTrue())
                .world();
    }

    private List<String> addressesFrom(int host) {
        return List.of(cluster.address(host), cluster.address((host + 1) % 3), cluster.address((host + 2) % 3));
    }

    private RaftClient<String, String> client(int firstHost) {
        return FrameworkAccess.get()
                .open(
                        RaftClient.builder(Codec.utf8(), Codec.utf8()).addresses(addressesFrom(firstHost)),
                        clientWorld());
    }

    private ClusterClient operator(int firstHost) {
        return FrameworkAccess.get().open(ClusterClient.builder().addresses(addressesFrom(firstHost)), clientWorld());
    }

    private Member member(int host) {
        return Member.voter(host + 1, cluster.address(host));
    }

    private void assertSucceedsSoon(CompletableFuture<?> request) {
        cluster.runUntilDone(request, SECOND);
        assertThat(request).isCompleted();
    }

    @Test
    void aFrozenFirstAddressDelaysNobodyForLong() throws IOException {
        cluster.pause(follower, LONG);
        assertSucceedsSoon(client(follower).propose("one"));
        assertSucceedsSoon(operator(follower).members());
        Duration before = cluster.time();
        operator(follower).backup(new ByteArrayOutputStream());
        // Recording its time waits for the frozen member for an election timeout.
        assertThat(cluster.time().minus(before)).isLessThan(SECOND.plusNanos(SimulationTimeouts.ELECTION_NANOS));

        int joiner = cluster.addHost();
        cluster.startJoining(joiner, List.of(follower, leader));
        assertThat(cluster.runUntil(() -> cluster.member(leader).members().size() == 4, SECOND))
                .isTrue();
    }

    @Test
    void aClientLeavesALeaderThatIsCutOff() {
        RaftClient<String, String> client = client(leader);
        client.propose("one").join();
        cluster.cut(follower, leader);
        cluster.cut((leader + 2) % 3, leader);
        cluster.runUntil(() -> !cluster.member(leader).isLeader(), LONG);
        assertSucceedsSoon(client.propose("two"));
    }

    @Test
    void busyAndIdleClientsLeaveAFrozenLeader() {
        ClientSession<String, String> session = client(leader).openSession().join();
        RaftClient<String, String> idle = client(leader);
        idle.propose("one").join();
        cluster.pause(leader, LONG);
        assertSucceedsSoon(session.propose("two"));
        cluster.run(SECOND);
        assertSucceedsSoon(idle.propose("three"));
    }

    /** A caller that, like the real transport, refuses a call while too many calls are open. */
    private record LimitedCaller(Caller caller, Semaphore places) implements Caller, World.Networks {
        @Override
        public CompletableFuture<byte[]> call(String address, int kind, byte[] request, Duration timeout) {
            if (!places.tryAcquire()) {
                return CompletableFuture.failedFuture(
                        new CallException(CallException.Kind.OVERLOADED, false, "too many open calls"));
            }
            return caller.call(address, kind, request, timeout).whenComplete((answer, trouble) -> places.release());
        }

        @Override
        public Caller caller(TlsCredentials credentials) {
            return this;
        }

        @Override
        public Network bind(World.Binding binding) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void close() {
            caller.close();
        }
    }

    @Test
    void aClientWithoutRoomForPingsLeavesAFrozenLeader() {
        int places = 8;
        World world = clientWorld();
        LimitedCaller limited = new LimitedCaller(world.networks().caller(null), new Semaphore(places));
        RaftClient<String, String> client = FrameworkAccess.get()
                .open(
                        RaftClient.builder(Codec.utf8(), Codec.utf8()).addresses(addressesFrom(leader)),
                        new World(world.clock(), world.disk(), world.random(), world.threads(), limited));
        client.propose("one").join();
        cluster.pause(leader, LONG);
        List<CompletableFuture<String>> repeated = Stream.generate(() -> client.propose("two", SECOND.multipliedBy(2))
                        .exceptionallyCompose(timedOut -> client.propose("two")))
                .limit(places)
                .toList();
        cluster.run(SECOND.multipliedBy(4));
        assertThat(repeated).anySatisfy(request -> assertThat(request).isCompleted());
    }

    @Test
    void aFollowerRelaysToALeaderThatTheClientCannotReach() {
        RaftClient<String, String> client = client(leader);
        cluster.cut(cluster.hosts() - 1, leader);
        assertThat(client.propose("one").join()).isEqualTo("one");
        assertSucceedsSoon(client.propose("two"));
    }

    @Test
    void askingAnUnreachableLeaderForItsAttributesDelaysNoRelayedCommand() {
        RaftClient<String, String> client = client(leader);
        cluster.cut(cluster.hosts() - 1, leader);
        client.propose("one").join();

        var attributes = client.leaderAttributes();
        while (!attributes.isDone()) {
            cluster.run(Duration.ofMillis(100));
            assertSucceedsSoon(client.propose("two"));
        }

        assertThatThrownBy(attributes::join).hasMessageContaining("must reach directly");
        cluster.mend();
        assertThat(client.leaderAttributes().join()).isEmpty();
    }

    @Test
    void aSlowRequestIsNotRepeatedWhileItsMemberAnswers() {
        ClientSession<String, String> session = client(leader).openSession().join();
        long before = cluster.member(leader).status().lastIndex();
        for (int host : List.of(follower, (leader + 2) % 3)) {
            cluster.internals().processes().host(host).hangDisk(3 * SECOND.toNanos());
        }
        session.propose("one").join();
        assertThat(cluster.member(leader).status().lastIndex()).isEqualTo(before + 1);
    }

    @ParameterizedTest
    @CsvSource({"true,true", "true,false", "false,true", "false,false"})
    void snapshotsAndBackupsDoNotSettleForASnapshotInProgress(boolean atLeader, boolean remote) throws Exception {
        int host = atLeader ? leader : follower;
        ClusterClient operator = operator(host);
        cluster.member(leader).propose("earlier").join();
        cluster.internals().processes().host(host).setSlowSnapshots(SECOND.toNanos());
        // The delay applies once the idle snapshot thread has woken up.
        cluster.run(Duration.ofMillis(150));
        CompletableFuture<Long> earlier = cluster.member(host).snapshot();
        cluster.run(Duration.ofMillis(20));
        long index =
                cluster.member(leader).proposeWithIndex("acknowledged").join().index();
        assertThat(earlier).isNotDone();

        CompletableFuture<Long> snapshot =
                remote ? operator.snapshot(member(host)) : cluster.member(host).snapshot();
        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        if (remote) {
            operator.backup(backup);
        } else {
            cluster.member(host).backup(backup);
        }
        assertThat(backup.toString(StandardCharsets.ISO_8859_1)).contains("acknowledged");
        assertThat(snapshot.join()).isGreaterThanOrEqualTo(index);
    }

    @Test
    void aLaggingFollowerCatchesUpBeforeItsSnapshot() {
        cluster.cut(leader, follower);
        long index = cluster.member(leader).proposeWithIndex("one").join().index();
        cluster.after(Duration.ofMillis(50), cluster::mend);
        assertThat(cluster.member(follower).snapshot().join()).isGreaterThanOrEqualTo(index);
    }

    @Test
    void aMemberWithoutALeaderStillTakesASnapshot() {
        long index = cluster.member(leader).proposeWithIndex("one").join().index();
        cluster.crash(follower);
        cluster.crash((leader + 2) % 3);
        assertThat(cluster.member(leader).snapshot().join()).isGreaterThanOrEqualTo(index);
    }

    @Test
    void aBackupComesFromAnotherMemberWhenADiskHangs() throws IOException {
        cluster.member(leader).propose("acknowledged").join();
        cluster.run(SECOND);
        cluster.internals().processes().host(follower).hangDisk(10 * LONG.toNanos());
        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        operator(follower).backup(backup);
        assertThat(backup.toString(StandardCharsets.ISO_8859_1)).contains("acknowledged");
    }

    @Test
    void anOperatorsRequestsEndAtAFrozenMemberAndAtClose() {
        ClusterClient operator = operator(leader);
        operator.transferLeadership(leader + 1).join();
        cluster.pause(follower, LONG);
        CompletableFuture<Long> snapshot = operator.snapshot(member(follower));
        cluster.runUntilDone(snapshot, Duration.ofSeconds(12));
        assertThat(snapshot).isCompletedExceptionally();

        cluster.pause(leader, LONG);
        List<CompletableFuture<?>> open =
                List.of(operator.members(), operator.status(), operator.snapshot(member(leader)), operator.remove(9));
        cluster.run(SimulatedCluster.TICK);
        operator.close();
        cluster.run(SimulatedCluster.TICK);
        assertThat(open).allMatch(CompletableFuture::isCompletedExceptionally);
    }
}
