package dev.coracle.scenarios;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.coracle.Codec;
import dev.coracle.Raft;
import dev.coracle.effects.Once;
import dev.coracle.testkit.SimulatedCluster;
import dev.coracle.testkit.SimulatedHosts;
import dev.coracle.testkit.TestkitAccess;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("slow")
class WrongClockTest {
    private static final long YEAR = Duration.ofDays(365).toMillis();
    private static final Once KEY = Once.key("k");

    private final SimulatedCluster<String, Long> cluster =
            new SimulatedCluster<>(1, Reminders::new, Codec.utf8(), Codec.int64(), builder -> builder);
    private final SimulationEnvironment processes =
            TestkitAccess.internals(cluster).processes();
    private long firstMillis;
    private int leader;
    private int second;
    private int third;

    @AfterEach
    void close() {
        cluster.close();
    }

    private void start() {
        IntStream.range(0, 3).forEach(host -> cluster.addHost());
        IntStream.range(0, 3).forEach(host -> cluster.startFirst(host, 3));
        until(() -> cluster.leader() >= 0 && IntStream.range(0, 3).allMatch(host -> cluster.member(host) != null));
        firstMillis = await(cluster.member(0).propose("timer a", KEY));
        cluster.run(Duration.ofMillis(300));
        leader = cluster.leader();
        second = (leader + 1) % 3;
        third = (leader + 2) % 3;
    }

    private void until(BooleanSupplier condition) {
        Reminders.until(processes, condition);
    }

    private <T> T await(CompletableFuture<T> call) {
        return Reminders.await(processes, call);
    }

    private void assertOutvoted(int host) {
        assertThat(cluster.leader()).isEqualTo(host);
        Raft<String, Long, ?> member = cluster.member(host);
        var burst =
                Stream.generate(() -> member.proposeWithIndex("now")).limit(10).toList();
        var repeated = member.propose("timer a", KEY);
        var fresh = member.propose("now", Once.key("fresh"));
        assertThat(burst.stream().map(call -> await(call).index())).isSorted();
        assertThat(burst).allSatisfy(call -> assertThat(call.join().result()).isCloseTo(firstMillis, within(60_000L)));
        assertThat(await(repeated)).isEqualTo(firstMillis);

        until(() -> cluster.leader() >= 0 && cluster.leader() != host);
        int elections = cluster.elections();
        cluster.run(Duration.ofSeconds(2));
        assertThat(cluster.elections()).isEqualTo(elections);
        assertThat(await(member.propose("now", Once.key("fresh")))).isEqualTo(await(fresh));
        assertThat(member.effectsStatus().timers()).isOne();
    }

    @ParameterizedTest
    @CsvSource({"1,false", "-1,false", "1,true", "-1,true"})
    void aLeaderWhoseClockJumpsUsesTheOthersTimeAndHandsOver(int years, boolean oneIsDown) {
        start();
        if (oneIsDown) {
            cluster.kill(third);
        }
        processes.host(leader).setCalendar(years * YEAR);
        assertOutvoted(leader);
    }

    @ParameterizedTest
    @CsvSource({"1,false", "-1,false", "1,true", "-1,true"})
    void aLeaderThatStartsWithAWrongClockUsesTheOthersTimeAndHandsOver(int years, boolean oneIsDown) {
        start();
        cluster.kill(second);
        if (oneIsDown) {
            cluster.kill(leader);
        }
        processes.host(second).setCalendar(years * YEAR);
        cluster.startFirst(second, 3);
        until(() -> cluster.member(second) != null && cluster.leader() >= 0);
        var unused =
                cluster.member(second).transferLeadership(cluster.member(second).id());
        until(() -> cluster.leader() == second);
        assertOutvoted(second);
    }

    @Test
    void theMemberWithTheMedianClockBecomesLeader() {
        start();
        processes.host(leader).setCalendar(YEAR);
        processes.host(second).setCalendar(-YEAR);
        assertOutvoted(leader);
        assertThat(cluster.leader()).isEqualTo(third);
    }

    @Test
    void theLeaderStaysIfOnlyTwoClocksRemainAndTheyDisagree() {
        start();
        cluster.kill(third);
        processes.host(leader).setCalendar(YEAR);
        processes.host(second).setCalendar(-YEAR);
        assertThat(await(cluster.member(leader).propose("now"))).isGreaterThan(firstMillis + YEAR);
        cluster.run(Duration.ofSeconds(2));
        assertThat(cluster.leader()).isEqualTo(leader);
    }

    @Test
    void aChangeOfAllClocksTakesEffectImmediately() {
        start();
        IntStream.range(0, 3).forEach(host -> processes.host(host).setCalendar(YEAR));
        assertThat(await(cluster.member(leader).propose("timer b", KEY))).isGreaterThan(firstMillis + YEAR);
        until(() -> cluster.member(leader).effectsStatus().timers() == 1);
        assertThat(cluster.leader()).isEqualTo(leader);
    }

    @Test
    void anIdleHostWithAWrongClockWarnsAndLeadsNoGroupUntilItIsCorrected() {
        try (SimulatedHosts hosts =
                new SimulatedHosts(1, 3, builder -> {}).shards("s", Reminders.TYPE, 3, Codec.utf8(), Codec.int64())) {
            SimulationEnvironment world = TestkitAccess.processes(hosts);
            BooleanSupplier leads = () -> IntStream.range(0, 3).anyMatch(shard -> hosts.leader("s/" + shard) == 2);
            IntStream.range(0, 3).forEach(hosts::start);
            hosts.run(Duration.ofSeconds(2));
            assertThat(leads.getAsBoolean()).isTrue();

            world.host(2).setCalendar(YEAR);
            Reminders.until(world, () -> !leads.getAsBoolean());
            hosts.kill(2);
            hosts.start(2);
            assertThat(hosts.runUntil(leads, Duration.ofSeconds(3))).isFalse();
            assertThat(hosts.host(2).status().groups())
                    .allSatisfy(group ->
                            assertThat(group.warnings()).anyMatch(text -> text.contains("s ahead of the majority's")));

            world.host(2).setCalendar(0);
            Reminders.until(world, leads);
            hosts.run(Duration.ofSeconds(1));
            assertThat(hosts.host(2).status().groups())
                    .allSatisfy(group -> assertThat(group.warnings()).isEmpty());
        }
    }

    @Test
    void aGroupWithOneVoterTakesTheTimeOfTheHostsAndServesWithoutThem() {
        var type = Reminders.TYPE.replicas(1);
        try (SimulatedHosts hosts =
                new SimulatedHosts(1, 3, builder -> {}).group("g", type, Codec.utf8(), Codec.int64())) {
            IntStream.range(0, 3).forEach(hosts::start);
            hosts.run(Duration.ofSeconds(2));
            int only = hosts.leader("g");
            var client = hosts.host(only).client("g", type);
            long before = client.propose("timer a").join();

            TestkitAccess.processes(hosts).host(only).setCalendar(YEAR);
            assertThat(client.propose("now").join()).isLessThan(before + 60_000);

            hosts.kill((only + 1) % 3);
            hosts.kill((only + 2) % 3);
            TestkitAccess.processes(hosts).host(only).setCalendar(0);
            assertThat(client.propose("now").join()).isLessThan(before + 60_000);
        }
    }
}
