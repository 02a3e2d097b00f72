package dev.coracle.scenarios;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.Heap;
import dev.coracle.Raft;
import dev.coracle.RaftHostBuilder;
import dev.coracle.effects.Once;
import dev.coracle.effects.Publisher;
import dev.coracle.effects.Topic;
import dev.coracle.testkit.SimulatedHosts;
import dev.coracle.testkit.TestkitAccess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What goes on while events wait or a group is full. */
class EffectLimitsTest {
    private static final long HEAP_BYTES = 64 << 20;
    private static final GroupType<String, Long, Reminders> SMALL = Reminders.TYPE.maxEffectBytes(1_000);

    private SimulatedHosts hosts;
    private Raft<String, Long, ?> group;
    private Raft<String, Long, ?> other;

    @AfterEach
    void close() {
        hosts.close();
    }

    private void start(GroupType<String, Long, Reminders> type, Consumer<RaftHostBuilder> settings) {
        hosts = new SimulatedHosts(1, 1, builder -> {
                    TestkitAccess.processes(hosts).process(0).setHeap(new Heap(HEAP_BYTES, true, 0));
                    settings.accept(builder);
                })
                .group("a", type, Codec.utf8(), Codec.int64())
                .group("b", type, Codec.utf8(), Codec.int64());
        hosts.start(0);
        hosts.run(Duration.ofSeconds(1));
        group = hosts.host(0).replica("a", type).orElseThrow();
        other = hosts.host(0).replica("b", type).orElseThrow();
    }

    private <T> T await(CompletableFuture<T> call) {
        return Reminders.await(TestkitAccess.processes(hosts), call);
    }

    private void until(BooleanSupplier condition) {
        Reminders.until(TestkitAccess.processes(hosts), condition);
    }

    private long limitOfOther(int part) {
        return other.effectsStatus().usage().get(part).limitBytes();
    }

    @Test
    void pendingEventsDoNotCountAgainstTheLimitsOfTimersOrKeys() {
        start(Reminders.TYPE, builder -> {});
        await(group.propose("emit " + "x".repeat(20_000)));

        assertThat(limitOfOther(0)).isLessThan(HEAP_BYTES / 16);
        assertThat(List.of(limitOfOther(1), limitOfOther(2))).containsOnly(HEAP_BYTES / 16);
    }

    @Test
    void keysCountOnlyAgainstTheKeyLimitUntilTheyExpire() {
        start(Reminders.TYPE.keepKeys(Duration.ofSeconds(3)), builder -> {});
        IntStream.range(0, 40).forEach(key -> await(group.propose("now", Once.key("k" + key))));

        assertThat(List.of(limitOfOther(0), limitOfOther(1))).containsOnly(HEAP_BYTES / 16);
        assertThat(limitOfOther(2)).isLessThan(HEAP_BYTES / 16);
        until(() -> limitOfOther(2) == HEAP_BYTES / 16);
    }

    @Test
    void aFullGroupStillAcceptsCommandsDeclaredToAddNoEffects() {
        start(SMALL.addsNoEffects(command -> command.startsWith("cancel")), builder -> {});
        await(group.propose("timer small"));
        await(group.propose("timer " + "x".repeat(5_000)));
        var session = await(group.openSession());

        for (var caller : List.of(group, session, hosts.host(0).client("a", SMALL))) {
            assertThatThrownBy(() -> await(caller.propose("timer more"))).hasMessageContaining("its timers take");
            await(caller.propose("cancel none"));
            await(caller.propose(
                    "cancel none", Once.key("k" + TestkitAccess.processes(hosts).time())));
        }
        await(other.propose("send a cancel small"));
        until(() -> group.effectsStatus().timers() == 1);
        await(group.proposeWithIndex("cancel " + "x".repeat(5_000)));
        await(group.propose("timer more"));
    }

    @Test
    void aWrongAddsNoEffectsDeclarationIsLimitedAndReported() {
        start(SMALL.addsNoEffects(command -> true), builder -> {});
        for (int outage = 0; outage < 2; outage++) {
            assertThatThrownBy(() -> IntStream.range(0, 50).forEach(i -> await(group.propose("emit x"))))
                    .hasMessageContaining("addsNoEffects is ignored");
            assertThat(group.effectsStatus().usage().get(0).usedBytes()).isBetween(1_500L, 1_700L);
            await(group.effects()
                    .dropEvents("news", group.effectsStatus().backlogs().get(0).newest()));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void oneBadEventIsDroppedAloneAndBatchesGrowAgain(boolean undecodable) {
        AtomicBoolean away = new AtomicBoolean(true);
        List<Integer> stored = new ArrayList<>();
        List<Integer> sizes = new ArrayList<>();
        Topic<Integer> numbers = Topic.of(
                "news",
                Codec.of(
                        number -> new byte[0],
                        bytes -> Integer.valueOf(Codec.utf8().decode(bytes))));
        start(
                Reminders.TYPE,
                builder -> builder.publisher(numbers, Publisher.blocking(events -> {
                    if (away.get() || events.size() > 10 || events.stream().anyMatch(event -> event.value() == 60)) {
                        throw new IllegalStateException("refused");
                    }
                    events.forEach(event -> stored.add(event.value()));
                    sizes.add(events.size());
                })));
        IntStream.range(0, 100).forEach(n -> await(group.propose("emit " + (undecodable && n == 60 ? "x" : n))));
        away.set(false);
        until(() -> group.effectsStatus().backlogs().get(0).count() == 40);
        sizes.clear();

        await(group.effects()
                .dropEvents("news", group.effectsStatus().backlogs().get(0).oldest()));

        until(() -> group.effectsStatus().backlogs().isEmpty());
        assertThat(stored).hasSize(99).isSorted().doesNotHaveDuplicates();
        assertThat(Collections.max(sizes)).isGreaterThan(4);
    }
}
