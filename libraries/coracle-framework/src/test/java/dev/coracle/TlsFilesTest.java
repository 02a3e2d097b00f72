package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.UUID;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Certificates that sign themselves, each its own authority. */
@Timeout(90)
@Tag("jdk")
@Tag("slow")
class TlsFilesTest {
    @TempDir
    private static Path directory;

    private static TestCertificate first;
    private static TestCertificate second;

    @BeforeAll
    static void generate() throws Exception {
        first = TestCertificate.generate(directory, "first", "EC -groupname secp256r1", "ip:127.0.0.1");
        second = TestCertificate.generate(directory, "second", "RSA -keysize 2048", "ip:127.0.0.1");
    }

    private static Path file(String name, String text) throws IOException {
        return file(name, text, StandardCharsets.UTF_8);
    }

    private static Path file(String name, String text, Charset charset) throws IOException {
        return Files.writeString(directory.resolve(name), text, charset);
    }

    private static TlsFiles files(String name, TestCertificate identity, String authorities) throws IOException {
        return TlsFiles.of(
                file(name + ".pem", identity.certificate()),
                file(name + ".key", identity.key()),
                file(name + ".ca", authorities));
    }

    private static RaftClient<String, Long> client(Raft<?, ?, ?> member, TlsFiles files) {
        return RaftClient.builder(Codec.utf8(), Codec.int64())
                .addresses(member.raftAddress())
                .requestTimeout(Cluster.PATIENCE)
                .tls(files.channel())
                .open();
    }

    @Test
    void changedCertificatesCountForNewConnections() throws Exception {
        String both = first.certificate() + second.certificate();
        TlsFiles own = files("member", first, first.certificate());
        TlsFiles others = files("client", second, both);
        try (Raft<String, Long, Stock> raft = Raft.builder(new Stock(), Codec.utf8(), Codec.int64())
                .raftAddress("127.0.0.1:0")
                .inMemory()
                .tls(own)
                .start()) {
            try (RaftClient<String, Long> client = client(raft, others)) {
                RaftException refusal = RaftException.of(
                        catchThrowable(() -> client.propose("+1").join()));
                assertThat(refusal.kind()).as("%s", refusal).isEqualTo(RaftException.Kind.REFUSED);
            }
            Path authorities = file("member.ca", both);
            Files.setLastModifiedTime(authorities, FileTime.from(Instant.now().plusSeconds(5)));
            own.refresh();
            try (RaftClient<String, Long> client = client(raft, others)) {
                assertThat(client.propose("+1").join()).isEqualTo(1);
            }
            // A broken file changes nothing.
            Files.setLastModifiedTime(
                    file("member.ca", "nonsense"), FileTime.from(Instant.now().plusSeconds(10)));
            own.refresh();
            try (RaftClient<String, Long> client = client(raft, others)) {
                assertThat(client.propose("+1").join()).isEqualTo(2);
            }
        }
    }

    /** These are the options and the layout of {@code tls init} in release ae09dae9, so they must not change. */
    @Test
    void membersAndClientsAcceptTheSharedFileOfARelease() throws Exception {
        TestCertificate shared = TestCertificate.generate(
                directory,
                "coracle-" + new UUID(1, 2),
                "-keyalg EC -groupname secp256r1 -ext san=dns:localhost,ip:127.0.0.1 -ext bc:critical=ca:false"
                        + " -startdate -1d -validity 36525");
        Path file = file("cluster.pem", shared.key() + shared.certificate());
        try (var founder = member(file).start();
                var joiner = member(file).join(founder.raftAddress()).start();
                RaftClient<String, Long> client = RaftClient.builder(Codec.utf8(), Codec.int64())
                        .addresses(joiner.raftAddress())
                        .requestTimeout(Cluster.PATIENCE)
                        .tlsFile(file)
                        .open()) {
            assertThat(joiner.propose("+1").join()).isEqualTo(1);
            assertThat(client.propose("+1").join()).isEqualTo(2);
        }
    }

    @ParameterizedTest
    @CsvSource({"rw-------, 0", "r--r-----, 0", "rw-r--r--, 1", "rw-rw-rw-, 1"})
    @DisabledOnOs(OS.WINDOWS)
    @Tag("slow")
    void aSharedFileThatEveryoneCanAccessGivesAdvice(String permissions, int advice) throws Exception {
        Path file = file("cluster.pem", first.key() + first.certificate());
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(permissions));
        try (var member = member(file).start()) {
            assertThat(member.reports().join().get(0).advice())
                    .hasSize(advice)
                    .allMatch(text -> text.contains(file.toString()) && text.contains("chmod o-rw"));
        }
    }

    private static RaftBuilder<String, Long, Stock> member(Path sharedFile) {
        return Raft.builder(new Stock(), Codec.utf8(), Codec.int64())
                .raftAddress("127.0.0.1:0")
                .inMemory()
                .requestTimeout(Cluster.PATIENCE)
                .tlsFile(sharedFile);
    }

    @Test
    void filesAreReadAsPeopleSaveThem() throws Exception {
        Path key = file("k", first.key());
        Path authority = file("ca", first.certificate());
        String text = "Bag Attributes\n  friendlyName: node\n" + first.certificate() + "\n\n";
        TlsFiles.of(file("crlf", text.replace("\n", "\r\n")), key, authority);
        TlsFiles.of(file("bom", "\ufeff" + text), key, authority);
        TlsFiles.of(file("comment", "friendlyName: J\u00fcrgen\n" + text, StandardCharsets.ISO_8859_1), key, authority);
        Path wide = file("utf16", text, StandardCharsets.UTF_16);
        assertThatThrownBy(() -> TlsFiles.of(wide, key, authority))
                .hasMessageContainingAll(wide.toString(), "save it as UTF-8");
        assertThatThrownBy(() -> TlsFiles.builder(authority).passwordFile(wide).read())
                .hasMessageContainingAll(wide.toString(), "save it as UTF-8");
        Path together = file("together", first.key() + first.certificate());
        TlsFiles.of(together, together, authority);
    }

    @Test
    void errorsNameTheFileAndItsProblem() throws Exception {
        Path certificate = file("c", first.certificate());
        Path key = file("k", first.key());
        Path missing = directory.resolve("missing");
        assertThatThrownBy(() -> TlsFiles.of(missing, key, certificate))
                .isInstanceOf(IOException.class)
                .hasMessage("there is no file " + missing);
        assertThatThrownBy(() -> TlsFiles.of(key, key, certificate))
                .hasMessageStartingWith(key + " holds no certificate");
        assertThatThrownBy(() -> TlsFiles.of(certificate, certificate, certificate))
                .hasMessageContaining("holds no private key that can be read; it has CERTIFICATE");
        assertThatThrownBy(() -> TlsFiles.of(certificate, file("rsa", second.key()), certificate))
                .hasMessageContaining("holds no EC key, as the certificate needs");
        Path curve = TlsFixtures.fixture("secp256k1.pem");
        assertThatThrownBy(() -> TlsFiles.of(curve, curve, certificate))
                .hasMessageContainingAll("the curve secp256k1", "does not support");
    }
}
