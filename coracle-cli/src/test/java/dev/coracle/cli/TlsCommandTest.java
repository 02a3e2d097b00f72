package dev.coracle.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.RaftHost;
import dev.coracle.etcd.EtcdServer;
import dev.coracle.store.Store;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Ports;
import java.io.ByteArrayInputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class TlsCommandTest {
    @TempDir
    Path folder;

    private static String run(int status, String... arguments) {
        StringWriter output = new StringWriter();
        PrintWriter out = new PrintWriter(output, true);
        assertThat(Main.run(out, out, arguments)).as("%s", output).isEqualTo(status);
        return output.toString();
    }

    @Test
    void initWritesAPrivateFileAndOverwritesNothing() throws Exception {
        Path file = folder.resolve("cluster.pem");
        run(0, "tls", "init", file.toString());
        String content = Files.readString(file);
        if (file.getFileSystem().supportedFileAttributeViews().contains("posix")) {
            assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                    .isEqualTo("rw-------");
        }
        assertThat(run(1, "tls", "init", file.toString())).contains("already exists");
        assertThat(file).hasContent(content);
        assertThat(run(1, "tls", "init", folder.resolve("missing/a.pem").toString()))
                .contains("does not exist");

        String option = "--tls-file=" + file;
        String member = "--raft-addr=" + Ports.address();
        String data = "--data-dir=" + folder.resolve("data");
        String at = "--at=" + Ports.address();
        assertThat(run(2, "cluster", "status", at, option, "--cacert=" + file)).contains("cannot be combined");
        assertThat(run(2, "cluster", "status", at, option + "x")).contains("--tls-file: ", "cluster.pemx");
        assertThat(run(2, "store", member, data, option, "--cert-roles"))
                .contains("cannot be combined with --tls-file");
    }

    @Test
    void initAddsHostsToTheCertificate() throws Exception {
        Path file = folder.resolve("cluster.pem");
        run(0, "tls", "init", file.toString(), "--host=store,*.store.default.svc", "--host=192.0.2.7,::1,localhost");

        String text = Files.readString(file);
        byte[] certificate =
                text.substring(text.indexOf("-----BEGIN CERTIFICATE")).getBytes(StandardCharsets.US_ASCII);
        X509Certificate parsed = (X509Certificate)
                CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(certificate));
        assertThat(parsed.getSubjectAlternativeNames())
                .map(name -> name.get(0) + " " + name.get(1))
                .containsExactly(
                        "2 localhost",
                        "7 127.0.0.1",
                        "2 store",
                        "2 *.store.default.svc",
                        "7 192.0.2.7",
                        "7 0:0:0:0:0:0:0:1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"store:2379", "https://store", "a b", "*", "store.*.svc", "999.1.1.1", "1::2::3"})
    void initRefusesAnInvalidHost(String host) {
        assertThat(run(2, "tls", "init", folder.resolve("cluster.pem").toString(), "--host=" + host))
                .contains("--host: \"" + host + "\" must be");
        assertThat(folder).isEmptyDirectory();
    }

    @Test
    void theStatusNamesAnEtcdPortWhileItIsOpen() throws Exception {
        try (RaftHost host = RaftHost.builder()
                        .raftAddress("127.0.0.1:" + Ports.free())
                        .insecure(true)
                        .dataDirectory(folder)
                        .segmentBytes(1 << 20)
                        .group(Store.GROUP, Store.TYPE)
                        .start();
                Store store = Store.builder().on(host)) {
            host.awaitLeaders(Await.TIMEOUT).join();
            String at = "--at=" + host.raftAddress();
            try (EtcdServer etcd =
                    EtcdServer.builder("http://0.0.0.0:0", "http://127.0.0.1:0").start(store)) {
                Await.untilAsserted(() -> assertThat(run(0, "cluster", "status", at))
                        .contains("advice: etcd's API at " + etcd.urls().get(0) + " is open")
                        .containsOnlyOnce("etcd's API"));
            }
            Await.untilAsserted(
                    () -> assertThat(run(0, "cluster", "status", at)).doesNotContain("etcd's API"));
        }
    }

    @ParameterizedTest
    @CsvSource({"0.0.0.0, false, true", "0.0.0.0, true, false", "127.0.0.1, false, false"})
    void theStatusNamesAnOpenPortWithoutFailing(String host, boolean tls, boolean open) throws Exception {
        Path file = folder.resolve("cluster.pem");
        Path savedOnWindows = folder.resolve("copy.pem");
        TlsFileGenerator.create(file, List.of());
        Files.writeString(savedOnWindows, '\ufeff' + Files.readString(file).replace("\n", "\r\n"));
        int port = Ports.free();
        String address = "127.0.0.1:" + port;
        try (Store store = Store.start(member -> {
            member.raftAddress(host + ":" + port)
                    .advertiseAddress(address)
                    .inMemory()
                    .insecure(open);
            if (tls) {
                member.tlsFile(file);
            }
        })) {
            Await.until("readiness", () -> store.member().orElseThrow().status().isReady());
            // A JVM's first TLS handshake can exceed the fixed timeout of the client's first probe.
            Await.untilAsserted(() -> {
                String status = tls
                        ? run(0, "cluster", "status", "--at=" + address, "--tls-file=" + savedOnWindows)
                        : run(0, "cluster", "status", "--at=" + address);
                assertThat(status.contains("advice: the Raft port is open without mutual TLS"))
                        .as(status)
                        .isEqualTo(open);
            });
        }
    }
}
