package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.coracle.RaftException.Certainty;
import dev.coracle.RaftException.Kind;
import dev.coracle.effects.Once;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How failures of the application reach callers and operators. */
@Tag("slow")
class OutcomesTest {
    private static Raft<String, String, Script> raft;
    private static RaftClient<String, String> client;

    /** Each command or query names its outcome. */
    private static final class Script implements QueryableStateMachine<String, String> {
        @Override
        public String apply(String command) {
            return query(command);
        }

        @Override
        public String query(String request) {
            return switch (request) {
                case "null" -> throw new CommandRefusedException(null);
                case "empty" -> throw new CommandRefusedException("");
                case "long" -> throw new CommandRefusedException("\u20ac".repeat(100_000));
                case "malformed" -> throw new CommandRefusedException("\ud800\0%s{}");
                case "mimic" -> throw new CommandRefusedException("the query threw: nothing");
                case "bug" -> throw new IllegalStateException("a bug");
                case "full" -> throw new UncheckedIOException(new IOException("No space left on device"));
                case "broken" -> throw new UncheckedIOException(new IOException("Input/output error"));
                case "sql" -> throw new IllegalStateException("insert", new SQLException("database or disk is full"));
                case "storage" -> throw new DiskStateMachine.StorageFailedException("bad sector", new IOException());
                case "large" -> "x".repeat(100_000);
                default -> request;
            };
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

    @BeforeAll
    static void start() throws Exception {
        raft = startMember();
        client = RaftClient.builder(Codec.utf8(), Codec.utf8())
                .addresses(raft.raftAddress())
                .requestTimeout(Cluster.PATIENCE)
                .open();
    }

    @AfterAll
    static void close() {
        client.close();
        raft.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"null", "empty", "long", "malformed"})
    void aRefusalWithAnyMessageIsARefusal(String request) {
        Stream<CompletableFuture<String>> commands = Stream.<Proposer<String, String>>of(raft, client)
                .flatMap(
                        proposer -> Stream.of(proposer.propose(request), proposer.propose(request, Once.key(request))));
        Stream<CompletableFuture<String>> all = Stream.of(
                        commands, Stream.of(client.openSession().join().propose(request)), queries(request))
                .flatMap(requests -> requests);

        assertThat(all.map(OutcomesTest::failure)).hasSize(8).allSatisfy(failure -> {
            assertThat(failure.kind()).isEqualTo(Kind.REFUSED);
            assertThat(failure.certainty()).isEqualTo(Certainty.NOT_DONE);
            assertThat(failure).hasCauseInstanceOf(CommandRefusedException.class);
        });
        raft.snapshot().join();
        assertThat(client.propose("next").join()).isEqualTo("next");
    }

    @Test
    void aQueryWithABugFailsWithItsOwnKind() {
        assertThat(queries("bug").map(OutcomesTest::failure)).allSatisfy(failure -> {
            assertThat(failure.kind()).isEqualTo(Kind.APPLICATION);
            assertThat(failure.certainty()).isEqualTo(Certainty.NOT_DONE);
            assertThat(failure).hasMessage("the query threw: java.lang.IllegalStateException: a bug");
        });
        assertThat(failure(client.propose("mimic")).kind()).isEqualTo(Kind.REFUSED);
    }

    @Test
    void aRetryWhoseResultWasNotKeptIsDone() {
        raft.propose("large", Once.key("report")).join();
        ClientSession<String, String> session = raft.openSession().join();
        long sequence = session.nextSequence();
        session.propose("large").join();

        assertThat(List.of(
                        failure(raft.propose("large", Once.key("report"))),
                        failure(client.propose("large", Once.key("report"))),
                        failure(client.session(session.id(), sequence).propose("large"))))
                .allSatisfy(failure -> {
                    assertThat(failure.kind()).isEqualTo(Kind.RESULT_GONE);
                    assertThat(failure.certainty()).isEqualTo(Certainty.DONE);
                });
    }

    @ParameterizedTest
    @CsvSource({"full,No space left", "broken,Input/output error", "sql,disk is full", "storage,bad sector"})
    void aDiskErrorIsNotBlamedOnTheCommand(String command, String error) throws Exception {
        try (var member = startMember()) {
            var unused = member.propose(command);

            assertThat(member.stopped().join().text()).contains(error).doesNotContain("skipEntry", "fixed version");
        }
    }

    private static Raft<String, String, Script> startMember() throws Exception {
        return Raft.builder(new Script(), Codec.utf8(), Codec.utf8())
                .raftAddress("127.0.0.1:0")
                .inMemory()
                .requestTimeout(Cluster.PATIENCE)
                .start();
    }

    private static Stream<CompletableFuture<String>> queries(String request) {
        return Stream.of(
                raft.read(script -> script.query(request)),
                raft.query(request, Cluster.PATIENCE),
                client.query(request));
    }

    private static RaftException failure(CompletableFuture<?> future) {
        return RaftException.of(catchThrowable(future::join));
    }
}
