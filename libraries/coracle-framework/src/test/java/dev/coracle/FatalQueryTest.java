package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Jvm;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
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
                raft.propose(0L, Await.TIMEOUT)
                        .handle((result, failure) -> true)
                        .join();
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
        public void restore(InputStream in) throws IOException {
            in.readAllBytes();
        }
    }

    private RaftClient.Builder<Long, Long> clientOfNewCluster(int size) throws Exception {
        List<String> addresses = Cluster.freeAddresses(size);
        for (String address : addresses) {
            processes.add(new ProcessBuilder(Jvm.small("-Xmx96m", "-XX:+ExitOnOutOfMemoryError")
                            .command(
                                    Allocator.class,
                                    root.resolve("member" + processes.size()).toString(),
                                    address,
                                    String.join(",", addresses)))
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start());
        }
        for (Process process : processes) {
            assertThat(process.inputReader().lines().anyMatch("serves"::equals)).isTrue();
        }
        return RaftClient.builder(Codec.int64(), Codec.int64())
                .addresses(addresses)
                .requestTimeout(Await.TIMEOUT);
    }

    @AfterEach
    void kill() {
        processes.forEach(process -> process.destroyForcibly().onExit().join());
    }

    @Test
    void aClientThatRepeatsNoLostQueryLeavesTwoOfThreeMembers() throws Exception {
        try (var client = clientOfNewCluster(3).repeatLostQueries(false).open()) {
            assertFatalQueryLeaves(2, "repeatLostQueries is off", client);
        }
    }

    @Test
    void byDefaultThreeOfFiveMembersAreLeft() throws Exception {
        try (var client = clientOfNewCluster(5).open()) {
            assertFatalQueryLeaves(3, "two leaders have failed", client);
        }
    }

    private void assertFatalQueryLeaves(int survivors, String reason, RaftClient<Long, Long> client) {
        RaftException failure = RaftException.of(catchThrowable(client.query(1L << 30)::join));
        assertThat(processes)
                .as("the members after: %s", failure)
                .filteredOn(Process::isAlive)
                .hasSizeGreaterThanOrEqualTo(survivors);
        CompletableFuture<Long> written = client.openSession().thenCompose(session -> session.propose(7L));
        assertThat(written.join()).isEqualTo(7L);

        if (failure.certainty() == RaftException.Certainty.NOT_DONE) {
            // On a busy machine, a leader may live long enough to name the query as slow. That ends the repetitions
            // early.
            assertThat(failure).hasMessageContaining("so it is not repeated at another member");
            assertThat(processes).filteredOn(Process::isAlive).hasSizeGreaterThanOrEqualTo(survivors);
        } else {
            assertThat(failure).hasMessageContaining(reason);
            assertThat(failure.certainty()).isEqualTo(RaftException.Certainty.UNKNOWN);
            assertThat(processes).filteredOn(Process::isAlive).hasSize(survivors);
        }
    }
}
