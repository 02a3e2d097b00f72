package dev.coracle.cli;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.coracle.Codec;
import dev.coracle.Raft;
import dev.coracle.RaftClient;
import dev.coracle.TlsFiles;
import dev.coracle.examples.counter.Counter;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

/** Each form of key serves a member, and lets a client and the command line talk to it. */
@Tag("slow")
@Timeout(120)
@Tag("jdk")
class KeyFormsTest {
    private static final Path FIXTURES = Path.of("../libraries/coracle-framework/src/test/resources/tls");

    @TempDir
    private Path directory;

    private final Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    private final Level level = root.getLevel();

    @BeforeEach
    void quiet() {
        root.setLevel(Level.WARN);
    }

    @AfterEach
    void restore() {
        root.setLevel(level);
    }

    @ParameterizedTest
    @CsvSource({
        "member.pem, ec.key, authority.pem, ''",
        "rsa.pem, pkcs1.key, authority.pem, ''",
        "member.pem, sec1.key, authority.pem, ''",
        "ed25519.pem, ed25519.key, authority.pem, ''",
        "member.der, sec1.key, authority.pem, ''",
        "member.pem, aes.key, authority.pem, secret",
        "member.pem, aes-sha1.key, authority.pem, secret",
        "member.pem, des3.key, authority.pem, secret",
        "member.pem, pbes1.key, authority.pem, secret",
        "openssl.p12, openssl.p12, openssl.p12, secret",
        "legacy.p12, legacy.p12, authority.pem, secret",
        "no-password.p12, no-password.p12, authority.pem, ''",
        "keytool.p12, keytool.p12, trust.p12, secret",
        "keytool.jks, keytool.jks, trust.p12, secret",
        "member.pem, ec.key, changeit.jks, changeit",
        "nss.p12, nss.p12, trust.p12, secret",
        "pss.pem, pss.key, pss.pem, ''",
        "ed448.pem, ed448.key, ed448.pem, ''",
        "reversed.pem, reversed.pem, authority.pem, ''"
    })
    void asToolsWriteThem(String certificate, String key, String authorities, String password) throws Exception {
        use(
                FIXTURES.resolve(certificate),
                FIXTURES.resolve(key),
                FIXTURES.resolve(authorities),
                Files.writeString(directory.resolve("password"), password + "\n"));
    }

    @ParameterizedTest
    @CsvSource({"CRLF", "CR"})
    void asEditorsSaveThem(String lineEnd) throws Exception {
        UnaryOperator<String> saved = text -> '\ufeff' + text.replace("\n", lineEnd.equals("CR") ? "\r" : "\r\n");
        String text = Files.readString(FIXTURES.resolve("des3.key")) + Files.readString(FIXTURES.resolve("member.pem"));
        Path both = Files.writeString(directory.resolve("both"), saved.apply(text));
        use(both, both, both, Files.writeString(directory.resolve("password"), saved.apply("secret\n")));
    }

    private static void use(Path certificate, Path key, Path authorities, Path password) throws Exception {
        TlsFiles files = TlsFiles.builder(authorities)
                .certificate(certificate, key)
                .passwordFile(password)
                .read();
        try (var raft = Raft.builder(new Counter(), Codec.int64(), Codec.int64())
                        .raftAddress("127.0.0.1:0")
                        .inMemory()
                        .tls(files)
                        .certificateRoles(true)
                        .start();
                var client = RaftClient.builder(Codec.int64(), Codec.int64())
                        .addresses(raft.raftAddress())
                        .tls(files.channel())
                        .requestTimeout(Duration.ofSeconds(60))
                        .open()) {
            // The client goes first: on a loaded machine, a JVM's first handshake can outlast the command's timeout.
            assertThat(client.propose(1L).join()).isOne();
            List<String> arguments = new ArrayList<>(List.of(
                    "cluster",
                    "members",
                    "--at=" + raft.raftAddress(),
                    "--cacert=" + authorities,
                    "--cert=" + certificate,
                    "--key-password-file=" + password));
            if (!key.equals(certificate)) {
                arguments.add("--key=" + key);
            }
            StringWriter printed = new StringWriter();
            PrintWriter out = new PrintWriter(printed, true);
            assertThat(Answered.run(null, out, out, arguments))
                    .as("%s", printed)
                    .isZero();
            assertThat(printed.toString()).contains(raft.raftAddress());
            assertThat(raft.status().warnings()).noneMatch(warning -> warning.contains("certificate"));
        }
    }
}
