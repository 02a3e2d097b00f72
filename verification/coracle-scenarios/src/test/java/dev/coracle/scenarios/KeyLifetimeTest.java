package dev.coracle.scenarios;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.Heap;
import dev.coracle.Raft;
import dev.coracle.RaftException;
import dev.coracle.RaftHostBuilder;
import dev.coracle.Usage;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.effects.Once;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.testkit.SimulatedHosts;
import dev.coracle.testkit.TestkitAccess;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The default lifetime of idempotency keys. The result of each command is the time at which it was applied. */
class KeyLifetimeTest {
    private static final Duration TEN_MINUTES = Duration.ofMinutes(10);
    private static final Duration OUTAGE = Duration.ofMinutes(15);
    private static final long HEAP_BYTES = 4 << 20;
    private static final GroupType<String, Long, Reminders> SMALL = Reminders.TYPE.maxEffectBytes(6_000);
    private static final Consumer<RaftHostBuilder> LEVEL_10 =
            builder -> FrameworkAccess.get().claimLevel(builder, 10);

    private SimulatedHosts hosts;
    private int count;
    private GroupType<String, Long, Reminders> type;
    private int nextKey = 100_000;

    @AfterEach
    void close() {
        hosts.close();
    }

    @Test
    void aKeyOutlastsAnOutageAndExpiresAfterADay() {
        start(3, 1, Reminders.TYPE, builder -> {});
        long first = propose(0, "payment");

        IntStream.range(0, count).forEach(hosts::crash);
        skip(OUTAGE);
        startHosts();
        assertThat(propose(0, "payment")).isEqualTo(first);
        skip(Duration.ofHours(23));
        assertThat(propose(0, "payment")).isEqualTo(first);
        skip(Duration.ofHours(1));
        assertThat(propose(0, "payment")).isGreaterThan(first);
    }

    @ParameterizedTest(name = "set for the host: {0}")
    @ValueSource(booleans = {false, true})
    void aConfiguredLifetimeIsNeverExtended(boolean isOfHost) {
        if (isOfHost) {
            start(1, 1, Reminders.TYPE, builder -> builder.keepKeys(TEN_MINUTES));
        } else {
            start(1, 1, Reminders.TYPE.keepKeys(TEN_MINUTES), builder -> {});
        }
        long first = propose(0, "payment");
        skip(OUTAGE);

        assertThat(propose(0, "payment")).isGreaterThan(first);
    }

    @Test
    void oldKeysShrinkAndThenTheRetentionIsShortenedAndReported() {
        start(3, 1, SMALL, builder -> {});
        long first = propose(0, "payment");
        proposeNewEvery(OUTAGE, 10);
        assertThat(propose(0, "payment")).isEqualTo(first);

        proposeNewEvery(OUTAGE, 60);
        assertResultIsGone(0, "payment");
        assertThat(status(0).keyRetention()).isEqualTo(Duration.ofDays(1));
        assertThat(warnings(0)).isEmpty();

        proposeNewEvery(Duration.ofMinutes(2), 120);
        EffectsStatus remote = Reminders.await(
                TestkitAccess.processes(hosts), replica(0).effects().status());
        assertThat(remote.keyRetentionShortened()).isTrue();
        assertThat(remote.keyRetention()).isBetween(Duration.ofHours(10), Duration.ofHours(16));
        assertThat(warnings(0)).singleElement().asString().contains("remembers idempotency keys for only");
        assertThat(propose(0, "payment")).isGreaterThan(first);

        skip(Duration.ofDays(1));
        hosts.run(Duration.ofSeconds(70));
        assertThat(status(0).keys()).isZero();
        assertThat(status(0).keyRetentionShortened()).isFalse();
    }

    @Test
    void newKeysAreRefusedOnlyWhileKeysOfTheLastTenMinutesFillTheMemory() {
        start(1, 1, SMALL, builder -> {});
        long first = propose(0, "payment");
        assertThatThrownBy(() -> proposeNewEvery(Duration.ofSeconds(1), 100)).hasMessageContaining("its keys take");
        assertThat(propose(0, "payment")).isEqualTo(first);

        skip(TEN_MINUTES);
        proposeNewEvery(Duration.ZERO, 15);
        assertResultIsGone(0, "payment");
    }

    @Test
    @Tag("slow")
    void theGroupsOfAHostShareAnEighthOfItsHeapAndAQuietGroupKeepsItsDay() {
        start(1, 3, Reminders.TYPE, builder -> {});
        long capacity = HEAP_BYTES / 8 / 30;
        propose(0, "payment");
        propose(1, "payment");
        for (int step = 0; step < 20; step++) {
            skip(TEN_MINUTES);
            IntStream.range(0, 20).forEach(key -> proposeNew(1));
        }
        proposeNewUntil(0, capacity * 2 / 3);
        assertResultIsGone(0, "payment");
        assertThat(status(0).keyRetentionShortened())
                .as("one group may use most of the memory")
                .isFalse();

        proposeNewUntil(2, capacity * 2 / 3);
        assertThat(status(0).keyRetentionShortened())
                .as("an idle group makes room")
                .isTrue();
        assertThat(keys(0) + keys(1) + keys(2)).isBetween(capacity * 3 / 4, capacity);
        assertResultIsGone(1, "payment");
        assertThat(status(1).keyRetentionShortened()).isFalse();
    }

    @Test
    void belowLevel11KeysBeyondAQuarterOfTheLimitLiveForTenMinutes() {
        start(1, 1, SMALL, LEVEL_10);
        while (fill(0) < 0.25) {
            proposeNew(0);
        }
        long longLived = keys(0);
        long first = propose(0, "payment");

        skip(Duration.ofMinutes(9));
        assertThat(propose(0, "payment")).isEqualTo(first);
        skip(Duration.ofMinutes(2));
        assertThat(propose(0, "payment")).isGreaterThan(first);
        assertThat(keys(0)).isEqualTo(longLived + 1);
        assertThat(status(0).keyRetention()).isEqualTo(TEN_MINUTES);
        assertThat(warnings(0)).singleElement().asString().contains("cluster require --level 11");
    }

    @Test
    void theRaiseToLevel11KeepsEarlierKeysAndGivesNewOnesADay() {
        AtomicBoolean isUpgraded = new AtomicBoolean();
        start(3, 1, SMALL, builder -> {
            if (isUpgraded.get()) {
                builder.rollbackWindow(Duration.ZERO);
            } else {
                LEVEL_10.accept(builder);
            }
        });
        long early = propose(0, "early");
        proposeNewEvery(OUTAGE, 10);
        IntStream.range(0, count).forEach(hosts::crash);
        isUpgraded.set(true);
        startHosts();
        Reminders.until(TestkitAccess.processes(hosts), () -> !status(0).keyRetentionShortened());

        propose(0, "payment");
        proposeNewEvery(OUTAGE, 40);

        assertThat(propose(0, "early")).isEqualTo(early);
        assertResultIsGone(0, "payment");
    }

    @Test
    @Tag("slow")
    void aBusyGroupSustainsTheRateOfTenMinuteKeysFromItsFirstDay() {
        start(1, 1, SMALL, builder -> {});
        assertThatThrownBy(() -> IntStream.range(0, 1000).forEach(key -> proposeNew(0)))
                .hasMessageContaining("its keys take");
        long capacity = keys(0);
        skip(Duration.ofDays(2));
        Duration interval = TEN_MINUTES.dividedBy(capacity);
        long perDay = capacity * 144;

        proposeNewEvery(interval, perDay * 2);
    }

    @Test
    @Tag("slow")
    void belowLevel11LongLivedKeysTakeAQuarterOfAHostsBudgetAndAQuietGroupStillGetsThem() {
        int groups = 16;
        start(1, groups + 1, Reminders.TYPE, LEVEL_10);
        for (int round = 0; round < 150; round++) {
            IntStream.range(0, groups).forEach(this::proposeNew);
        }
        long first = propose(groups, "payment");

        skip(OUTAGE);
        hosts.run(Duration.ofSeconds(70));
        assertThat(propose(groups, "payment")).isEqualTo(first);
        long usedBytes = IntStream.range(0, groups)
                .mapToLong(group -> usage(group).usedBytes())
                .sum();
        // A group is charged in steps of 8 KiB.
        long quarterBytes = HEAP_BYTES / 4 / 4;
        assertThat(usedBytes).isBetween(quarterBytes, quarterBytes + groups * (8L << 10));
    }

    private void proposeNewEvery(Duration interval, long requests) {
        for (long request = 0; request < requests; request++) {
            skip(interval);
            proposeNew(0);
        }
    }

    /** Proposes 400 new keys every ten minutes, and lets the leaders of idle groups check their memory in between. */
    private void proposeNewUntil(int group, long total) {
        for (int sent = 0; sent < total; sent += 400) {
            skip(TEN_MINUTES);
            IntStream.range(0, 400).forEach(key -> proposeNew(group));
            hosts.run(Duration.ofSeconds(62));
        }
    }

    private void assertResultIsGone(int group, String key) {
        assertThatThrownBy(() -> propose(group, key))
                .cause()
                .isInstanceOfSatisfying(
                        RaftException.class, e -> assertThat(e.kind()).isEqualTo(RaftException.Kind.RESULT_GONE));
    }

    private List<String> warnings(int group) {
        return IntStream.range(0, count)
                .mapToObj(host -> hosts.host(host).replica("g" + group, type).orElseThrow())
                .flatMap(replica -> replica.status().warnings().stream())
                .toList();
    }

    private EffectsStatus status(int group) {
        return replica(group).effectsStatus();
    }

    private void start(
            int hostCount,
            int groups,
            GroupType<String, Long, Reminders> groupType,
            Consumer<RaftHostBuilder> settings) {
        count = hostCount;
        type = groupType;
        hosts = new SimulatedHosts(1, count, builder -> {
            if (groups > 1) {
                TestkitAccess.processes(hosts).process(0).setHeap(new Heap(HEAP_BYTES, true, 0));
            }
            settings.accept(builder);
        });
        IntStream.range(0, groups).forEach(group -> hosts.group("g" + group, type, Codec.utf8(), Codec.int64()));
        skip(Duration.ZERO);
        startHosts();
    }

    private void startHosts() {
        IntStream.range(0, count).forEach(hosts::start);
        hosts.run(Duration.ofSeconds(5));
    }

    private void skip(Duration time) {
        TestkitAccess.processes(hosts).skipCalendars(time);
    }

    private Raft<String, Long, ?> replica(int group) {
        return hosts.host(0).replica("g" + group, type).orElseThrow();
    }

    private long propose(int group, String key) {
        return Reminders.await(TestkitAccess.processes(hosts), replica(group).propose("now", Once.key(key)));
    }

    private void proposeNew(int group) {
        propose(group, "k" + nextKey++);
    }

    private long keys(int group) {
        return status(group).keys();
    }

    private Usage usage(int group) {
        return status(group).usage().get(2);
    }

    private double fill(int group) {
        return (double) usage(group).usedBytes() / usage(group).limitBytes();
    }
}
