package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.coracle.effects.Once;
import dev.coracle.testsupport.Await;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

@Tag("slow")
class LogLinesTest {
    private static final Logger CORACLE = (Logger) LoggerFactory.getLogger("dev.coracle");

    @TempDir
    Path directory;

    private final Level level = CORACLE.getLevel();
    private final boolean additive = CORACLE.isAdditive();
    private final ListAppender<ILoggingEvent> heard = new ListAppender<>() {
        @Override
        protected void append(ILoggingEvent event) {
            event.prepareForDeferredProcessing();
            super.append(event);
        }
    };

    @BeforeEach
    void listen() {
        heard.start();
        CORACLE.setLevel(Level.INFO);
        CORACLE.setAdditive(false);
        CORACLE.addAppender(heard);
    }

    @AfterEach
    void restore() {
        CORACLE.detachAppender(heard);
        CORACLE.setAdditive(additive);
        CORACLE.setLevel(level);
    }

    @Test
    void aStartLogsASummaryAndThenReadiness() throws Exception {
        try (Cluster cluster = new Cluster(directory)) {
            List<Member> listed = Cluster.listed(3);
            cluster.startListed(listed);
            Await.untilAsserted(
                    () -> assertThat(messages()).containsOnlyOnce("member 2 is ready: the cluster has 3 members"));
            String summary = "is starting as member 2 at " + listed.get(1).address()
                    + ": cluster \"default\", 3 members, TLS off, data in ";
            assertThat(messages())
                    .anyMatch(text -> text.startsWith("Coracle ") && text.contains(summary))
                    .noneMatch(text -> text.contains("listens on"));
        }
    }

    @Test
    void aSnapshotThatACloseAbortsIsNoError() throws Exception {
        CountDownLatch writing = new CountDownLatch(1);
        var machine = new InPlaceStateMachine<String, Long>() {
            private boolean hasApplied;

            @Override
            public void open(Path state) {}

            @Override
            public Long apply(String command) {
                hasApplied = true;
                return 0L;
            }

            @Override
            public PinnedState snapshot() {
                return !hasApplied
                        ? out -> out.write(0)
                        : out -> {
                            writing.countDown();
                            try {
                                while (true) {
                                    out.write(new byte[0]);
                                }
                            } catch (IOException e) {
                                throw new UncheckedIOException(e);
                            }
                        };
            }

            @Override
            public void restore(InputStream in) throws IOException {
                in.readAllBytes();
            }

            @Override
            public void close() {}
        };
        try (var raft = Raft.builder(machine, Codec.utf8(), Codec.int64())
                .raftAddress("127.0.0.1:0")
                .dataDirectory(directory)
                .segmentBytes(64 << 10)
                .requestTimeout(Cluster.PATIENCE)
                .start()) {
            raft.propose("one").join();
            var unused = raft.snapshot();
            writing.await();
        }
        Await.untilAsserted(() -> assertThat(messages()).anyMatch(text -> text.endsWith("was aborted")));
        synchronized (heard) {
            assertThat(heard.list).noneMatch(event -> event.getLevel() == Level.ERROR);
        }
    }

    @Test
    void theApplicationsExceptionsCannotForgeALine() throws Exception {
        String text = "x\u001b[31m\nforged";
        StateMachine<String, Long> machine = new StateMachine<>() {
            @Override
            public Long apply(String command) {
                return Long.parseLong(command);
            }

            @Override
            public PinnedState snapshot() {
                throw new IllegalStateException("snapshot " + text);
            }

            @Override
            public void restore(InputStream in) throws IOException {
                in.readAllBytes();
            }
        };
        Codec<Long> results = Codec.of(
                result -> {
                    throw new IllegalStateException("codec " + text);
                },
                bytes -> 0L);
        try (var raft = Raft.builder(machine, Codec.utf8(), results)
                .raftAddress("127.0.0.1:0")
                .inMemory()
                .requestTimeout(Cluster.PATIENCE)
                .start()) {
            raft.propose("1", Once.key("k")).join();
            var unused = raft.propose(text);
            raft.stopped().join();
        }
        synchronized (heard) {
            List<String> texts = new ArrayList<>(messages());
            for (ILoggingEvent event : heard.list) {
                for (var thrown = event.getThrowableProxy(); thrown != null; thrown = thrown.getCause()) {
                    texts.add(String.valueOf(thrown.getMessage()));
                }
            }
            assertThat(String.join(" ", texts))
                    .contains("snapshot x", "codec x", "For input string")
                    .doesNotContain("\n", "\u001b");
        }
    }

    private List<String> messages() {
        synchronized (heard) {
            return heard.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
        }
    }

    @Test
    void replayedMembershipChangesAreLoggedAsTheirResult() throws Exception {
        try (Cluster cluster = new Cluster(directory)) {
            List<Member> listed = Cluster.listed(3);
            cluster.startListed(listed).get(2).propose("one").join();
            cluster.stop("c");
            cluster.startListed(listed.get(2), listed).propose("two").join();
        }
        assertThat(List.copyOf(heard.list))
                .extracting(ILoggingEvent::getFormattedMessage)
                .filteredOn(text -> text.startsWith("member 3: members: "))
                .containsExactly("member 3: members: 1, 2, 3", "member 3: members: 1, 2, 3");
    }

    @Test
    void membersThatStartAndStopInGoodOrderAreNoTrouble() throws Exception {
        Cluster cluster = new Cluster(directory);
        try {
            List<Member> listed = Cluster.listed(3);
            List<Raft<String, Long, Journal>> members = cluster.startListed(listed);
            members.get(1).propose("one").join();
            cluster.stop("c");
            members.get(0).propose("two").join();
            cluster.startListed(listed.get(2), listed).propose("three").join();
        } finally {
            cluster.close();
        }
        // The core speaks to its developers, through a logger of its own.
        List<ILoggingEvent> lines = List.copyOf(heard.list).stream()
                .filter(event -> !event.getLoggerName().equals("dev.coracle.raft"))
                // Earlier tests' certificates are watched until they are garbage-collected.
                .filter(event -> !event.getThreadName().startsWith("coracle-certificates"))
                .toList();
        assertThat(lines)
                .extracting(ILoggingEvent::getFormattedMessage)
                .contains("member 1: members: 1, 2, 3")
                .noneMatch(text -> text.contains("ConfState"));
        assertThat(lines)
                .filteredOn(event -> event.getLevel().isGreaterOrEqual(Level.WARN))
                .isEmpty();
    }
}
