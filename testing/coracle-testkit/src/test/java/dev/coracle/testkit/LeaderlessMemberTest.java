package dev.coracle.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.coracle.Codec;
import dev.coracle.Consistency;
import dev.coracle.Raft;
import dev.coracle.RaftException;
import dev.coracle.StateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class LeaderlessMemberTest {
    private static final class Nothing implements StateMachine<String, Void> {
        @Override
        public Void apply(String command) {
            return null;
        }

        @Override
        public PinnedState snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) throws IOException {
            in.readAllBytes();
        }
    }

    @Test
    void aReadWaitsForTheFirstLeaderUntilItsDeadline() {
        Duration patience = Duration.ofSeconds(30);
        try (SimulatedCluster<String, Void> cluster = new SimulatedCluster<>(
                5, Nothing::new, Codec.utf8(), Codec.nothing(), builder -> builder.segmentBytes(16_384))) {
            for (int host = 0; host < 3; host++) {
                cluster.addHost();
            }
            cluster.startFirst(0, 3);
            assertThat(cluster.runUntil(() -> cluster.member(0) != null, patience))
                    .isTrue();
            var brief = cluster.member(0).read(Consistency.LINEARIZABLE, machine -> 1, Duration.ofSeconds(2));
            var patient = cluster.member(0).read(Consistency.LINEARIZABLE, machine -> 1, patience);

            cluster.run(Duration.ofSeconds(1));
            assertThat(brief).isNotDone();
            cluster.run(Duration.ofSeconds(2));
            assertThat(RaftException.of(catchThrowable(() -> brief.getNow(0))).kind())
                    .isEqualTo(RaftException.Kind.NO_LEADER);

            cluster.startFirst(1, 3);
            cluster.startFirst(2, 3);
            assertThat(cluster.runUntil(patient::isDone, patience)).isTrue();
            assertThat(patient).isCompletedWithValue(1);
        }
    }

    /** The warnings come at growing intervals, and name the members that are missing. */
    @Test
    void aMemberWithoutALeaderWarnsAtGrowingIntervals() {
        Logger logger = (Logger) LoggerFactory.getLogger(Raft.class);
        Level before = logger.getLevel();
        logger.setLevel(Level.WARN);
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        logger.addAppender(lines);
        try (SimulatedCluster<String, Void> cluster = new SimulatedCluster<>(
                5, Nothing::new, Codec.utf8(), Codec.nothing(), builder -> builder.segmentBytes(16_384))) {
            for (int host = 0; host < 3; host++) {
                cluster.addHost();
            }
            for (int host = 0; host < 3; host++) {
                cluster.startFirst(host, 3);
            }
            Duration patience = Duration.ofSeconds(30);
            assertThat(cluster.runUntil(
                            () -> cluster.leader() >= 0
                                    && cluster.member(0) != null
                                    && cluster.member(1) != null
                                    && cluster.member(2) != null,
                            patience))
                    .isTrue();
            cluster.crash(1);
            cluster.crash(2);
            cluster.run(Duration.ofMinutes(3));
        } finally {
            logger.detachAppender(lines);
            logger.setLevel(before);
        }
        List<String> warnings = lines.list.stream()
                .map(ILoggingEvent::getFormattedMessage)
                .filter(line -> line.contains("has had no leader for"))
                .toList();
        assertThat(warnings).as("%s", warnings).hasSizeBetween(3, 5);
        assertThat(warnings.get(0))
                .startsWith("member 1 has had no leader for 1")
                .contains("member 2 at ", "member 3 at ", "cannot accept writes: no answer from ", ". A majority");
    }
}
