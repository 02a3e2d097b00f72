package dev.coracle.internal.management.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.coracle.ClusterClient;
import dev.coracle.Codec;
import dev.coracle.MemberReport;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.RaftClient;
import dev.coracle.RaftException;
import dev.coracle.Stock;
import dev.coracle.TestCertificate;
import dev.coracle.TlsFiles;
import dev.coracle.internal.requests.command.QueryTask;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
@Timeout(120)
@Tag("jdk")
class CertificateRolesTest {
    private static final String HERE = "ip:127.0.0.1";

    @TempDir
    private static Path directory;

    private static TestCertificate member;
    private static String authorities;
    private static Raft<String, Long, Stock> raft;

    /** What a row of the table is about. */
    private interface Request {
        void send(TlsFiles files) throws Exception;
    }

    private static final Map<String, Request> REQUESTS = Map.of(
            "list the members",
                    files -> withCluster(files, cluster -> cluster.members().join()),
            "send commands, queries and sessions", CertificateRolesTest::propose,
            "read the status, verify, take a snapshot or a backup",
                    files -> withCluster(files, cluster -> {
                        MemberReport report = cluster.status().join().get(0);
                        assertThat(cluster.verify(Duration.ofMinutes(1))
                                        .join()
                                        .digests()
                                        .isEmpty())
                                .isNotEqualTo(report.isAnswered());
                        if (!report.isAnswered()) {
                            throw new IllegalStateException(report.silence());
                        }
                        cluster.snapshot(report.member()).join();
                        cluster.backup(OutputStream.nullOutputStream());
                    }),
            "transfer leadership, change or remove members",
                    files -> withCluster(
                            files,
                            cluster -> cluster.transferLeadership(raft.id()).join()),
            "require a version",
                    files ->
                            withCluster(files, cluster -> cluster.require(11, 0).join()),
            "join, and send Raft's messages", CertificateRolesTest::join);

    private interface Work {
        void run(ClusterClient cluster) throws Exception;
    }

    private static void withCluster(TlsFiles files, Work work) throws Exception {
        try (ClusterClient cluster = ClusterClient.open(List.of(raft.raftAddress()), files.channel())) {
            work.run(cluster);
        }
    }

    private static void propose(TlsFiles files) {
        try (RaftClient<String, Long> client = RaftClient.builder(Codec.utf8(), Codec.int64())
                .addresses(raft.raftAddress())
                .tls(files.channel())
                .open()) {
            client.propose("+1").join();
            client.query("count").join();
            client.openSession().join().propose("-1").join();
        }
    }

    private static void join(TlsFiles files) throws Exception {
        try (Raft<String, Long, Stock> joining = builder(files)
                .join(raft.raftAddress())
                .learner(true)
                .requestTimeout(Duration.ofSeconds(1))
                .start()) {
            joining.leave().join();
        }
    }

    private static RaftBuilder<String, Long, Stock> builder(TlsFiles files) {
        return Raft.builder(new Stock(), Codec.utf8(), Codec.int64())
                .raftAddress("127.0.0.1:0")
                .inMemory()
                .tls(files);
    }

    private static TestCertificate generate(String name, String names) throws Exception {
        return TestCertificate.generate(directory, name, "EC -groupname secp256r1", names);
    }

    @BeforeAll
    static void start() throws Exception {
        member = generate("member", HERE + ",uri:coracle:member");
        authorities = member.certificate();
    }

    @AfterAll
    static void stop() {
        if (raft != null) {
            raft.close();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void everyCellOfTheTableHolds(boolean requiresRoles) throws Exception {
        List<List<String>> rows = table();
        List<String> roles = rows.get(0).subList(1, rows.get(0).size());
        TestCertificate[] certificates = new TestCertificate[roles.size()];
        for (int i = 0; i < certificates.length; i++) {
            boolean accepted = roles.get(i).startsWith("coracle:");
            certificates[i] = generate("role" + i + requiresRoles, HERE + (accepted ? ",uri:" + roles.get(i) : ""));
            authorities += accepted ? certificates[i].certificate() : "";
        }
        stop();
        raft = builder(member.files(directory, "own", authorities))
                .certificateRoles(requiresRoles)
                .start();
        assertThat(rows.stream().skip(1).map(row -> row.get(0))).containsExactlyInAnyOrderElementsOf(REQUESTS.keySet());
        for (List<String> row : rows.subList(1, rows.size())) {
            for (int i = 0; i < certificates.length; i++) {
                TlsFiles files = certificates[i].files(directory, "role" + i, authorities);
                String failure = "";
                try {
                    REQUESTS.get(row.get(0)).send(files);
                } catch (Exception e) {
                    failure = e.toString();
                }
                System.out.println(row.get(0) + " | " + roles.get(i) + " | " + failure);
                assertThat(failure.isEmpty() ? "yes" : "no")
                        .as("%s, %s: %s", row.get(0), roles.get(i), failure)
                        .isEqualTo(row.get(i + 1));
            }
        }
    }

    @Test
    void lastBackupFailsIfEveryMemberRefusesTheRequest() throws Exception {
        TestCertificate client = generate("client", HERE + ",uri:coracle:client");
        String trusted = member.certificate() + client.certificate();
        try (var strict = builder(member.files(directory, "backedUp", trusted))
                        .certificateRoles(true)
                        .start();
                ClusterClient cluster = ClusterClient.open(
                        List.of(strict.raftAddress()),
                        client.files(directory, "client", trusted).channel())) {
            assertThat(cluster.members().join()).hasSize(1);

            assertThat(catchThrowable(cluster.lastBackup()::join)).hasMessageContaining("coracle:administrator");
        }
    }

    @Test
    void aClientWithoutARoleIsRefusedForGood() throws Exception {
        TestCertificate plain = generate("plain", HERE);
        String trusted = member.certificate() + plain.certificate();
        try (var strict = builder(member.files(directory, "strict", trusted))
                        .certificateRoles(true)
                        .start();
                RaftClient<String, Long> client = RaftClient.builder(Codec.utf8(), Codec.int64())
                        .addresses(strict.raftAddress())
                        .tls(plain.files(directory, "plain", trusted).channel())
                        .requestTimeout(Duration.ofMinutes(1))
                        .open()) {
            RaftException failure = RaftException.of(catchThrowable(client.propose("+1")::join));

            assertThat(failure).hasMessageContaining("coracle:client");
            assertThat(failure.certainty()).isEqualTo(RaftException.Certainty.NOT_DONE);
        }
    }

    @Test
    void aCertificateWithoutARoleHasFullAccessByDefault() throws Exception {
        TestCertificate plain = generate("unrestricted", HERE);
        TlsFiles files = plain.files(directory, "unrestricted", plain.certificate());
        stop();
        raft = builder(files).start();
        for (Request request : REQUESTS.values()) {
            request.send(files);
        }
    }

    @Test
    void aRefusalNamesTheRoleThatIsMissing() {
        assertThat(new CertificateRoles(List.of("coracle:client"))
                        .mayAdminister()
                        .text())
                .endsWith("[coracle:client]; use one with the URI coracle:administrator");
        assertThat(new CertificateRoles(List.of())
                        .mayCall(QueryTask.QUERY.role())
                        .text())
                .endsWith("[]; use one with the URI coracle:client");
    }

    @Test
    void aMembersCertificateIsForOneMember() {
        CertificateRoles byHost = new CertificateRoles(List.of("coracle:member", "a.example"));
        assertThat(byHost.maySpeakAs(3, "A.example:1").isAccepted()).isTrue();
        assertThat(byHost.maySpeakAs(3, "b.example:1").text())
                .startsWith("the certificate is not that of member 3 at b.example:1: its alternative names are");
        assertThat(byHost.maySpeakAs(3, "").isAccepted())
                .as("a host that is not known yet")
                .isTrue();
        CertificateRoles byId = new CertificateRoles(List.of("coracle:member/3"));
        assertThat(byId.maySpeakAs(3, "b.example:1").isAccepted()).isTrue();
        assertThat(byId.maySpeakAs(4, "b.example:1").isAccepted()).isFalse();
        CertificateRoles ofDomain = new CertificateRoles(List.of("coracle:member", "*.example"));
        assertThat(ofDomain.maySpeakAs(3, "b.example:1").isAccepted()).isTrue();
        assertThat(ofDomain.maySpeakAs(3, "b.c.example:1").isAccepted()).isFalse();
        assertThat(new CertificateRoles(List.of("a.example"))
                        .maySpeakAs(3, "a.example:1")
                        .isAccepted())
                .isFalse();
    }

    /** The table of the guide to TLS about roles, its head first. */
    private static List<List<String>> table() throws Exception {
        return Files.readString(Path.of("../../docs/guide/certificates.md"))
                .lines()
                .dropWhile(line -> !line.startsWith("| request |"))
                .takeWhile(line -> line.startsWith("|"))
                .filter(line -> !line.startsWith("| --- |"))
                .map(line -> Arrays.stream(line.substring(1).split("\\|"))
                        .map(cell -> cell.strip().replace("`", ""))
                        .toList())
                .toList();
    }
}
