package dev.coracle.internal.management.tls;

import static dev.coracle.TlsFixtures.fixture;
import static dev.coracle.TlsFixtures.tls;
import static dev.coracle.TlsFixtures.write;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.coracle.Raft;
import dev.coracle.TlsFiles;
import dev.coracle.node.Clock;
import dev.coracle.transport.tcp.TlsCredentials;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

@Tag("jdk")
@Tag("slow")
class MemberCertificateCheckerTest {
    @TempDir
    private Path directory;

    private Instant now = Instant.parse("2030-01-01T00:00:00Z");
    private final Clock clock = new Clock() {
        @Override
        public long nanoTime() {
            return 0;
        }

        @Override
        public long timeMillis() {
            return now.toEpochMilli();
        }
    };

    private MemberCertificateChecker check(TlsCredentials server, TlsCredentials channel, String address) {
        MemberCertificateChecker certificate = new MemberCertificateChecker(server, channel, true, clock);
        certificate.check(1, address);
        return certificate;
    }

    @ParameterizedTest
    @CsvSource({
        "member, 2030-01-01, 127.0.0.1:1,",
        "member, 2030-01-01, [::1]:1,",
        "member, 2030-01-01, [0:0::0001%lo]:1,",
        "member, 2030-01-01, [::2]:1, does not name the host of [::2]:1",
        "member, 2030-01-01, [::2]:1, is not that of member 1",
        "chained, 2030-01-01, 127.0.0.1:1,",
        "chained, 2109-12-20, 127.0.0.1:1, CN=intermediate expires at 2110-01-01",
        "expired, 2020-12-01, 127.0.0.1:1,",
        "expired, 2020-12-02, 127.0.0.1:1, expires at 2021-01-01",
        "expired, 2021-01-02, 127.0.0.1:1, expired at 2021-01-01",
        "one-day, 2040-01-01, 127.0.0.1:1,",
        "one-day, 2040-01-01T17:59, 127.0.0.1:1,",
        "one-day, 2040-01-01T18:00, 127.0.0.1:1, expires at 2040-01-02",
        "one-day, 2030-01-01, 127.0.0.1:1, is not valid before 2040-01-01",
        "foreign, 2030-01-01, 127.0.0.1:1, is signed by CN=other",
        "forged, 2030-01-01, 127.0.0.1:1, must not sign others",
        "elsewhere, 2030-01-01, elsewhere.example:1, lacks the extended key usage clientAuth",
        "elsewhere, 2030-01-01, elsewhere.example:1, is not that of a member"
    })
    void warnsOfWhatPeersWillRefuse(String name, String day, String address, @Nullable String expected)
            throws Exception {
        now = Instant.parse(day + (day.contains("T") ? ":00Z" : "T00:00:00Z"));
        TlsFiles files = tls(name);
        List<String> warnings = check(files.server(), files.channel(), address).warnings();
        if (expected == null) {
            assertThat(warnings).isEmpty();
        } else {
            assertThat(warnings).anyMatch(warning -> warning.contains(expected));
        }
    }

    @Test
    void aCertificateThatCanSignIsLoggedOnceAndLeavesTheStatusClean() throws Exception {
        TlsFiles files = tls("ca-true");
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        Logger logger = (Logger) LoggerFactory.getLogger(Raft.class);
        Level before = logger.getLevel();
        logger.setLevel(Level.WARN);
        logger.addAppender(log);
        try {
            assertThat(check(files.server(), files.channel(), "127.0.0.1:1").warnings())
                    .isEmpty();
        } finally {
            logger.detachAppender(log);
            logger.setLevel(before);
        }
        assertThat(List.copyOf(log.list))
                .filteredOn(event -> event.getMessage().contains("CN=ca-true has CA:TRUE"))
                .hasSize(1);
    }

    @Test
    void anApplicationsOwnCredentialsAreCheckedToo() throws Exception {
        ReloadableCredentials loaded =
                ReloadableCredentials.behind(tls("expired").server());
        TlsCredentials own = new TlsCredentials(loaded.keys(), loaded.trust());
        assertThat(check(own, own, "").warnings()).singleElement().asString().contains("expired at");
    }

    @Test
    void aHalfWrittenFileWithdrawsNoAuthority() throws Exception {
        Path authorities = write(directory.resolve("ca"), "other", "authority");
        CredentialFiles files = new CredentialFiles(null, null, authorities, null, "");
        ReloadableCredentials credentials = files.load(clock);

        write(authorities, "other");
        files.poll(credentials);
        String whole = Files.readString(write(authorities, "other", "authority"));
        files.poll(credentials);
        Files.writeString(authorities, whole.substring(0, whole.length() - 100));
        files.poll(credentials);
        assertThat(credentials.warnings()).singleElement().asString().contains("is truncated");
        assertThat(credentials.withdrawals()).isZero();

        write(authorities, "other");
        files.poll(credentials);
        files.poll(credentials);
        assertThat(credentials.withdrawals()).isOne();
    }

    @Test
    void anInvalidFileNeverReplacesAValidOne() throws Exception {
        Path own = write(directory.resolve("own"), "expired");
        Path authorities = write(directory.resolve("ca"), "authority", "other");
        CredentialFiles files = new CredentialFiles(own, fixture("ec.key"), authorities, null, "");
        ReloadableCredentials credentials = files.load(clock);
        Supplier<String> reload = () -> {
            files.reload(credentials);
            MemberCertificateChecker checked = check(credentials.current(false), credentials.current(true), "");
            return checked.expiry().orElseThrow() + " " + checked.warnings();
        };
        write(own, "member");
        assertThat(reload.get()).isEqualTo("2120-01-01T00:00:00Z []");
        write(own, "expired");
        assertThat(reload.get()).startsWith("2120").contains("stay in use", "expired at");

        write(own, "other");
        write(authorities, "authority");
        assertThat(reload.get()).startsWith("2120").contains("does not match");
        assertThat(credentials.withdrawals())
                .as("despite the wrong certificate")
                .isOne();
        write(authorities, "expired");
        assertThat(reload.get()).contains("all new authorities have expired");
        assertThat(credentials.withdrawals()).isOne();

        write(authorities, "authority");
        write(own, "one-day");
        assertThat(reload.get()).startsWith("2120").contains("not valid before");
        now = Instant.parse("2040-01-01T00:00:00Z");
        assertThat(reload.get()).startsWith("2040-01-02").doesNotContain("stay in use");
    }
}
