package dev.coracle.server.internal.memstore;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.SessionId;
import dev.coracle.StoppedMember;
import dev.coracle.server.MemstoreMain;
import dev.coracle.server.testing.NeedsReleases;
import dev.coracle.server.testing.Released;
import dev.coracle.testsupport.Jvm;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The clusters that released versions left behind go on with members of this one. */
@Timeout(120)
@EnabledOnOs(value = OS.LINUX, disabledReason = "the stored members listen on addresses like 127.83.1.1")
class ReleasedMemstoreTest {
    private static final Pattern READY = Pattern.compile("memstore ready: .*, web ([^ ]+), data .*");

    private final List<Process> processes = new ArrayList<>();

    static List<Path> versionsWithBackup() throws IOException {
        return Released.versionsWith("native.backup");
    }

    static List<Path> versionsOnDisk() throws IOException {
        return Released.versionsWith("disk.tar.gz");
    }

    @AfterEach
    void killWhatIsLeft() {
        processes.forEach(Process::destroyForcibly);
    }

    /** The first and the third are the program with the settings of then, the second is a program of a user's own. */
    @Tag("slow")
    @ParameterizedTest
    @MethodSource("dev.coracle.server.testing.Released#versions")
    @NeedsReleases
    void aClusterGoesOn(Path version, @TempDir Path folder) throws Exception {
        Map<String, String> contents = Released.unpack(version, "native", folder);
        Process first = start(folder, 1, address(contents, 1));
        Process third = start(folder, 3, address(contents, 3));
        try (Raft<MapCommand, Boolean, InMemoryMapStateMachine> second = Raft.builder(
                        new InMemoryMapStateMachine(), MapCommand.CODEC, MapCommand.RESULT)
                .raftAddress(address(contents, 2))
                .dataDirectory(folder.resolve("m2"))
                .start()) {
            List<String> webs = List.of(webAddress(first), webAddress(third));
            for (String web : webs) {
                JsonNode digest = json(web + "/digest");
                assertThat(digest.get("entries").asText()).isEqualTo(contents.get("entries"));
                assertThat(digest.get("sha256").asText()).isEqualTo(contents.get("sha256"));
                JsonNode peers = json(web + "/peers");
                for (Map.Entry<String, String> each : contents.entrySet()) {
                    String name = each.getKey().substring(each.getKey().indexOf('.') + 1);
                    if (each.getKey().startsWith("value.")) {
                        assertThat(request("GET", web + "/store/" + name)).isEqualTo(each.getValue());
                    } else if (each.getKey().startsWith("member.")) {
                        JsonNode peer = peers.get(name);
                        boolean learns = peer.get("initial_role").asText().equals("Learner");
                        assertThat(peer.get("addr").asText() + (learns ? " learner" : " voter"))
                                .isEqualTo(each.getValue());
                    }
                }
            }
            for (String web : webs) {
                assertThat(request("PUT", web + "/store/1/new")).isEqualTo("OK");
            }
            assertThat(second.read(store -> store.get(1)).get()).isEqualTo("new");
            second.session(SessionId.parse(contents.get("session")), Long.parseLong(contents.get("session.next")))
                    .propose(new InsertCommand(2, "in the session of then"))
                    .get();
            assertThat(second.read(store -> store.get(2)).get()).isEqualTo("in the session of then");
        }
    }

    @Tag("slow")
    @ParameterizedTest
    @MethodSource("versionsWithBackup")
    @NeedsReleases
    void aBackupIsRestored(Path version, @TempDir Path folder) throws Exception {
        Map<String, String> contents = Released.contents(version, "native");
        try (InputStream backup = Files.newInputStream(version.resolve("native.backup"))) {
            StoppedMember.restore(backup, folder);
        }
        try (Raft<MapCommand, Boolean, InMemoryMapStateMachine> raft = Raft.builder(
                        new InMemoryMapStateMachine(), MapCommand.CODEC, MapCommand.RESULT)
                .raftAddress("127.0.0.1:0")
                .dataDirectory(folder)
                .start()) {
            ImmutableLongToStringMap map =
                    raft.read(InMemoryMapStateMachine::pin).get();
            assertThat(String.valueOf(map.size())).isEqualTo(contents.get("entries"));
            assertThat(MapSnapshotChecksum.of(out -> InMemoryMapStateMachine.write(map, out))
                            .sha256())
                    .isEqualTo(contents.get("sha256"));
            assertThat(raft.members()).hasSize(1);
            raft.session(SessionId.parse(contents.get("session")), Long.parseLong(contents.get("session.next")))
                    .propose(new InsertCommand(2, "in the old session"))
                    .get();
            assertThat(raft.read(store -> store.get(2)).get()).isEqualTo("in the old session");
        }
    }

    @Tag("slow")
    @ParameterizedTest
    @MethodSource("versionsOnDisk")
    @NeedsReleases
    void aClusterOnDiskGoesOn(Path version, @TempDir Path folder) throws Exception {
        Map<String, String> contents = Released.unpack(version, "disk", folder);
        try (var first = startOnDisk(folder.resolve("d1"), address(contents, 1));
                var second = startOnDisk(folder.resolve("d2"), address(contents, 2));
                var third = startOnDisk(folder.resolve("d3"), address(contents, 3))) {
            for (var member : List.of(first, second, third)) {
                assertHas(member, contents);
                assertThat(member.status().configuration().voters()).containsExactly(1L, 2L, 3L);
                assertThat(member.members())
                        .extracting(Member::address)
                        .containsExactly(address(contents, 1), address(contents, 2), address(contents, 3));
            }
            first.propose(new InsertCommand(1, "new")).get();
            for (var member : List.of(first, second, third)) {
                assertThat(member.read(store -> store.get(1)).get()).isEqualTo("new");
                assertThat(member.snapshot().get()).isGreaterThan(Long.parseLong(contents.get("applied")));
            }
        }
    }

    @Tag("slow")
    @ParameterizedTest
    @MethodSource("versionsOnDisk")
    @NeedsReleases
    void aBackupOfAStateOnDiskIsRestored(Path version, @TempDir Path folder) throws Exception {
        Map<String, String> contents = Released.unpack(version, "disk", folder);
        try (InputStream backup = Files.newInputStream(folder.resolve("running.backup"))) {
            StoppedMember.restore(backup, folder.resolve("restored"));
        }
        try (var raft = startOnDisk(folder.resolve("restored"), "127.0.0.1:0")) {
            assertHas(raft, contents);
            assertThat(raft.members()).hasSize(1);
            assertThat(raft.propose(new InsertCommand(1, "new")).get()).isTrue();
        }
    }

    private static Raft<MapCommand, Boolean, RocksDbMapStateMachine> startOnDisk(Path directory, String address)
            throws Exception {
        return Raft.builder(new RocksDbMapStateMachine(), MapCommand.CODEC, MapCommand.RESULT)
                .raftAddress(address)
                .dataDirectory(directory)
                .requestTimeout(Duration.ofSeconds(60))
                .segmentBytes(64 << 10)
                .start();
    }

    private static void assertHas(
            Raft<MapCommand, Boolean, RocksDbMapStateMachine> member, Map<String, String> contents) throws Exception {
        assertThat(member.read(store -> MapSnapshotChecksum.of(store.snapshot()))
                        .get())
                .isEqualTo(new MapSnapshotChecksum(Long.parseLong(contents.get("entries")), contents.get("sha256")));
        for (Map.Entry<String, String> each : contents.entrySet()) {
            if (each.getKey().startsWith("value.")) {
                long key = Long.parseUnsignedLong(each.getKey().substring("value.".length()));
                assertThat(member.read(store -> store.get(key)).get()).isEqualTo(each.getValue());
            }
        }
        for (String key : contents.get("gone").split(" ", -1)) {
            assertThat(member.read(store -> store.get(Long.parseLong(key))).get())
                    .isNull();
        }
    }

    private static String address(Map<String, String> contents, int member) {
        return contents.get("member." + member).split(" ")[0];
    }

    private Process start(Path folder, int member, String address) throws IOException {
        List<String> command = Jvm.small().command(MemstoreMain.class);
        command.addAll(List.of("--raft-addr", address, "--web-server", "127.0.0.1:0", "--data-dir", "m" + member));
        command.addAll(List.of("--config", "config.toml", "--cluster-config", "cluster.toml"));
        Process process = new ProcessBuilder(command)
                .directory(folder.toFile())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        processes.add(process);
        return process;
    }

    /** A member may log a warning before it is ready, for example about a peer that has not started yet. */
    private static String webAddress(Process member) throws IOException {
        BufferedReader out = member.inputReader();
        StringBuilder seen = new StringBuilder();
        for (String line = out.readLine(); line != null; line = out.readLine()) {
            Matcher ready = READY.matcher(line);
            if (ready.matches()) {
                return ready.group(1);
            }
            seen.append(line).append('\n');
        }
        throw new AssertionError("the member ended before it was ready:\n" + seen);
    }

    private static JsonNode json(String url) throws Exception {
        return new ObjectMapper().readTree(request("GET", url));
    }

    private static String request(String method, String url) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create(url))
                .method(method, HttpRequest.BodyPublishers.noBody())
                .build();
        HttpResponse<String> answer = HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
        assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
        return answer.body();
    }
}
