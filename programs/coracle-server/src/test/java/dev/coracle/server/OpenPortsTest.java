package dev.coracle.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.store.Hold;
import dev.coracle.store.Store;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Jvm;
import dev.coracle.testsupport.Ports;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** What the ports of {@code store} and {@code memstore} serve. All requests come from loopback, which earns no trust. */
@Timeout(120)
@Tag("slow")
class OpenPortsTest {
    private static final List<String> MONITORING = List.of("/health/live", "/health/ready", "/metrics");

    @TempDir
    private Path folder;

    private final int raftPort = Ports.free();
    private final int webPort = Ports.free();
    private final List<Process> processes = new ArrayList<>();

    @AfterEach
    void killProcesses() throws InterruptedException {
        for (Process process : processes) {
            process.destroyForcibly().waitFor();
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--raft-address=0.0.0.0:8 --advertise-address=127.0.0.1:8",
                "--raft-address=127.0.0.1:8 --listen-client-urls=http://0.0.0.0:9"
            })
    void anOpenPortIsRefusedBeforeTheDirectoryIsTouched(String options) {
        List<String> arguments = new ArrayList<>(List.of(options.split(" ")));
        arguments.add("--data-dir=" + folder.resolve("data"));
        StringWriter err = new StringWriter();
        CommandLine command = new CommandLine(new StoreCommand(levels -> {})).setErr(new PrintWriter(err));
        assertThat(command.execute(arguments.toArray(String[]::new))).isEqualTo(2);
        assertThat(err.toString().lines().findFirst().orElseThrow())
                .contains("0.0.0.0", "coracle tls init", "--tls-file", "--insecure", "CORACLE_INSECURE=true");
        assertThat(folder).isEmptyDirectory();
    }

    @Test
    void withTlsTheErrorForAnHttpUrlAsksOnlyForHttps() {
        StringWriter err = new StringWriter();
        CommandLine command = new CommandLine(new StoreCommand(levels -> {})).setErr(new PrintWriter(err));
        int status = command.execute(
                "--raft-address=127.0.0.1:8",
                "--tls-file=../../libraries/coracle-framework/src/test/resources/tls/shared-old.pem",
                "--listen-client-urls=http://0.0.0.0:9",
                "--data-dir=" + folder);
        assertThat(status).isEqualTo(2);
        assertThat(err.toString().lines().findFirst().orElseThrow())
                .contains("http://0.0.0.0:9", "use an https URL")
                .doesNotContain("tls init");
    }

    @Test
    void beyondLoopbackAStoreShowsNoLocksAndTakesNoActions() throws Exception {
        start(StoreMain.class, Map.of(), "--raft-address=127.0.0.1:" + raftPort, "--web-server=0.0.0.0:" + webPort);
        try (Store store = Store.connect("127.0.0.1:" + raftPort);
                Hold hold = store.lock("billing").acquire()) {
            for (String path : List.of("/health/live", "/health/ready", "/metrics", "/", "/cluster.json")) {
                assertThat(send("GET " + path, "store.test"))
                        .startsWith("HTTP/1.1 200 ")
                        .doesNotContain("billing");
            }
            assertThat(send("GET /cluster.json", "store.test")).contains("\"readOnly\":true");
            assertRefused(
                    "localhost",
                    "--insecure",
                    "GET /locks.json",
                    "HEAD /locks.json",
                    "GET /locks/list/~",
                    "GET /debug",
                    "GET /peers",
                    "POST /locks/free/YmlsbGluZw~" + hold.token(),
                    "POST /locks/revoke/1",
                    "POST /cluster/1/remove",
                    "POST /leave",
                    "POST /snapshot",
                    "POST /log/debug");
        }
    }

    @Test
    void beyondLoopbackAMemstoreServesNoData() throws Exception {
        start(MemstoreMain.class, Map.of(), "--raft-address=127.0.0.1:" + raftPort, "--web-server=0.0.0.0:" + webPort);
        assertRefused("localhost", "--insecure", "PUT /store/1/a", "GET /store/1", "HEAD /store/1", "DELETE /store/1");
    }

    @Test
    void oneVariableOpensAllPorts() throws Exception {
        start(
                StoreMain.class,
                Map.of("CORACLE_INSECURE", "true"),
                "--raft-address=0.0.0.0:" + raftPort,
                "--advertise-address=127.0.0.1:" + raftPort,
                "--listen-client-urls=http://0.0.0.0:" + Ports.free(),
                "--web-server=0.0.0.0:" + webPort);
        assertThat(send("GET /locks.json", "store.test")).startsWith("HTTP/1.1 200 ");
        assertThat(send("POST /cluster/1/snapshot", "store.test")).startsWith("HTTP/1.1 200 ");
    }

    @Test
    void onLoopbackOnlyProbesAndMetricsAcceptAnyHost() throws Exception {
        start(
                MemstoreMain.class,
                Map.of(),
                "--insecure",
                "--raft-address=127.0.0.1:" + raftPort,
                "--web-server=127.0.0.1:" + webPort);
        assertThat(send("PUT /store/1/a", "localhost:" + webPort)).startsWith("HTTP/1.1 200 ");
        assertRefused("other.test", "must be localhost", "GET /store/1", "PUT /store/1/b", "GET /cluster.json");
        for (String path : MONITORING) {
            assertThat(send("GET " + path, "other.test")).startsWith("HTTP/1.1 200 ");
        }
    }

    private void start(Class<?> main, Map<String, String> environment, String... options) throws Exception {
        List<String> command = Jvm.small().command(main);
        command.addAll(List.of(options));
        command.addAll(List.of("--data-dir=" + folder.resolve("data"), "--segment-bytes=1MiB"));
        Path output = folder.resolve("output");
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(output.toFile());
        builder.environment().putAll(environment);
        processes.add(builder.start());
        Await.untilAsserted(() -> assertThat(output).content().contains(" ready: id "));
        Await.until("readiness", () -> send("GET /health/ready", "localhost").startsWith("HTTP/1.1 200 "));
    }

    private void assertRefused(String host, String reason, String... requests) throws IOException {
        for (String request : requests) {
            assertThat(send(request, host))
                    .as(request)
                    .startsWith("HTTP/1.1 403 ")
                    .contains(request.startsWith("HEAD") ? "" : reason);
        }
    }

    private String send(String request, String host) throws IOException {
        try (Socket socket = new Socket("127.0.0.1", webPort)) {
            String head = request + " HTTP/1.1\r\nHost: " + host + "\r\nConnection: close\r\n\r\n";
            socket.getOutputStream().write(head.getBytes(StandardCharsets.UTF_8));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
