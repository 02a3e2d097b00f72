package dev.coracle.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.TlsFiles;
import dev.coracle.etcd.EtcdServer;
import dev.coracle.examples.ChildJvmCommandBuilder;
import dev.coracle.store.Store;
import dev.coracle.testsupport.Keytool;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Hosts named as by Docker Compose. They need a JVM with a hosts file. */
@Tag("slow")
class UnderscoreNamesTest {
    private static final String PASSWORD = "only-a-test";

    @TempDir
    Path folder;

    @Test
    void membersClientsAndTheEtcdPortWorkWithTls() throws Exception {
        Path hosts = Files.writeString(folder.resolve("hosts"), "127.0.0.1 localhost shop_store_1 shop_store_2\n");
        // keytool refuses an underscore in an alternative name, but not in the common name.
        Keytool.run(
                folder.resolve("member.p12"), PASSWORD, "-genkeypair", "-keyalg", "EC", "-dname", "CN=shop_store_1");
        List<String> options = new ArrayList<>(ChildJvmCommandBuilder.SMALL);
        options.add("-Djdk.net.hosts.file=" + hosts);
        run(ChildJvmCommandBuilder.command(options, UnderscoreNamesTest.class.getName()));
    }

    private void run(List<String> command) throws Exception {
        Path output = folder.resolve("output");
        Process process = new ProcessBuilder(command)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            boolean succeeded = process.waitFor(120, TimeUnit.SECONDS) && process.exitValue() == 0;
            assertThat(succeeded).as(Files.readString(output)).isTrue();
        } finally {
            process.destroyForcibly();
        }
    }

    public static void main(String[] arguments) throws Exception {
        Path keys = Path.of("member.p12");
        TlsFiles tls = TlsFiles.builder(keys)
                .certificate(keys, keys)
                .password(PASSWORD)
                .read();
        try (Store first = start(tls);
                EtcdServer etcd = EtcdServer.builder("http://shop_store_1:0")
                        .advertise("http://shop_store_2:2379")
                        .start(first)) {
            assertThat(etcd.urls().get(0).toString()).matches("http://shop_store_1:[1-9]\\d*");
            String address = first.member().orElseThrow().raftAddress();
            try (Store second = start(tls, address);
                    Store client = connect(tls, address);
                    Store misled = connect(tls, address.replace("_1", "_2"))) {
                second.counter("n").add(1);
                assertThat(client.counter("n").add(1)).isEqualTo(2);
                assertThatThrownBy(() -> misled.counter("n").add(1))
                        .hasMessageContaining("CN=shop_store_1 does not name the host shop_store_2");
            }
        }
        Path file = Path.of("cluster.pem");
        TlsFileGenerator.create(file, List.of());
        TlsFiles shared = TlsFiles.shared(file);
        try (Store member = start(shared);
                Store client = connect(shared, member.member().orElseThrow().raftAddress())) {
            assertThat(client.counter("n").add(1)).isEqualTo(1);
        }
    }

    private static Store start(TlsFiles tls, String... join) throws Exception {
        return Store.builder().requestTimeout(Duration.ofSeconds(30)).start(member -> {
            member.raftAddress("shop_store_1:0").inMemory().tls(tls);
            if (join.length > 0) {
                member.join(join);
            }
        });
    }

    private static Store connect(TlsFiles tls, String address) {
        return Store.builder()
                .requestTimeout(Duration.ofSeconds(30))
                .connect(client -> client.addresses(address).tls(tls.channel()));
    }
}
