package dev.coracle.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.coracle.Codec;
import dev.coracle.StateMachine;
import dev.coracle.testkit.internal.check.StateMachineChecker;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Checks that the simulation reports the mistakes of an application's state machine in a helpful way. */
@Tag("slow")
class ApplicationMistakesTest {
    /** A state machine that toggles names in a set, and makes the named mistake. Adding a name has a null result. */
    private record Names(String mistake, Set<String> names, Set<String> buffer)
            implements StateMachine<String, String> {
        Names(String mistake) {
            this(mistake, new TreeSet<>(), new TreeSet<>());
        }

        @Override
        public String apply(String name) {
            if (mistake.equals("random")) {
                return "id-" + UUID.randomUUID();
            }
            if (mistake.equals("throws")) {
                throw new IllegalStateException("no " + name);
            }
            if (names.remove(name)) {
                return "removed";
            }
            names.add(name);
            return null;
        }

        @Override
        public PinnedState snapshot() {
            if (mistake.equals("unwritable") && !names.isEmpty()) {
                return out -> {
                    throw new IOException("intended");
                };
            }
            if (mistake.equals("onepin")) {
                buffer.clear();
                buffer.addAll(names);
                return out -> out.write(String.join("\n", buffer).getBytes(UTF_8));
            }
            Set<String> pinned = mistake.equals("nopin") ? names : new TreeSet<>(names);
            return out -> out.write((mistake.equals("noflush") ? "" : String.join("\n", pinned)).getBytes(UTF_8));
        }

        @Override
        public void restore(InputStream in) throws IOException {
            if (mistake.equals("short")) {
                throw new IOException("too short");
            }
            if (!mistake.equals("noclear")) {
                names.clear();
            }
            new String(in.readAllBytes(), UTF_8).lines().forEach(names::add);
        }
    }

    private record Toggles(String mistake) implements Workload<String, String, Names> {
        @Override
        public Names newMachine() {
            return new Names(mistake);
        }

        @Override
        public Codec<String> commands() {
            return Codec.utf8();
        }

        @Override
        public Codec<String> results() {
            return Codec.utf8();
        }

        @Override
        public Action<String, String, Names> next(RandomGenerator random) {
            return Action.command("ada");
        }
    }

    /**
     * Returns the violation that is found when one member restores another's snapshot over an older state, and both
     * continue.
     */
    private static Violation violationOf(String mistake) throws IOException {
        StateMachineChecker<String, String> agreement = new StateMachineChecker<>(Codec.utf8(), Codec.utf8());
        agreement.diagnoseSnapshots();
        Names leaderNames = new Names(mistake);
        var leader = agreement.watch("member 0", leaderNames, leaderNames);
        Names followerNames = new Names(mistake);
        var follower = agreement.watch("member 1", followerNames, followerNames);
        List.of("ada", "ada", "ben").forEach(leader::apply);
        follower.apply("ada");
        ByteArrayOutputStream snapshot = new ByteArrayOutputStream();
        try (StateMachine.PinnedState pinned = leader.snapshot()) {
            leader.apply("ben");
            leader.compareState();
            pinned.writeTo(snapshot);
        }
        follower.restore(new ByteArrayInputStream(snapshot.toByteArray()));
        follower.apply("ben");
        return agreement.violation();
    }

    @Test
    void wrongSnapshotsAreBlamed() throws IOException {
        assertThat(violationOf("none")).isNull();
        assertThat(violationOf("nopin")).hasMessageContaining("after command 3 on member 0 is not pinned");
        assertThat(violationOf("noclear")).hasMessageContaining("restore must discard the older state");
        assertThat(violationOf("noflush"))
                .hasMessageContainingAll(
                        "member 1 restored the snapshot after command 3",
                        "incomplete",
                        "command: ben",
                        "member 0: removed",
                        "member 1: null");
    }

    @Test
    void aMachineNeedsOnlyOnePinAtATime() throws IOException {
        assertThat(violationOf("onepin")).isNull();
    }

    @Test
    void inAScenarioAFailingWriteCostsOnlyThatSnapshot() {
        try (var cluster = new SimulatedCluster<String, String>(
                1, () -> new Names("unwritable"), Codec.utf8(), Codec.utf8(), builder -> builder)) {
            cluster.addHost();
            cluster.startFirst(0, 1);
            cluster.run(Duration.ofSeconds(3));
            var member = cluster.member(0);
            member.propose("ada").join();
            assertThatThrownBy(() -> member.snapshot().join()).hasMessageContaining("intended");
            assertThat(member.propose("ada").join()).isEqualTo("removed");
        }
    }

    @Test
    void aDifferenceShowsTheCommandAndBothResults() {
        assertThatThrownBy(() -> Simulation.of(() -> new Toggles("random"))
                        .faults(Set.of())
                        .run(1))
                .hasMessageFindingMatch("commands alone\n  command: ada(\n  member \\d: id-\\S+){2}");
    }

    @Test
    void aFailingRestoreIsNotBlamedOnTheCluster() {
        assertThatThrownBy(
                        () -> Simulation.of(() -> new Toggles("short")).hosts(3).run(1))
                .hasMessageContainingAll("cannot restore the snapshot", "too short", "flush")
                .hasRootCauseMessage("too short");
    }

    @Test
    void aThrowingApplyKeepsItsStackTrace() {
        assertThatThrownBy(() -> Simulation.of(() -> new Toggles("throws"))
                        .faults(Set.of())
                        .run(1))
                .hasRootCauseMessage("no ada");
    }

    @Test
    void aPassingSeedLogsNothing() {
        Logger logger = (Logger) LoggerFactory.getLogger("dev.coracle");
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        logger.addAppender(lines);
        logger.setLevel(Level.INFO);
        try {
            Simulation.of(() -> new Toggles("none")).faults(Set.of()).hosts(3).run(1);
            logger.info("afterwards");
            assertThat(lines.list).map(ILoggingEvent::getMessage).containsExactly("afterwards");
        } finally {
            logger.setLevel(null);
            logger.detachAppender(lines);
        }
    }
}
