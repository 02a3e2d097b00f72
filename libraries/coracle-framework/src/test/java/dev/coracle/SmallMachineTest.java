package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.testsupport.Await;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A member in a process with 400 file descriptors and 256 MiB of heap. */
@Tag("long")
@DisabledOnOs(OS.WINDOWS)
class SmallMachineTest {
    private static final String LISTENS = "listens on port ";

    private final List<AutoCloseable> opened = new ArrayList<>();

    /** Answers each command with a new array of the size that it names. */
    static final class Allocator implements StateMachine<Long, byte[]> {
        public static void main(String[] arguments) throws Exception {
            try (var raft = member(Path.of(arguments[0])).start()) {
                System.out.println(LISTENS + raft.raftAddress().substring("127.0.0.1:".length()));
                System.in.read();
            }
        }

        @Override
        public byte[] apply(Long size) {
            return new byte[size.intValue()];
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

    private static RaftBuilder<Long, byte[], Allocator> member(Path directory) {
        return Raft.builder(new Allocator(), Codec.int64(), Codec.bytes())
                .raftAddress("127.0.0.1:0")
                .dataDirectory(directory)
                .segmentBytes(1 << 20)
                .snapshotEntries(100);
    }

    private int startProcess(Path directory) throws Exception {
        Process process = new ProcessBuilder(
                        "sh",
                        "-c",
                        "ulimit -n 400 && exec \"$@\"",
                        "sh",
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx256m",
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Allocator.class.getName(),
                        directory.toString())
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        opened.add(() -> process.destroyForcibly().waitFor());
        String line = process.inputReader()
                .lines()
                .filter(text -> text.startsWith(LISTENS))
                .findFirst()
                .orElseThrow();
        return Integer.parseInt(line.substring(LISTENS.length()));
    }

    private <T extends AutoCloseable> T keep(T closeable) {
        opened.add(closeable);
        return closeable;
    }

    @AfterEach
    void closeAll() throws Exception {
        for (int i = opened.size() - 1; i >= 0; i--) {
            opened.get(i).close();
        }
    }

    @Test
    void aFullPortAndLargeResultsStopNeitherWritesNorJoins(@TempDir Path directory) throws Exception {
        int port = startProcess(directory.resolve("1"));
        String address = "127.0.0.1:" + port;
        var clients = RaftClient.builder(Codec.int64(), Codec.bytes())
                .addresses(address)
                .requestTimeout(Await.TIMEOUT);
        var first = keep(clients.open());
        first.propose(0L).get();
        for (String beginning : List.of("Coracle\2", "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", "")) {
            for (int i = 0; i < 400; i++) {
                keep(new Socket("127.0.0.1", port))
                        .getOutputStream()
                        .write(beginning.getBytes(StandardCharsets.US_ASCII));
            }
        }
        // Connections without a request are closed to make room.
        assertThat(keep(clients.open()).propose(0L).get()).isEmpty();

        var joiner = keep(member(directory.resolve("2"))
                .requestTimeout(Await.TIMEOUT)
                .join(address)
                .start());
        List<CompletableFuture<RaftException.Kind>> large = new ArrayList<>();
        for (int i = 0; i < 300; i++) {
            large.add(kindOf(first.propose(2_000_000L)));
        }
        for (var outcome : large) {
            assertThat(outcome.get()).isIn(null, RaftException.Kind.OVERLOADED, RaftException.Kind.UNKNOWN);
        }
        assertThat(first.propose(1L).get()).hasSize(1);
        assertThat(joiner.propose(1L).get()).hasSize(1);
    }

    private static CompletableFuture<RaftException.Kind> kindOf(CompletableFuture<byte[]> request) {
        return request.handle((result, failure) ->
                failure == null ? null : RaftException.of(failure).kind());
    }
}
