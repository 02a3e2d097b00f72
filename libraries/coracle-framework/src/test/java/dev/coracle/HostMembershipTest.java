package dev.coracle;

import static dev.coracle.Hosts.SUM;
import static dev.coracle.testsupport.Await.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Hosts join and leave with all their groups, over real files and the loopback. */
@Tag("slow")
class HostMembershipTest {
    private static final int SHARDS = 12;
    private static final List<String> GROUPS =
            IntStream.range(0, SHARDS).mapToObj(shard -> "sums/" + shard).toList();

    private final SortedMap<Long, RaftHost> running = new TreeMap<>();
    private Hosts hosts;
    private long total;

    @BeforeEach
    void found(@TempDir Path directory) throws Exception {
        hosts = new Hosts(directory).withShortElectionTimeout();
        for (int number = 1; number <= 3; number++) {
            start(number, hosts.first(number));
        }
        awaitVoters(1L, 2L, 3L);
        write();
    }

    @AfterEach
    void close() {
        hosts.close();
    }

    /** Returns the host's id. */
    private long start(int number, RaftHostBuilder builder) throws Exception {
        // An election that a busy machine causes would leave the leaders uneven.
        builder.tickInterval(Duration.ofMillis(50)).electionTicks(30);
        RaftHost host = hosts.start(number, builder.shards("sums", SUM, SHARDS));
        running.put(host.id(), host);
        return host.id();
    }

    private RaftHostBuilder joiner(int number) {
        return hosts.alone(number).join(hosts.address(1));
    }

    private void stop(long id) {
        running.remove(id).close();
    }

    private Raft<Long, Long, Hosts.Sum> replica(long host, String group) {
        until(
                group + " runs on " + host,
                () -> running.get(host).replica(group, SUM).isPresent());
        return running.get(host).replica(group, SUM).orElseThrow();
    }

    /** Adds 1 in every group, exactly once. */
    private void write() {
        total++;
        GROUPS.stream()
                .map(group -> replica(running.firstKey(), group).openSession().thenCompose(open -> open.propose(1L)))
                .toList()
                .forEach(result -> assertThat(result.join()).isEqualTo(total));
    }

    private void assertHasAllWrites(long host) {
        for (String group : GROUPS) {
            assertThat(replica(host, group).read(sum -> sum.total).join()).isEqualTo(total);
        }
    }

    private List<Long> voters(long host, String group) {
        return running.get(host).status(group).orElseThrow().voters();
    }

    private void awaitVoters(Long... ids) {
        GROUPS.forEach(group -> until(
                group + " has the voters " + List.of(ids),
                () -> voters(ids[0], group).equals(List.of(ids))));
    }

    private void awaitEvenLeaders() {
        until(
                "even leaders",
                () -> running.values().stream().allMatch(host -> host.status().leading() == SHARDS / running.size()));
    }

    @Test
    @Tag("long")
    void aHostJoinsTakesItsShareOfLeadersAndAnotherLeaves() throws Exception {
        awaitEvenLeaders();
        long fourth = start(4, joiner(4));
        awaitVoters(1L, 2L, 3L, fourth);
        assertHasAllWrites(fourth);
        awaitEvenLeaders();

        running.get(2L).leave().join();
        stop(2);
        stop(3);
        write();
        awaitVoters(1L, 3L, fourth);
    }

    @Test
    @Tag("long")
    void aDeadHostIsReplacedByIdOrAtItsAddress() throws Exception {
        stop(3);
        long fourth = start(4, joiner(4).replaces(3));
        awaitVoters(1L, 2L, fourth);
        write();

        stop(2);
        long fifth = start(5, joiner(5).raftAddress(hosts.address(2)));
        awaitVoters(1L, fourth, fifth);
        stop(1);
        write();
        assertHasAllWrites(fifth);
    }

    @Test
    @Tag("long")
    void aHostThatAGroupNeedsIsNotRemoved() throws Exception {
        replica(2, "sums/5").close();
        try (ClusterClient operator = ClusterClient.builder()
                .addresses(hosts.address(1))
                .requestTimeout(Duration.ofSeconds(3))
                .open()) {
            assertThatThrownBy(() -> operator.remove(3).join()).hasMessageContaining("sums/5");
        }
        write();
        assertThat(voters(1, "sums/5")).containsExactly(1L, 2L, 3L);

        running.get(2L).restart("sums/5").join();
        running.get(1L).remove(3).join();
        stop(3);
        awaitVoters(1L, 2L);
        write();
    }

    @Test
    void aDemotedHostMayStopAndReturnsAsANewMember() throws Exception {
        try (ClusterClient operator = ClusterClient.open(List.of(hosts.address(1)))) {
            operator.change(MemberChanges.none().demote(3)).join();
            operator.change(MemberChanges.none().demote(2)).join();
            stop(2);
            write();
            start(2, hosts.first(2));
            operator.change(MemberChanges.none().promote(2)).join();
        }
        awaitVoters(1L, 2L);
        assertHasAllWrites(2);
        assertThat(replica(2, "sums/0").id()).isEqualTo(1L << 32 | 2);
    }

    @Test
    @Tag("long")
    void groupsStartAndServeWithoutTheMajorityOfTheRootGroup() throws Exception {
        // Without the type, two further hosts vote only in the root group.
        for (int number = 4; number <= 5; number++) {
            hosts.start(number, joiner(number));
        }
        hosts.get(4).close();
        hosts.get(5).close();
        List.of(1L, 2L, 3L).forEach(this::stop);

        start(1, hosts.first(1));
        start(2, hosts.first(2));
        write();
        assertThat(running.get(1L).members()).hasSize(5).allMatch(host -> host.role() == Member.Role.VOTER);
    }

    @Test
    @Tag("long")
    void leadersSpreadAfterARestartAndOnRequest() throws Exception {
        awaitEvenLeaders();
        stop(3);
        write();
        running.get(1L).balanceLeaders().join();
        awaitEvenLeaders();

        start(3, hosts.first(3));
        awaitEvenLeaders();
        GROUPS.forEach(group -> replica(1, group).transferLeadership(1).join());
        assertThat(running.get(2L).balanceLeaders().join()).isPositive();
        awaitEvenLeaders();
    }
}
