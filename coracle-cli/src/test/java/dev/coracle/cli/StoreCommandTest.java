package dev.coracle.cli;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.coracle.etcd.internal.call.BytesMarshaller;
import dev.coracle.store.Store;
import dev.coracle.testsupport.Jvm;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

@Timeout(120)
class StoreCommandTest {
    private static final Pattern READY =
            Pattern.compile("store ready: id 1, raft (\\S+), web (\\S+), etcd http://(\\S+), data .*");

    @TempDir
    Path folder;

    private String refusal(int status, String... options) {
        StringWriter err = new StringWriter();
        String[] arguments = Stream.concat(
                        Stream.of("store", "--raft-addr=127.0.0.1:0", "--data-dir=" + folder.resolve("data")),
                        Stream.of(options))
                .toArray(String[]::new);
        assertThat(Main.run(new PrintWriter(new StringWriter()), new PrintWriter(err, true), arguments))
                .isEqualTo(status);
        assertThat(folder.resolve("data")).doesNotExist();
        return err.toString();
    }

    @Test
    void wrongOptionsAreRefusedBeforeTheMemberStarts() throws IOException {
        assertThat(refusal(2, "--listen-client-urls=127.0.0.1:2379"))
                .startsWith("--listen-client-urls: \"127.0.0.1:2379\" must be");
        assertThat(refusal(2, "--listen-client-urls=https://127.0.0.1:0")).contains("give --cert");
        assertThat(refusal(2, "--advertise-client-urls=http://host:1")).contains("without --listen-client-urls");
        assertThat(refusal(2, "--client-cacert=ca.pem")).contains("https");
        assertThat(refusal(2, "--no-client-cert-auth")).startsWith("--no-client-cert-auth: has no effect unless");
        assertThat(refusal(
                        2,
                        "--no-client-cert-auth",
                        "--client-cacert=ca.pem",
                        "--listen-client-urls=https://127.0.0.1:0"))
                .contains("remove one of them");
        assertThat(refusal(2, "--listen-client-urls=http://127.0.0.1:0", "--watch-progress-notify-interval=5ms"))
                .startsWith("--watch-progress-notify-interval: 5 ms must be from 100 ms");

        assertThat(refusal(2, "--allow-move-leader")).startsWith("--allow-move-leader: has no effect without");
        assertThat(refusal(2, "--max-state-bytes=-1")).contains("must not be negative");
        assertThat(refusal(2, "--max-state-bytes=256MiB", "--join=nowhere")).startsWith("--join: \"nowhere\" must be");
        Path other = Files.writeString(folder.resolve("b.toml"), "memstore.priority = 1");
        assertThat(refusal(1, "--config=" + other))
                .contains("[memstore] is for the command memstore; this command reads [store]");
        Path file = Files.writeString(folder.resolve("a.toml"), "store.listen_client_urls = ['nowhere']");
        assertThat(refusal(2, "--config=" + file)).contains("store.listen_client_urls");
    }

    @Test
    void aLimitThatIsTooSmallForALockIsAcceptedWithAWarning() {
        Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        root.addAppender(log);
        try {
            // The second option is checked later, and keeps the member from starting.
            assertThat(refusal(2, "--max-state-bytes=256", "--client-cacert=ca.pem"))
                    .startsWith("--client-cacert");
        } finally {
            root.detachAppender(log);
        }
        assertThat(log.list)
                .extracting(ILoggingEvent::getFormattedMessage)
                .anyMatch(line -> line.matches("--max-state-bytes: 256 bytes .* one lock .* 256MiB"));
    }

    @Test
    void aTakenPortIsReportedBeforeTheMemberStarts() throws IOException {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            assertThat(refusal(1, "--listen-client-urls=http://127.0.0.1:" + taken.getLocalPort()))
                    .startsWith("store: cannot listen: --listen-client-urls: ");
        }
    }

    @Test
    @Tag("long")
    void servesJavaEtcdAndMetricsUntilItIsTold() throws Exception {
        Process process = new ProcessBuilder(Jvm.with()
                        .command(
                                Main.class,
                                "store",
                                "--raft-addr=127.0.0.1:0",
                                "--web-server=127.0.0.1:0",
                                "--listen-client-urls=http://127.0.0.1:0",
                                "--data-dir=" + folder.resolve("data"),
                                "--exit-with-parent"))
                .redirectError(folder.resolve("log").toFile())
                .start();
        try (BufferedReader out = process.inputReader()) {
            // The JVM prints its own warnings here too.
            Matcher ready = out.lines()
                    .map(READY::matcher)
                    .filter(Matcher::matches)
                    .findFirst()
                    .orElseThrow();
            try (Store store = Store.builder()
                    .requestTimeout(Duration.ofSeconds(60))
                    .connect(client -> client.addresses(ready.group(1)))) {
                store.counter("c").add(12_345);
            }
            assertThat(range(ready.group(3), "counter:c")).contains("12345");
            for (String url : List.of(ready.group(2), "http://" + ready.group(3))) {
                try (InputStream metrics = URI.create(url + "/metrics").toURL().openStream()) {
                    assertThat(metrics).asString(StandardCharsets.UTF_8).contains("coracle_store_keys 1.0");
                }
            }
            process.getOutputStream().close();
            assertThat(process.waitFor()).isZero();
        } finally {
            process.destroyForcibly();
        }
    }

    /** The bytes of etcd's response for one short key. */
    private static String range(String address, String key) throws Exception {
        ManagedChannel channel = Grpc.newChannelBuilder(address, InsecureChannelCredentials.create())
                .build();
        try {
            ClientCall<byte[], byte[]> call = channel.newCall(
                    BytesMarshaller.method("etcdserverpb.KV/Range", MethodType.UNARY), CallOptions.DEFAULT);
            CompletableFuture<byte[]> response = new CompletableFuture<>();
            call.start(
                    new ClientCall.Listener<>() {
                        @Override
                        public void onMessage(byte[] message) {
                            response.complete(message);
                        }
                    },
                    new Metadata());
            call.request(1);
            call.sendMessage(("\n" + (char) key.length() + key).getBytes(StandardCharsets.ISO_8859_1));
            call.halfClose();
            return new String(response.get(), StandardCharsets.ISO_8859_1);
        } finally {
            channel.shutdownNow();
        }
    }
}
