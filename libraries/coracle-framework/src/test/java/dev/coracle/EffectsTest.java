package dev.coracle;

import static dev.coracle.testsupport.Await.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.codec.Dialect;
import dev.coracle.effects.EffectId;
import dev.coracle.effects.Effects;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.effects.Event;
import dev.coracle.effects.Once;
import dev.coracle.effects.Publisher;
import dev.coracle.testsupport.Ports;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Events, timers and keys on real members. The simulation has them under faults. */
@Timeout(90)
@Tag("slow")
class EffectsTest {
    @TempDir
    Path directory;

    private final List<Raft<?, ?, ?>> started = new ArrayList<>();
    private final List<Event<String>> published = new CopyOnWriteArrayList<>();
    private final Publisher<String> collector = Publisher.blocking(published::addAll);

    @AfterEach
    void close() {
        started.forEach(Raft::close);
    }

    private <S extends StateMachine<String, Long>> RaftBuilder<String, Long, S> builder(String name, S machine) {
        return Raft.builder(machine, Codec.utf8(), Codec.int64())
                .raftAddress(Ports.address())
                .dataDirectory(directory.resolve(name))
                .tickInterval(Duration.ofMillis(40))
                .requestTimeout(Cluster.PATIENCE)
                .segmentBytes(64 << 10);
    }

    private <S extends StateMachine<String, Long>> Raft<String, Long, S> start(RaftBuilder<String, Long, S> builder)
            throws Exception {
        Raft<String, Long, S> raft = builder.start();
        started.add(raft);
        return raft;
    }

    private List<String> values() {
        return published.stream().map(Event::value).distinct().toList();
    }

    private static void assertOverloaded(CompletableFuture<?> request, String... words) {
        RaftException failure =
                RaftException.of(request.handle((result, thrown) -> thrown).join());
        assertThat(failure.kind()).isEqualTo(RaftException.Kind.OVERLOADED);
        assertThat(failure).hasMessageContainingAll(words);
    }

    @Test
    void theFirstCommandHasItsEffectsAndARefusedOneHasNone() throws Exception {
        var raft = start(builder("a", new Scripted()).publisher(Scripted.NEWS, collector));

        raft.propose("emit a;after x 0 emit late;after y 0 emit cancelled;cancel y")
                .join();
        assertThatThrownBy(() -> raft.propose("emit refused;after z 0 emit refused;refuse")
                        .join())
                .hasMessageContaining("not after");
        until("the timer's event", () -> values().contains("late"));
        raft.propose("emit end").join();

        until("all events", () -> values().contains("end"));
        assertThat(values()).containsExactly("a", "late", "end");
        assertThat(published).extracting(event -> event.id().toString()).isSorted();
        until("the acknowledgement", () -> raft.effectsStatus().backlogs().isEmpty());
    }

    @Test
    void aBlockedPublisherDelaysOnlyItsTopicAndTheGroupRefusesCommandsAtItsLimit() throws Exception {
        CountDownLatch released = new CountDownLatch(1);
        var raft = start(builder("a", new Scripted())
                .maxEffectBytes(1_000)
                .publisher(Scripted.OTHER, Publisher.blocking(events -> released.await()))
                .publisher(Scripted.NEWS, collector));

        raft.propose("other 1;emit a").join();
        until("the free topic", () -> raft.effectsStatus().backlogs().size() == 1 && !published.isEmpty());
        raft.propose("other " + "x".repeat(1_000), Once.key("k")).join();

        assertOverloaded(
                raft.propose("emit b"),
                "maxEffectBytes is 1000",
                "the events of \"other\"",
                "its publisher is slow, or hangs");
        assertThat(raft.propose("other " + "x".repeat(1_000), Once.key("k")).join())
                .isEqualTo(2);
        assertThat(raft.status().warnings()).anyMatch(text -> text.contains("it refuses commands"));
        released.countDown();
        until("room", () -> raft.effectsStatus().backlogs().isEmpty());
        raft.propose("emit b").join();
    }

    @Test
    void aBurstOfCommandsExceedsTheLimitOnlyALittle() throws Exception {
        var raft = start(builder("a", new Scripted()).maxEffectBytes(400_000));
        String command = "emit " + "x".repeat(5_000);
        List<CompletableFuture<Long>> burst =
                Stream.generate(() -> raft.propose(command)).limit(500).toList();

        assertOverloaded(burst.get(499), "the group is full");
        assertThat(raft.effectsStatus().usage().get(0).usedBytes()).isBetween(400_000L, 520_000L);
        assertThat(burst.stream()
                        .filter(call -> !call.isCompletedExceptionally())
                        .map(CompletableFuture::join))
                .isSorted();
    }

    @Test
    void commandsThatTimeOutBehindAHangingApplyDoNotPileUp() throws Exception {
        Hanging machine = new Hanging();
        var raft = start(builder("a", machine).maxEffectBytes(400_000));
        String command = "emit " + "x".repeat(50_000);
        raft.propose(command).join();

        var unused = raft.propose("hang");
        for (int round = 0; round < 20; round++) {
            assertThat(raft.propose(command, Duration.ofMillis(50))).failsWithin(Cluster.PATIENCE);
        }
        machine.released.complete(null);

        raft.propose("emit afterwards").join();
        assertThat(raft.effectsStatus().usage().get(0).usedBytes()).isLessThan(200_000L);
    }

    @Test
    void timersWithMalformedNamesAreDistinct() throws Exception {
        var raft = start(builder("a", new Scripted()));
        raft.propose("malformed").join();
        assertThat(raft.effectsStatus().timers()).isEqualTo(2);
    }

    @Test
    void theMessageOfASingleRaftIsReturned() throws Exception {
        var raft = start(builder("a", new Scripted()));
        raft.propose("send b - hello").join();
        until(
                "the return",
                () -> raft.read(machine -> machine.query("returned by b: only the groups"))
                                .join()
                        == 1);
    }

    @Test
    void anOperatorSeesWhyEventsWaitAndCanDropThem() throws Exception {
        var raft = start(builder("a", new Scripted()).publisher(Scripted.NEWS, Publisher.blocking(events -> {
            if (events.get(0).value().equals("poison")) {
                throw new AssertionError("cannot\ntake it");
            }
            published.addAll(events);
        })));
        raft.propose("emit poison;emit good;other 1").join();

        try (ClusterClient console = ClusterClient.open(List.of(raft.raftAddress()))) {
            until(
                    "both problems",
                    () -> raft.effectsStatus().backlogs().stream()
                            .noneMatch(backlog -> backlog.problem().isEmpty()));
            List<EffectsStatus.Backlog> backlogs =
                    console.effects().status().join().backlogs();
            assertThat(backlogs)
                    .extracting(EffectsStatus.Backlog::problem)
                    .containsExactly(
                            "its publisher has failed with java.lang.AssertionError: cannot take it",
                            "the leader has no publisher for this topic");
            console.effects()
                    .dropEvents("news", EffectId.parse(backlogs.get(0).oldest().toString()))
                    .join();
        }

        until("the next event", () -> !published.isEmpty());
        assertThat(values()).containsExactly("good");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void pendingEffectsAndKeysReachANewMemberThroughASnapshot(boolean onDisk) throws Exception {
        Supplier<Scripted> machines = onDisk ? Scripted.OnDisk::new : Scripted::new;
        var first = start(builder("a", machines.get()).catchUpEntries(0));
        first.propose("emit a;many 5000", Once.key("k")).join();
        first.snapshot().join();
        first.close();
        var restarted = start(builder("a", machines.get()).catchUpEntries(0));

        var second =
                start(builder("b", machines.get()).join(restarted.raftAddress()).publisher(Scripted.NEWS, collector));
        assertThat(second.verify(Cluster.PATIENCE).join().problems()).isEmpty();
        restarted.leave().join();

        until("the event", () -> !published.isEmpty());
        assertThat(second.propose("emit a;many 5000", Once.key("k")).join()).isEqualTo(1);
        assertThat(second.effectsStatus().timers()).isEqualTo(5000);
        assertThat(values()).containsExactly("a");
    }

    @Test
    void aRestoredClusterPublishesOnlyWhenItIsReleasedAndItsIdsRise() throws Exception {
        var original = start(builder("a", new Scripted()));
        original.propose("emit a").join();
        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        original.backup(backup);
        original.propose("emit lost").join();
        EffectId lost = original.effectsStatus().backlogs().get(0).newest();
        for (String name : List.of("trial", "real")) {
            StoppedMember.restore(new ByteArrayInputStream(backup.toByteArray()), directory.resolve(name));
        }
        try (StoppedMember real = StoppedMember.open(directory.resolve("real"))) {
            real.releasePublishers();
        }

        var trial = start(builder("trial", new Scripted()).publisher(Scripted.NEWS, collector));
        until(
                "the hold",
                () -> trial.effects()
                        .status()
                        .join()
                        .backlogs()
                        .get(0)
                        .problem()
                        .contains("--release"));
        assertThat(published).isEmpty();
        start(builder("real", new Scripted()).publisher(Scripted.NEWS, collector))
                .propose("emit b")
                .join();

        until("both events", () -> values().size() == 2);
        assertThat(published.get(published.size() - 1).id()).isGreaterThan(lost);
        assertThat(published)
                .extracting(Event::source)
                .containsOnly(published.get(0).source());
        trial.effects().releasePublishers().join();
        until("the trial's event", () -> trial.effectsStatus().backlogs().isEmpty());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anApplicationThatHasRunWithoutEffectsMustSaySinceWhenItHasThem(boolean withSnapshot) throws Exception {
        var plain = start(builder("a", new Journal()));
        plain.propose("emit early").join();
        plain.propose("emit early").join();
        if (withSnapshot) {
            plain.snapshot().join();
        }
        plain.close();

        assertThatThrownBy(() -> start(builder("a", new Scripted())))
                .isInstanceOf(StartException.class)
                .hasMessageStartingWith("effectsSince: is missing");
        var active = start(builder("a", new Scripted())
                .applicationVersion(2)
                .effectsSince(2)
                .commandVersion(command -> 2)
                .publisher(Scripted.NEWS, collector));
        active.propose("emit a").join();

        until("the event", () -> !published.isEmpty());
        assertThat(values()).containsExactly("a");
        active.snapshot().join();
        active.close();
        assertThatThrownBy(() -> start(builder("a", new Journal()).applicationVersion(2)))
                .hasMessageContaining("it is not an ActiveStateMachine");
    }

    @Test
    void noEffectIsDroppedOnceAllMembersAreUpgraded() throws Exception {
        var first = start(builder("a", new Journal()));
        var second = start(builder("b", new Journal()).join(first.raftAddress()).learner(true));
        first.propose("emit early").join();
        first.close();
        var leader = start(upgraded("a", first.raftAddress()));
        leader.propose("emit mixed").join();

        // The leader stays in office, because the other member is a learner.
        second.close();
        start(upgraded("b", second.raftAddress()));
        until("the upgrade", () -> leader.lowestApplicationVersion() == 2);
        leader.propose("emit a").join();
        leader.propose("emit b").join();

        until("the last event", () -> values().contains("b"));
        assertThat(values()).containsExactly("a", "b");
    }

    private RaftBuilder<String, Long, Scripted> upgraded(String name, String address) {
        return builder(name, new Scripted())
                .raftAddress(address)
                .applicationVersion(2)
                .effectsSince(2)
                .publisher(Scripted.NEWS, collector);
    }

    @Test
    void aKeyGivesTheFirstOutcomeToEveryKindOfCaller() throws Exception {
        var raft = start(builder("a", new Scripted()).maxEffectBytes(600));
        try (RaftClient<String, Long> client = RaftClient.builder(Codec.utf8(), Codec.int64())
                .addresses(raft.raftAddress())
                .open()) {
            for (Proposer<String, Long> caller : List.of(
                    raft,
                    client,
                    client.openSession().join(),
                    raft.openSession().join())) {
                assertThat(caller.propose("a", Once.key("ключ")).join()).isEqualTo(1);
                assertThatThrownBy(() -> caller.propose("b", Once.key("ключ")).join())
                        .hasMessageContaining("already used by another command");
                assertThatThrownBy(() -> caller.propose("refuse", Once.key("r")).join())
                        .hasRootCauseMessage("not after 1");
                caller.propose("plain").join();
            }
            client.propose("c", Once.key("third")).join();

            assertOverloaded(client.propose("d", Once.key("fourth")), "its keys take");
            assertThat(client.propose("a", Once.key("ключ")).join()).isEqualTo(1);
            assertThat(client.propose("plain").join()).isEqualTo(7);
        }
    }

    @Test
    void aPlainMachineKeepsItsFirstKeyAcrossARestart() throws Exception {
        var raft = start(builder("a", new Journal()));
        raft.propose("a").join();

        long first = raft.propose("b", Once.key("k")).join();
        until("the switch of a new cluster", () -> raft.effectsStatus().recorded());
        raft.snapshot().join();
        raft.close();

        assertThat(Files.readString(directory.resolve("a/cluster"))).contains("format=9", "lowest-level=11");
        assertThat(start(builder("a", new Journal()))
                        .propose("b", Once.key("k"))
                        .join())
                .isEqualTo(first);
    }

    @Test
    void aTimerThatStopsTheMemberCanBeSkipped() throws Exception {
        var raft = start(builder("a", new Scripted()));
        var unused = raft.propose("after x 0 crash;after y 0 emit next");
        Matcher advice = Pattern.compile("set to \"(.*?)\"")
                .matcher(raft.stopped().join().text());
        assertThat(advice.find()).isTrue();

        var repaired =
                start(builder("a", new Scripted()).skipEntry(advice.group(1)).publisher(Scripted.NEWS, collector));

        until("the next timer", () -> values().contains("next"));
        assertThat(repaired.effectsStatus().timers()).isZero();
    }

    @Test
    void wrongSettingsAreRefused() {
        assertThatThrownBy(() -> builder("a", new Scripted()).effectsSince(2).start())
                .hasMessage("effectsSince: 2 must not be above applicationVersion 0");
        assertThatThrownBy(() -> builder("a", new Journal())
                        .publisher(Scripted.NEWS, collector)
                        .start())
                .hasMessageContaining("publisher: [news] needs");
        assertThatThrownBy(() ->
                        builder("a", new Scripted()).dialect(Dialect.RAFT_RS).start())
                .hasMessageContaining("needs the native dialect");
        assertThatThrownBy(() -> builder("a", new Scripted())
                        .publisher(Scripted.NEWS, collector)
                        .publisher(Scripted.NEWS, collector))
                .hasMessageContaining("already has a publisher");
        assertThatThrownBy(() -> Once.key("")).hasMessageStartingWith("key: 0 bytes, must have 1 to 256");
        assertThatThrownBy(() -> Once.key("\ud800")).hasMessageContaining("surrogate");
    }

    private static final class Hanging extends Scripted {
        final CompletableFuture<Void> released = new CompletableFuture<>();

        @Override
        public Long apply(String command, Effects<String> effects) {
            if (command.equals("hang")) {
                released.join();
            }
            return super.apply(command, effects);
        }
    }
}
