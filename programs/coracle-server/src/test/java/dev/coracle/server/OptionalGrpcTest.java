package dev.coracle.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.server.testing.NeedsReleases;
import dev.coracle.server.testing.Released;
import dev.coracle.testsupport.Keytool;
import dev.coracle.testsupport.Ports;
import dev.coracle.testsupport.ResolvedJars;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Members with and without {@code coracle-transport-grpc}, each with exactly the jars that Maven resolves for it. */
@Timeout(300)
class OptionalGrpcTest {
    private static final String CORE = "libraries/coracle-framework";
    private static final String GRPC = "engine/coracle-transport-grpc";

    @TempDir
    Path folder;

    private final List<Process> processes = new ArrayList<>();

    @AfterEach
    void killAll() {
        processes.forEach(process -> process.destroyForcibly().onExit().join());
    }

    private Process start(boolean withGrpc, String... arguments) throws IOException {
        List<String> command = withGrpc
                ? ResolvedJars.command(CountingMember.class, CORE, GRPC)
                : ResolvedJars.command(CountingMember.class, CORE);
        command.addAll(List.of(arguments));
        Process process = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        processes.add(process);
        return process;
    }

    private static String response(Process member) throws IOException {
        String line = member.inputReader().readLine();
        while (line != null && !line.startsWith("> ")) {
            line = member.inputReader().readLine();
        }
        return line == null ? "the process has ended" : line.substring(2);
    }

    private static String add(Process member, long number) throws IOException {
        member.outputWriter().append(number + "\n").flush();
        return response(member);
    }

    private static void stop(Process member) throws Exception {
        member.getOutputStream().close();
        assertThat(member.waitFor()).isZero();
    }

    private static Map<Path, String> contents(Path directory) throws IOException {
        Map<Path, String> contents = new HashMap<>();
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.filter(Files::isRegularFile)
                    .filter(file -> !file.getFileName()
                            .toString()
                            .toLowerCase(Locale.ROOT)
                            .contains("lock"))
                    .toList()) {
                contents.put(file, HexFormat.of().formatHex(Files.readAllBytes(file)));
            }
        }
        return contents;
    }

    @Test
    @Tag("slow")
    void raftifysDialectFailsWithoutTheModuleBeforeAnythingIsWritten() throws Exception {
        String address = Ports.address();
        Path data = folder.resolve("data");
        String[] settings = {"address=" + address, "data=" + data, "dialect=RAFT_RS"};
        assertThat(response(start(false, settings))).contains("dialect", "coracle-transport-grpc");
        assertThat(data).doesNotExist();

        Process first = start(true, settings);
        assertThat(response(first)).isEqualTo("ready");
        Path joining = folder.resolve("joining");
        assertThat(response(start(false, "address=127.0.0.1:0", "data=" + joining, "join=" + address)))
                .contains("raftify's dialect", "coracle-transport-grpc");
        assertThat(contents(joining)).isEmpty();
        stop(first);

        Map<Path, String> before = contents(data);
        assertThat(response(start(false, settings[0], settings[1])))
                .contains("raftify's dialect", "coracle-transport-grpc");
        assertThat(contents(data)).isEqualTo(before);
    }

    @Test
    @Tag("slow")
    void aJoinThatTimesOutMentionsTheModule() throws Exception {
        assertThat(response(start(
                        false, "address=127.0.0.1:0", "data=" + folder, "join=" + Ports.address(), "timeout=PT0.1S")))
                .contains("If they run raftify", "coracle-transport-grpc");
    }

    @ParameterizedTest
    @CsvSource({
        "NATIVE, false, false",
        "NATIVE, true, false",
        "NATIVE, false, true",
        "NATIVE, true, true",
        "RAFT_RS, false, true",
        "RAFT_RS, true, true"
    })
    @Tag("long")
    @NeedsReleases
    void aClusterRollsFromTheNewestReleaseAndBack(String dialect, boolean tls, boolean withGrpc) throws Exception {
        Path release = Released.newest().get(0);
        List<String> addresses = Ports.addresses(3);
        Path keys = tls
                ? Keytool.selfSigned(folder.resolve("keys.p12"), CountingMember.PASSWORD, "member", "member")
                : null;
        Process[] members = new Process[3];
        long sum = 0;
        // The last member joins with this build, so the cluster is mixed from its start.
        for (String step : List.of("0 old", "1 old", "2 new", "0 new", "1 new", "2 old", "0 old", "1 old")) {
            int index = step.charAt(0) - '0';
            List<String> settings = new ArrayList<>(List.of(
                    "address=" + addresses.get(index),
                    "data=" + folder.resolve("member" + index),
                    index == 0 ? "dialect=" + dialect : "join=" + addresses.get(0)));
            if (tls) {
                settings.add("tls=" + keys);
            }
            if (members[index] != null) {
                stop(members[index]);
            }
            String[] arguments = settings.toArray(String[]::new);
            members[index] = step.endsWith("old")
                    ? Released.start(release, CountingMember.class, arguments)
                    : start(withGrpc, arguments);
            processes.add(members[index]);
            assertThat(response(members[index])).as(step).isEqualTo("ready");
            for (Process member : members) {
                if (member != null) {
                    sum++;
                    assertThat(add(member, 1)).as(step).isEqualTo(Long.toString(sum));
                }
            }
        }
    }
}
