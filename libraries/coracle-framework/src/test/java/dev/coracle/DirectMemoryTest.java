package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Jvm;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Members and a client work with the 10 MiB of direct memory that Spring Boot's default image allows. */
@Tag("slow")
class DirectMemoryTest {
    private static final String DONE = "all commands returned";

    /** Runs two members and a client. The arguments are a directory, and a TLS file if they use TLS. */
    public static void main(String[] arguments) throws Exception {
        var client = RaftClient.builder(Codec.bytes(), Codec.bytes()).requestTimeout(Await.TIMEOUT);
        if (arguments.length > 1) {
            client.tlsFile(Path.of(arguments[1]));
        }
        try (var leader = member(arguments, "1").start();
                var follower = member(arguments, "2").join(leader.raftAddress()).start();
                var remote = client.addresses(leader.raftAddress()).open()) {
            List<CompletableFuture<byte[]>> results = new ArrayList<>();
            for (int i = 0; i < 100; i++) {
                results.add(follower.propose(new byte[50_000]));
                results.add(remote.propose(new byte[i % 20 == 0 ? 1_000_000 : 50_000]));
            }
            results.forEach(CompletableFuture::join);
            System.out.println(DONE);
        }
    }

    private static RaftBuilder<byte[], byte[], Echo<byte[]>> member(String[] arguments, String name) {
        var member = Raft.builder(new Echo<byte[]>(), Codec.bytes(), Codec.bytes())
                .raftAddress("127.0.0.1:0")
                .dataDirectory(Path.of(arguments[0], name))
                .requestTimeout(Await.TIMEOUT);
        return arguments.length > 1 ? member.tlsFile(Path.of(arguments[1])) : member;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void concurrentLargeCommandsSucceed(boolean tls, @TempDir Path directory) throws Exception {
        List<String> command = Jvm.small("-Xmx768m", "-XX:MaxDirectMemorySize=10m", "-XX:TieredStopAtLevel=4")
                .command(DirectMemoryTest.class, directory.toString());
        if (tls) {
            command.add(OpenPortTest.TLS_FILE.toString());
        }
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        try {
            assertThat(new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                    .contains(DONE)
                    .doesNotContain("OutOf");
        } finally {
            process.destroyForcibly();
        }
    }
}
