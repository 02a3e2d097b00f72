package dev.coracle.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.sun.net.httpserver.HttpServer;
import dev.coracle.Raft;
import dev.coracle.internal.state.directory.ClusterIdentityFile;
import dev.coracle.node.FileDisk;
import dev.coracle.store.Compare;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import dev.coracle.store.Store;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The commands {@code describe} and {@code cluster} on a store. */
@Timeout(90)
@Tag("slow")
class StoreToolsTest {
    @TempDir
    static Path directory;

    private static long clusterId;
    private static long revision;
    private static String howToAdd;
    private static String status;
    private static String address;

    @BeforeAll
    static void runAStore() throws Exception {
        try (Store store = Store.builder()
                .requestTimeout(Duration.ofSeconds(60))
                .start(raft ->
                        raft.raftAddress("127.0.0.1:0").segmentBytes(64 << 10).dataDirectory(directory))) {
            fill(store);
            Raft<?, ?, ?> member = store.member().orElseThrow();
            member.snapshot().join();
            clusterId = member.clusterId();
            revision = store.status().revision();
            address = member.raftAddress();
            howToAdd = run(0, "cluster", "add", "--at=" + address);
            StringWriter text = new StringWriter();
            PrintWriter out = new PrintWriter(text, true);
            Main.run(out, out, "cluster", "status", "--at=" + address);
            status = text.toString();
        }
    }

    private static void fill(Store store) {
        store.counter("visits").add(3);
        store.keys()
                .txn(Op.when(Compare.absent(Span.of("a")))
                        .then(
                                Op.put("a", "one\n\"two\""),
                                Op.put("b", "x".repeat(1000)).withTtl(Duration.ofHours(1)),
                                Op.put(ByteString.fromHex("ff00"), ByteString.EMPTY))
                        .otherwise(Op.get(Span.all())))
                .join();
        store.keys().txn(Op.all(Op.delete(Span.prefix("a")))).join();
    }

    private static String run(int status, String... arguments) {
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text, true);
        assertThat(Main.run(out, out, arguments)).as(text::toString).isEqualTo(status);
        return text.toString();
    }

    @Test
    void describePrintsTheCommandsAndTheSnapshotAlsoOfADirectoryWithoutAKind() throws Exception {
        assertThat(run(0, "describe", "metadata", directory.toString())).contains("Runs        | a store\n");
        assertThat(run(0, "describe", "metadata", "--json", directory.toString()))
                .contains("\"kind\":\"store\"", "\"state\":\"revision ");
        assertDescribed();
        ClusterIdentityFile.read(new FileDisk(), directory).withKind("").write(new FileDisk(), directory);
        assertThat(run(0, "describe", "metadata", directory.toString())).doesNotContain("Runs");
        assertDescribed();
    }

    private static void assertDescribed() {
        assertThat(run(0, "describe", "logs", directory.toString()))
                .contains(
                        "begin the store of cluster " + Long.toHexString(clusterId),
                        "add 3 to \"counter:visits\"",
                        "if create_revision(\"a\") = 0 then {put \"a\" = \"one\\u000a\\\"two\\\"\"; put \"b\" = \"xxx",
                        "x\"... (1000 bytes) for 3600000 ms; put 0xff00 = \"\"} else {get all keys}",
                        "delete prefix \"a\"");
        assertThat(run(0, "describe", "metadata", directory.toString()))
                .contains("Its state   | revision " + revision + ", keys 3, leases 1, limit 134217728 bytes\n");
    }

    @Test
    void theStatusShowsTheSizeAgainstTheLimits() {
        assertThat(status).containsPattern("store size: .* of 128 MiB").contains("store history: ");
    }

    @Test
    void aNewMemberGetsTheOptionsOfAStore() {
        assertThat(howToAdd)
                .contains("coracle store", "--join " + address + "\n", "coracle.store.join=" + address + "\n")
                .doesNotContain("memstore");
    }

    @Test
    void aWebPortIsRecognized() throws Exception {
        HttpServer web = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        web.start();
        try {
            String at = "127.0.0.1:" + web.getAddress().getPort();
            assertThat(run(1, "cluster", "status", "--at=" + at))
                    .contains(at + ": it answers in HTTP/1, as a web port does; give the member's Raft address");
        } finally {
            web.stop(0);
        }
    }
}
