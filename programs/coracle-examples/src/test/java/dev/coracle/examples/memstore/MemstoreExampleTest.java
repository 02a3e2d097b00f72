package dev.coracle.examples.memstore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.StateMachine.PinnedState;
import dev.coracle.testsupport.Jvm;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("slow")
class MemstoreExampleTest {
    private static final Pattern READY = Pattern.compile("node \\d+ at (\\S+) serves (\\S+)");

    /** The key 1 and the text "hi" in bincode. */
    private static final String ENTRY = "0100000000000000" + "0200000000000000" + "6869";

    private record Node(Process process, String raftAddress, String url) {}

    private final HttpClient client = HttpClient.newHttpClient();
    private final List<Process> processes = new ArrayList<>();

    @AfterEach
    void killProcesses() throws InterruptedException {
        for (Process process : processes) {
            process.destroyForcibly().waitFor();
        }
    }

    @Test
    void aCommandHasRaftifysBytes() {
        byte[] bytes = Insert.CODEC.encode(new Insert(1, "hi"));
        assertThat(HexFormat.of().formatHex(bytes)).isEqualTo("00000000" + ENTRY);
        assertThat(Insert.CODEC.decode(bytes)).isEqualTo(new Insert(1, "hi"));
    }

    @Test
    void aSnapshotHasRaftifysBytesAndNoLaterCommand() throws IOException {
        HashStore store = new HashStore();
        store.apply(new Insert(1, "hi"));
        PinnedState pinned = store.snapshot();
        store.apply(new Insert(2, "later"));
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        pinned.writeTo(out);
        assertThat(HexFormat.of().formatHex(out.toByteArray())).isEqualTo("0100000000000000" + ENTRY);

        store.restore(new ByteArrayInputStream(out.toByteArray()));
        assertThat(store.get(1)).contains("hi");
        assertThat(store.get(2)).isEmpty();
    }

    @Test
    void aSecondMemberJoinsServesAndLeaves(@TempDir Path folder) throws Exception {
        Node first = start(folder.resolve("a"));
        assertThat(send("PUT", first, "/store/1/hello")).isEqualTo("200 OK");
        assertThat(send("POST", first, "/snapshot")).isEqualTo("200 OK");

        Node second = start(folder.resolve("b"), first.raftAddress());
        assertThat(send("GET", second, "/store/1")).isEqualTo("200 hello");
        assertThat(send("PUT", second, "/store/2/a%20b")).isEqualTo("200 OK");
        assertThat(send("GET", first, "/store/2")).isEqualTo("200 a b");
        assertThat(send("GET", first, "/store/3")).startsWith("404 ");
        assertThat(send("GET", first, "/store/x")).startsWith("400 key: ");
        assertThat(send("GET", first, "/leader")).matches("200 [12]");
        assertThat(send("GET", first, "/debug")).startsWith("200 {");
        assertThat(send("POST", first, "/transfer_leader/9")).startsWith("409 NOT_DONE: ");

        HttpRequest ofOtherSite = HttpRequest.newBuilder(URI.create(second.url() + "/leave"))
                .header("Origin", "http://other.test")
                .POST(HttpRequest.BodyPublishers.noBody())
                .build();
        assertThat(client.send(ofOtherSite, HttpResponse.BodyHandlers.discarding())
                        .statusCode())
                .isEqualTo(403);

        assertThat(send("POST", second, "/leave")).isEqualTo("200 OK");
        assertThat(second.process().waitFor()).isZero();
    }

    private Node start(Path directory, String... peer) throws IOException {
        List<String> command = Jvm.small().command(Main.class);
        command.addAll(List.of("127.0.0.1:0", "0", directory.toString()));
        command.addAll(List.of(peer));
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        processes.add(process);
        MatchResult ready = process.inputReader()
                .lines()
                .map(READY::matcher)
                .filter(line -> line.matches())
                .findFirst()
                .orElseThrow();
        return new Node(process, ready.group(1), ready.group(2));
    }

    private String send(String method, Node node, String path) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create(node.url() + path))
                .method(method, HttpRequest.BodyPublishers.noBody())
                .build();
        HttpResponse<String> response = client.send(request, HttpResponse.BodyHandlers.ofString());
        return response.statusCode() + " " + response.body();
    }
}
