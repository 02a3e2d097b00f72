package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** How many members a query takes with it that ends the process of each member that runs it. */
@Tag("long")
@Timeout(180)
class FatalQueryTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private final List<Process> processes = new ArrayList<>();

    @TempDir
    private Path root;

    /** Allocates as many bytes as a query names. */
    static final class Allocator implements QueryableStateMachine<Long, Long> {
        public static void main(String[] arguments) throws Exception {
            List<String> addresses = List.of(arguments[2].split(",", -1));
            try (var raft = Raft.builder(new Allocator(), Codec.int64(), Codec.int64())
                    .dataDirectory(Path.of(arguments[0]))
                    .raftAddress(arguments[1])
                    .members(IntStream.range(0, addresses.size())
                            .mapToObj(i -> Member.voter(i + 1, addresses.get(i)))
                            .toList())
                    .segmentBytes(1 << 20)
                    .start()) {
                raft.propose(0L, PATIENCE).handle((result, failure) -> true).join();
                System.out.println("serves");
                System.in.read();
            }
        }

        @Override
        public Long apply(Long command) {
            return command;
        }

        @Override
        public Long query(Long size) {
            return (long) new byte[size.intValue()].length;
        }

        @Override
        public PinnedState snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) {}
    }

    private RaftClient.Builder<Long, Long> clientOfNewCluster(int size) throws Exception {
        List<String> addresses = Cluster.freeAddresses(size);
        for (String address : addresses) {
            processes.add(new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "java")
                                    .toString(),
                            "-Xmx96m",
                            "-XX:+ExitOnOutOfMemoryError",
                            "-XX:+UseSerialGC",
                            "-XX:TieredStopAtLevel=1",
                            "-cp",
                            System.getProperty("java.class.path"),
                            Allocator.class.getName(),
                            root.resolve("member" + processes.size()).toString(),
                            address,
                            String.join(",", addresses))
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start());
        }
        for (Process process : processes) {
            assertThat(process.inputReader().lines().anyMatch("serves"::equals)).isTrue();
        }
        return RaftClient.builder(Codec.int64(), Codec.int64())
                .addresses(addresses)
                .requestTimeout(PATIENCE);
    }

    @AfterEach
    void kill() {
        processes.forEach(process -> process.destroyForcibly().onExit().join());
    }

    @Test
    void aClientThatRepeatsNoLostQueryLeavesTwoOfThreeMembers() throws Exception {
        try (var client = clientOfNewCluster(3).repeatLostQueries(false).open()) {
            assertThat(fatalQuery(client)).hasMessageContaining("repeatLostQueries is off");
            assertThatWritesSucceedWith(2, client);
        }
    }

    @Test
    void byDefaultThreeOfFiveMembersAreLeft() throws Exception {
        try (var client = clientOfNewCluster(5).open()) {
            assertThat(fatalQuery(client)).hasMessageContaining("two leaders have failed");
            assertThatWritesSucceedWith(3, client);
        }
    }

    private static RaftException fatalQuery(RaftClient<Long, Long> client) {
        RaftException failure = RaftException.of(catchThrowable(client.query(1L << 30)::join));
        assertThat(failure.certainty()).isEqualTo(RaftException.Certainty.UNKNOWN);
        return failure;
    }

    private void assertThatWritesSucceedWith(int survivors, RaftClient<Long, Long> client) {
        CompletableFuture<Long> written = client.openSession().thenCompose(session -> session.propose(7L));
        assertThat(written.join()).isEqualTo(7L);
        assertThat(processes).filteredOn(Process::isAlive).hasSize(survivors);
    }
}
