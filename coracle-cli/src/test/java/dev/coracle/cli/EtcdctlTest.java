package dev.coracle.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.coracle.TlsFiles;
import dev.coracle.etcd.EtcdServer;
import dev.coracle.store.Store;
import dev.coracle.testsupport.Await;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the commands of the guide to Kubernetes with the real {@code etcdctl}, if that is installed. */
@Tag("long")
@EnabledOnOs(OS.LINUX)
class EtcdctlTest {
    private static final Path GUIDE = Path.of("../docs/guide/kubernetes.md");
    private static final Path MANIFEST = Path.of("../deploy/store-kubernetes.yaml");

    @TempDir
    private Path folder;

    /** While the file is being replaced, the client has both certificates, and the store presents the second one. */
    @ParameterizedTest(name = "while the file is being replaced: {0}")
    @ValueSource(booleans = {false, true})
    void etcdctlVerifiesTheStoreOfTheManifest(boolean replacing) throws Exception {
        Files.writeString(folder.resolve("hosts"), "127.0.0.1 store-clients other-name\n");
        assumeTrue(shell("etcdctl version").startsWith("etcdctl version"), "needs etcdctl and a mount namespace");
        Path clientFile = folder.resolve("cluster.pem");
        String first = init(clientFile);
        Path storeFile = clientFile;
        if (replacing) {
            storeFile = folder.resolve("new.pem");
            String second = init(storeFile);
            Files.writeString(clientFile, first + second);
            Files.writeString(storeFile, second + first);
        }
        try (Store store =
                        Store.start(member -> member.raftAddress("127.0.0.1:0").inMemory());
                EtcdServer etcd = EtcdServer.builder("https://127.0.0.1:0")
                        .tls(TlsFiles.shared(storeFile))
                        .start(store)) {
            String commands = find(GUIDE, "(sed .*\n *etcdctl .*)")
                    .replace(":2379", ":" + etcd.urls().get(0).getPort());

            Await.until("a write", () -> shell(commands).equals("OK"));
            assertThat(shell(commands.replace("store-clients", "other-name") + " --command-timeout=1s"))
                    .contains("Error");
        }
    }

    /** Creates a TLS file with the manifest's options, and returns its content. */
    private static String init(Path file) throws IOException {
        String option = find(MANIFEST, "tls init cluster.pem (.*) &&");
        assertThat(find(GUIDE, "tls init cluster.pem (.*)")).isEqualTo(option);
        PrintWriter out = new PrintWriter(System.out, true, StandardCharsets.UTF_8);
        assertThat(Main.run(out, out, "tls", "init", file.toString(), option.replace(' ', '=')))
                .isZero();
        return Files.readString(file);
    }

    private static String find(Path file, String pattern) throws IOException {
        Matcher matcher = Pattern.compile(pattern).matcher(Files.readString(file));
        assertThat(matcher.find()).as("%s in %s", pattern, file).isTrue();
        return matcher.group(1);
    }

    /** Runs commands in a private mount namespace, in which the Service's name resolves to loopback. */
    private String shell(String commands) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(
                        "unshare", "-rm", "sh", "-ec", "mount --bind hosts /etc/hosts\n" + commands)
                .directory(folder.toFile())
                .redirectErrorStream(true);
        builder.environment().put("no_proxy", "store-clients,other-name");
        builder.environment().put("NO_PROXY", "store-clients,other-name");
        String output = new String(builder.start().getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
        System.out.println(output);
        return output;
    }
}
