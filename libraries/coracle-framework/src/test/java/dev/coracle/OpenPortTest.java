package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.testsupport.Ports;
import dev.coracle.transport.tcp.TlsCredentials;
import java.nio.file.Path;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A member or host listens beyond loopback only with mutual TLS, or if it is insecure. */
class OpenPortTest {
    static final Path TLS_FILE = Path.of("src/test/resources/tls/shared-old.pem");

    @TempDir
    private Path folder;

    private final int port = Ports.free();

    @ParameterizedTest
    @ValueSource(strings = {"0.0.0.0", "[::]", "192.0.2.1"})
    void plaintextIsRefusedBeforeTheDirectoryIsTouched(String host) {
        assertRefused(member(host)::start);
        assertRefused(RaftHost.builder()
                .raftAddress(host + ":" + port)
                .advertiseAddress("127.0.0.1:" + port)
                .dataDirectory(folder.resolve("data"))::start);
    }

    @Test
    void missingCredentialsAreRefused() {
        TlsCredentials credentials = TlsFiles.shared(TLS_FILE).server();
        assertThatThrownBy(() -> member("127.0.0.1").tls(null, credentials)).hasMessage("server");
        assertThatThrownBy(() -> member("127.0.0.1").tls(credentials, null)).hasMessage("channel");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("slow")
    void eitherRemedyStartsTheMember(boolean insecure) throws Exception {
        var builder =
                insecure ? member("0.0.0.0").insecure(true) : member("0.0.0.0").tlsFile(TLS_FILE);
        try (var member = builder.start()) {
            assertThat(member.propose("+1").join()).isEqualTo(1);
            assertThat(member.reports().join().get(0).advice())
                    .filteredOn(text -> text.contains("open without mutual TLS"))
                    .hasSize(insecure ? 1 : 0);
        }
    }

    private RaftBuilder<String, Long, Stock> member(String host) {
        return Raft.builder(new Stock(), Codec.utf8(), Codec.int64())
                .raftAddress(host + ":" + port)
                .advertiseAddress("127.0.0.1:" + port)
                .dataDirectory(folder.resolve("data"))
                .segmentBytes(1 << 20)
                .requestTimeout(Cluster.PATIENCE);
    }

    private void assertRefused(ThrowingCallable start) {
        assertThatIllegalArgumentException()
                .isThrownBy(start)
                .withMessageStartingWith("raftAddress: ")
                .withMessageContainingAll("coracle tls init", "tlsFile", "insecure", "CORACLE_INSECURE=true");
        assertThat(folder).isEmptyDirectory();
    }
}
