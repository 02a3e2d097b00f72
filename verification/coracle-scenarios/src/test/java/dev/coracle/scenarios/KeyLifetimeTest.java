package dev.coracle.scenarios;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.Heap;
import dev.coracle.Raft;
import dev.coracle.RaftHostBuilder;
import dev.coracle.Usage;
import dev.coracle.effects.Once;
import dev.coracle.testkit.SimulatedHosts;
import dev.coracle.testkit.TestkitAccess;
import java.time.Duration;
import java.util.concurrent.CompletionException;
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

    private SimulatedHosts hosts;
    private int count;
    private GroupType<String, Long, Reminders> type;
    private Duration skipped = Duration.ZERO;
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
    void keysBeyondAQuarterOfTheLimitLiveForTenMinutes() {
        start(1, 1, SMALL, builder -> {});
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
    }

    @Test
    @Tag("slow")
    void afterItsFirstDayABusyGroupSustainsTheRateOfTenMinuteKeys() {
        start(1, 1, SMALL, builder -> {});
        assertThatThrownBy(() -> IntStream.range(0, 1000).forEach(key -> proposeNew(0)))
                .hasMessageContaining("its keys take");
        long capacity = keys(0);
        skip(Duration.ofDays(2));
        Duration interval = TEN_MINUTES.dividedBy(capacity);
        long perDay = capacity * 144;

        assertThat(acceptedOf(perDay, interval)).as("first day").isBetween(perDay * 7 / 10, perDay * 8 / 10);
        var unused = acceptedOf(capacity, interval);
        assertThat(acceptedOf(perDay * 2, interval)).as("later days").isEqualTo(perDay * 2);
    }

    @Test
    @Tag("slow")
    void longLivedKeysTakeAQuarterOfAHostsBudgetAndAQuietGroupStillGetsThem() {
        int groups = 16;
        start(1, groups + 1, Reminders.TYPE, builder -> {});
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

    private long acceptedOf(long requests, Duration interval) {
        long accepted = 0;
        for (long request = 0; request < requests; request++) {
            skip(interval);
            try {
                proposeNew(0);
                accepted++;
            } catch (CompletionException e) {
                assertThat(e).hasMessageContaining("its keys take");
            }
        }
        return accepted;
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

    /** Advances the wall clocks without simulating the ticks in between. */
    private void skip(Duration time) {
        skipped = skipped.plus(time);
        IntStream.range(0, count)
                .forEach(host -> TestkitAccess.processes(hosts).host(host).setCalendar(skipped.toMillis()));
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
        return replica(group).effectsStatus().keys();
    }

    private Usage usage(int group) {
        return replica(group).effectsStatus().usage().get(2);
    }

    private double fill(int group) {
        return (double) usage(group).usedBytes() / usage(group).limitBytes();
    }
}
