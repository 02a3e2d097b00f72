package dev.coracle.entities;

import static dev.coracle.entities.Account.BOOKED;
import static dev.coracle.entities.Account.TYPE;
import static dev.coracle.entities.Account.outcome;
import static dev.coracle.entities.Account.rule;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.GroupType;
import dev.coracle.effects.Once;
import dev.coracle.effects.Publisher;
import dev.coracle.entities.Account.Book;
import dev.coracle.entities.Account.Bookings;
import dev.coracle.entities.Account.Open;
import dev.coracle.entities.Account.Pay;
import dev.coracle.entities.Account.Run;
import dev.coracle.entities.internal.format.Letter;
import dev.coracle.entities.internal.format.ShardRequest;
import dev.coracle.entities.internal.format.ShardResponse;
import dev.coracle.entities.internal.shard.InMemoryShard;
import dev.coracle.entities.internal.shard.ShardGroupTypeFactory;
import dev.coracle.entities.internal.shard.ShardStateMachine;
import dev.coracle.testkit.HostFaults;
import dev.coracle.testkit.SimulatedHosts;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class SimulatedEntitiesTest {
    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final String SHARD = "accounts/0";
    private static final EntityType<Account> NONE = EntityType.of("none", Account.class, Account.Op.class);
    private SimulatedHosts hosts;
    private GroupType<ShardRequest, ShardResponse, ShardStateMachine> type =
            ShardGroupTypeFactory.of(TYPE, group -> new InMemoryShard(TYPE, group));
    private final List<Integer> hung = new ArrayList<>();

    private void start(long seed, int shards) {
        System.out.println("SimulatedEntitiesTest: seed " + seed);
        hosts = new SimulatedHosts(
                        seed,
                        3,
                        builder -> builder.type(ShardGroupTypeFactory.of(NONE, group -> new InMemoryShard(NONE, group)))
                                .publisher(BOOKED, Publisher.blocking(events -> {})))
                .shards("accounts", type, shards, ShardRequest.CODEC, ShardResponse.CODEC);
        IntStream.range(0, 3).forEach(hosts::start);
        await(() -> IntStream.range(0, 3).allMatch(host -> hosts.host(host) != null));
        hosts.run(Duration.ofSeconds(1));
        on(0).of("ann").call(new Open(0), Once.key("open")).join();
    }

    @AfterEach
    void close() {
        hosts.close();
    }

    private void await(BooleanSupplier condition) {
        assertThat(hosts.runUntil(condition, LIMIT)).as("%s", hosts).isTrue();
    }

    private Entities<Account> on(int host) {
        return Entities.of(hosts.host(host), TYPE).withTimeout(LIMIT);
    }

    private void restart(int host) {
        hosts.crash(host);
        hosts.run(Duration.ofMillis(300));
        hosts.start(host);
        await(() -> hosts.host(host) != null);
        HostFaults.of(hosts).process(host).allowHarm(SHARD, () -> {});
    }

    private long total() {
        return on(0).list("", 100).join().values().stream()
                .mapToLong(Account::cents)
                .sum();
    }

    private List<ParkedWork> parked(int host) {
        return EntityAdmin.of(hosts.host(host), "accounts")
                .parked("", 10)
                .join()
                .values();
    }

    private Run hanging() {
        IntStream.range(0, 3).forEach(host -> HostFaults.of(hosts).process(host).allowHarm(SHARD, () -> {}));
        return rule(account -> {
            int leader = hosts.leader(SHARD);
            hung.add(leader);
            HostFaults.of(hosts).process(leader).hang();
        });
    }

    @Test
    void aFindTakesOneRoundTripOnEveryHostAndACommandOneMoreOnAFollower() {
        start(1, 1);
        Duration roundTrip = Duration.ofMillis(30);
        var world = HostFaults.of(hosts);
        world.network().conditions().minDelayNanos = roundTrip.toNanos() / 2;
        ToLongFunction<CompletableFuture<?>> halfTrips = request -> {
            Duration begin = world.time();
            request.join();
            return world.time().minus(begin).dividedBy(roundTrip.dividedBy(2));
        };

        for (int host = 0; host < 3; host++) {
            var ann = on(host).of("ann");
            ann.find().join();
            assertThat(halfTrips.applyAsLong(ann.find())).isEqualTo(2);
            assertThat(halfTrips.applyAsLong(ann.call(new Book(1)))).isEqualTo(hosts.leader(SHARD) == host ? 2 : 4);
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    void failoversLoseAndRepeatNothing(long seed) {
        type = type.snapshotEntries(100);
        start(seed, 2);
        Random random = new Random(seed);
        for (int i = 0; i < 6; i++) {
            on(0).of("a" + i).call(new Open(1000)).join();
        }
        for (int round = 0; round < 6; round++) {
            int victim = hosts.leader("accounts/" + round % 2);
            List<CompletableFuture<?>> calls = new ArrayList<>();
            for (int i = 0; i < 20; i++) {
                String id = round + "-" + i;
                Pay pay = new Pay("a" + random.nextInt(7), 3);
                calls.add(on((victim + 1) % 3)
                        .of("a" + i % 6)
                        .call(
                                rule(account -> {
                                    pay.run(account);
                                    new Book(1).run(account);
                                    account.schedule(id, account.now().plusMillis(5), new Book(1));
                                }),
                                Once.key(id)));
                hosts.run(Duration.ofNanos(random.nextInt(1_000_000)));
            }
            if (round % 3 == 0) {
                hosts.isolate(victim);
                hosts.run(Duration.ofMillis(500));
                hosts.mend();
            } else {
                restart(victim);
            }
            calls.forEach(CompletableFuture::join);
            hosts.run(Duration.ofMillis(500));
        }
        hosts.run(Duration.ofSeconds(9));
        assertThat(parked(0)).isEmpty();
        assertThat(total()).isEqualTo(6000 + 6 * 20 * 2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anOrderlyHandoverBlamesNoJob(boolean closes) {
        start(13, 1);
        on(0).of("ann")
                .call(rule(account -> IntStream.range(0, 200)
                        .forEach(i -> account.schedule("t" + i, account.now().plusSeconds(1), new Book(1)))))
                .join();
        int first = hosts.leader(SHARD);
        int second = (first + 1) % 3;
        var replica = hosts.host(first).replica(SHARD).orElseThrow();
        replica.transferLeadership(
                        hosts.host(second).replica(SHARD).orElseThrow().id())
                .join();
        // The second leader has inherited the timers, and so runs each under a mark.
        await(() -> replica.effectsStatus().timers() < 200);
        assertThat(total()).isLessThan(100);

        if (closes) {
            HostFaults.of(hosts).process(second).start(hosts.host(second)::close);
        } else {
            replica.transferLeadership(replica.id()).join();
        }

        await(() ->
                replica.effectsStatus().timers() == 0 || replica.effectsStatus().parked() > 0);
        assertThat(parked(first)).isEmpty();
        assertThat(on(first).of("ann").find().join()).contains(new Account(200));
    }

    @Test
    void aRingOfFullShardsDrains() {
        type = type.maxEffectBytes(2000);
        start(3, 3);
        var shards = hosts.host(0).shards("accounts", type);
        List<String> ring = IntStream.range(0, 3)
                .mapToObj(shard -> IntStream.range(0, 99)
                        .mapToObj(i -> "k" + i)
                        .filter(key -> shards.indexOf(key) == shard)
                        .findFirst()
                        .orElseThrow())
                .toList();
        Run hop = rule(account ->
                account.set(new Account(account.exists() ? account.state().cents() + 1 : 1)));
        for (int copies : new int[] {1, 2, 1, 25}) {
            Run next = new Run(hop.rule(), "x".repeat(300));
            hop = rule(account -> IntStream.range(0, copies)
                    .forEach(i -> account.send(TYPE, ring.get((ring.indexOf(account.key()) + 1) % 3), next)));
        }
        List<CompletableFuture<?>> calls = new ArrayList<>();
        for (int i = 0; i < 9; i++) {
            calls.add(on(0).of(ring.get(i % 3)).call(hop));
        }
        assertThat(outcome(on(0).of("ann").call(rule(account -> account.set(new Account(7))))))
                .isEqualTo("null");
        List<String> outcomes = calls.stream().map(Account::outcome).toList();
        assertThat(outcomes).contains("null").anyMatch(text -> text.startsWith("OVERLOADED RETRY the group is full"));
        hosts.run(Duration.ofSeconds(10));
        assertThat(total()).isEqualTo(7 + 50L * Collections.frequency(outcomes, "null"));
    }

    @Test
    void aKeyedCallThatHangsTakesOneLeader() {
        start(4, 1);
        EntityRef<Account> ann = on((hosts.leader(SHARD) + 1) % 3).of("ann");
        var calls = List.of(ann.call(new Book(1)), ann.call(hanging(), Once.key("bad")), ann.call(new Book(1)));
        assertThat(outcome(calls.get(1))).contains("NOT_DONE the call has hung");
        calls.get(0).join();
        calls.get(2).join();
        HostFaults.of(hosts).process(hung.get(0)).endHarm();
        hosts.run(Duration.ofSeconds(1));
        assertThat(hung).hasSize(1);
        assertThat(total()).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aJobThatEndsLeadersIsParkedAndSparesTheLastReplica(boolean isTimer) {
        start(5, 1);
        Run bad = hanging();
        on(0).of("ann")
                .call(rule(account -> {
                    for (Command<Account, ?> job : List.<Command<Account, ?>>of(new Book(1), bad, new Book(2))) {
                        if (isTimer) {
                            account.schedule(job.toString(), account.now().plusMillis(50), job);
                        } else {
                            account.send(TYPE, job.equals(bad) ? "bob" : "ann", job);
                        }
                    }
                }))
                .join();
        hosts.run(Duration.ofSeconds(8));
        int last = hosts.leader(SHARD);
        assertThat(hung).hasSize(2).doesNotContain(last);
        for (int host : hung) {
            assertThat(hosts.host(host).status(SHARD).orElseThrow().warnings())
                    .anyMatch(text -> text.contains("running a command that is not in the log"));
        }
        assertThat(on(last).of("ann").query(new Bookings()).join()).containsExactly(1L);
        assertThat(hosts.host(last).status(SHARD).orElseThrow().warnings())
                .anyMatch(text -> text.contains("are parked: 1"));
        restart(hung.get(0));
        restart(hung.get(1));
        await(() -> hung.size() == 3);
        restart(hung.get(2));
        hosts.run(Duration.ofSeconds(5));
        assertThat(hung).hasSize(3);
        assertThat(parked(0)).extracting(ParkedWork::endedLeaders).containsExactly(2);
        assertThat(parked(0)).extracting(ParkedWork::nextAttempt).containsExactly(ParkedWork.WHEN_RESUMED);
        assertThat(hosts.host(hosts.leader(SHARD)).status(SHARD).orElseThrow().warnings())
                .anyMatch(text -> text.contains("of Run are paused"));
        assertThat(total()).isEqualTo(3);
        bad.deploy(account -> account.send(TYPE, "ann", new Book(4)));
        EntityAdmin.of(hosts.host(0), "accounts").repeat(parked(0).get(0).id()).join();
        hosts.run(Duration.ofSeconds(1));
        assertThat(total()).isEqualTo(7);
    }

    @Test
    void aGroupWhoseMachinesAllHangToleratesNoFailure() {
        start(11, 1);
        Run bad = hanging();
        for (int i = 0; i < 3; i++) {
            var unused = on(0).of("ann").call(bad);
            hosts.run(Duration.ofSeconds(2));
        }
        assertThat(hung).hasSize(3);
        assertThat(hosts.host(hosts.leader(SHARD)).status(SHARD).orElseThrow().toleratedFailures())
                .isZero();
    }

    @Test
    void aKeyedCallThatStopsItsHostIsNotToBeRepeated() {
        start(12, 1);
        var call = on((hosts.leader(SHARD) + 1) % 3).of("ann").call(hanging(), Once.key("exit"));
        await(() -> !hung.isEmpty());
        // System.exit blocks its caller while a shutdown hook closes the host.
        HostFaults.of(hosts).process(hung.get(0)).start(hosts.host(hung.get(0))::close);
        assertThat(outcome(call)).startsWith("REFUSED NOT_DONE");
        assertThat(hung).hasSize(1);
    }

    @Test
    void furtherJobsWithTheSameBugSpareTheLastReplica() {
        start(10, 1);
        Run bad = hanging();
        on(0).of("ann")
                .call(rule(account -> List.of("a", "b")
                        .forEach(name -> account.schedule(name, account.now().plusMillis(50), bad))))
                .join();
        hosts.run(Duration.ofSeconds(8));
        on(0).of("ann").call(rule(account -> account.send(TYPE, "bob", bad))).join();
        hosts.run(Duration.ofSeconds(1));
        assertThat(hung).hasSize(2);

        bad.deploy(account -> account.send(TYPE, "ann", new Book(1)));
        hung.forEach(this::restart);
        hosts.run(Duration.ofSeconds(12));
        assertThat(total()).isEqualTo(3);
    }

    @Test
    void aLeadersWrongClockFiresNoTimerAndExpiresNoKey() {
        start(6, 1);
        EntityRef<Account> ann = on(0).of("ann");
        ann.call(rule(account -> account.schedule("t", account.now().plusSeconds(3600), new Book(100))))
                .join();
        HostFaults.of(hosts)
                .host(hosts.leader(SHARD))
                .setCalendar(Duration.ofDays(9).toMillis());
        ann.call(new Book(1), Once.key("k")).join();
        hosts.run(Duration.ofSeconds(2));
        assertThat(outcome(ann.call(new Open(0), Once.key("open")))).isEqualTo("null");
        assertThat(total()).isOne();
        IntStream.range(0, 3)
                .forEach(host -> HostFaults.of(hosts)
                        .host(host)
                        .setCalendar(Duration.ofDays(9).toMillis()));
        hosts.run(Duration.ofSeconds(2));
        assertThat(total()).isEqualTo(101);
    }

    @Test
    void aRequestForTheStatusRunsTheTimersOfAClockThatWasSetForward() {
        start(9, 1);
        on(0).of("ann")
                .call(rule(account -> account.schedule("t", account.now().plusSeconds(3600), new Book(1))))
                .join();
        hosts.run(Duration.ofSeconds(1));
        IntStream.range(0, 3)
                .forEach(host -> HostFaults.of(hosts)
                        .host(host)
                        .setCalendar(Duration.ofHours(2).toMillis()));
        var effects = hosts.host(0).replica(SHARD).orElseThrow().effects();
        assertThat(effects.status().join().overdue()).isPositive();
        hosts.run(Duration.ofMillis(300));
        assertThat(total()).isOne();
        assertThat(effects.status().join().overdue()).isZero();
    }

    @Test
    void nobodyElseProposesAndNoRuleWaits() {
        start(7, 1);
        var client = hosts.host(hosts.leader(SHARD)).client(SHARD, type);
        assertThat(outcome(client.propose(new Letter("ann", new byte[1], "bob", "accounts", "", null, null))))
                .contains("only the leader of this group proposes");
        assertThat(outcome(on(0).of("ann")
                        .call(rule(account ->
                                client.query(new ShardRequest.Find("ann", 0, 0)).join()))))
                .contains("must not wait");
    }

    @Test
    void aMessageToATypeWithoutShardsIsRefunded() {
        start(8, 1);
        on(0).of("ann")
                .call(rule(account -> account.send(NONE, "x", new Book(1), new Book(5))))
                .join();
        hosts.run(Duration.ofSeconds(5));
        assertThat(total()).isEqualTo(5);
    }

    @Test
    void messagesBehindAParkedOneHoldNoSenderBack() {
        type = type.maxEffectBytes(2000);
        start(9, 1);
        EntityRef<Account> ann = on(0).of("ann");
        Run bad = Account.broken();
        Run add = rule(account -> account.set(new Account(account.state().cents() + 1)));
        Run hundred = rule(account -> IntStream.range(0, 100).forEach(i -> account.send(TYPE, "ann", add)));
        ann.call(rule(account -> account.send(TYPE, "ann", bad))).join();
        for (int calls = 0; calls < 15; calls++) {
            ann.call(hundred).join();
            hosts.run(Duration.ofMillis(200));
        }
        assertThat(ann.call(new Book(1)).join()).isOne();

        bad.deploy(account -> {});
        hosts.run(Duration.ofSeconds(5));
        assertThat(total()).isEqualTo(1501);
        assertThat(hosts.host(0)
                        .replica(SHARD)
                        .orElseThrow()
                        .effects()
                        .status()
                        .join()
                        .usage())
                .isNotEmpty()
                .allMatch(usage -> usage.usedBytes() == 0);
    }
}
