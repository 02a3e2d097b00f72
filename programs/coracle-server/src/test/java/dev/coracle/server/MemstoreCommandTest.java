package dev.coracle.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.testsupport.Jvm;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

@Timeout(120)
@Tag("slow")
class MemstoreCommandTest {
    private static final Pattern READY =
            Pattern.compile("memstore ready: id ([0-9]+), raft ([^ ]+), web ([^ ]+), data .*");

    @TempDir
    private Path folder;

    private final StringWriter err = new StringWriter();
    private final List<Process> processes = new ArrayList<>();
    private final Map<String, String> environment = new HashMap<>();

    @AfterEach
    void killWhatIsLeft() {
        processes.forEach(Process::destroyForcibly);
    }

    @Test
    void argumentsThatBreakARuleAreUsageErrors() throws IOException {
        Path members = Files.writeString(
                folder.resolve("members.toml"),
                "raft.peers = [ { ip = '127.0.0.1', port = 7, node_id = 1, role = 'voter' } ]");
        assertThat(run()).isEqualTo(2);
        assertThat(err.toString()).startsWith("Missing required option: '--raft-addr");
        assertThat(run("--raft-addr", "nowhere")).isEqualTo(2);
        assertThat(err.toString()).startsWith("--raft-address: \"nowhere\" must be host:port");
        assertThat(run("--raft-addr", "127.0.0.1:0")).isEqualTo(2);
        assertThat(err.toString()).startsWith("--data-dir: is missing");
        assertThat(run("--raft-addr", "127.0.0.1:8", "--dialect", "etcd")).isEqualTo(2);
        assertThat(err.toString()).contains("\"etcd\" must be native or raft-rs");
        assertThat(run("--raft-addr", "127.0.0.1:8", "--peer-addr", "there")).isEqualTo(2);
        assertThat(err.toString()).startsWith("--join: \"there\" must be host:port");
        assertThat(run("--raft-addr", "127.0.0.1:8", "--peer-addr", "a:1", "--cluster-config", members.toString()))
                .isEqualTo(2);
        assertThat(err.toString()).contains("mutually exclusive");
        assertThat(run("--raft-addr", "127.0.0.1:8", "--cluster-config", members.toString()))
                .isEqualTo(2);
        assertThat(err.toString()).startsWith("--raft-address: 127.0.0.1:8 is not a member of " + members);
        assertThat(run("--raft-addr", "127.0.0.1:8", "--segment-bytes", "7")).isEqualTo(2);
        assertThat(err.toString()).startsWith("--segment-bytes: 7 must be at least 4096");
        assertThat(run("--raft-addr", "127.0.0.1:8", "--snapshot-entries", "0")).isEqualTo(2);
        assertThat(err.toString()).startsWith("--snapshot-entries: 0 must be greater than 0");
        assertThat(run("--raft-addr", "127.0.0.1:8", "--catch-up-entries", "-1"))
                .isEqualTo(2);
        assertThat(err.toString()).startsWith("--catch-up-entries: -1 must not be negative");
    }

    @Test
    void aRemovedOptionIsRefusedWithItsReplacement() throws Exception {
        for (String option : List.of("--companions", "--bootstrap")) {
            assertThat(run("--raft-addr", "127.0.0.1:8", option, "a:1,b:1")).isEqualTo(2);
            assertThat(err.toString()).contains(": was removed; set founders");
            err.getBuffer().setLength(0);
        }
    }

    @Test
    void automaticRemovalNeedsADurationAndAtLeastThreeMembers() {
        assertThat(run("--raft-addr", "127.0.0.1:8", "--minimum-members", "3")).isEqualTo(2);
        assertThat(err.toString()).contains("--minimum-members: 3 must be given with --remove-lost-after");
        assertThat(run("--raft-addr", "127.0.0.1:8", "--remove-lost-after", "10m", "--minimum-members", "2"))
                .isEqualTo(2);
        assertThat(err.toString()).contains("--minimum-members: 2 must be at least 3");
    }

    @Test
    void theRollbackWindowOfASettingsFileReachesTheBuilder() throws IOException {
        Path file = Files.writeString(folder.resolve("member.toml"), "[memstore]\nrollback_window = '3651d'\n");
        assertThat(run("--raft-addr", "127.0.0.1:8", "--config", file.toString()))
                .isEqualTo(2);
        assertThat(err.toString()).contains("must be from zero to 3,650 days");
    }

    @Test
    void durationsOfHoursNeedAUnit() throws IOException {
        for (String key : List.of("backup_every", "remove_lost_after", "rollback_window")) {
            assertThat(run("--raft-addr", "127.0.0.1:8", "--" + key.replace('_', '-'), "24"))
                    .isEqualTo(2);
            assertThat(err.toString()).contains("must have a unit");
            Path file = Files.writeString(folder.resolve("member.toml"), "[memstore]\n" + key + " = 24\n");
            assertThat(run("--raft-addr", "127.0.0.1:8", "--config", file.toString()))
                    .isNotZero();
            assertThat(err.toString()).contains("must have a unit");
        }
    }

    @Test
    void aMissingTlsFileIsAFailureThatSupervisorsRetry() {
        assertThat(run(
                        "--raft-addr",
                        "127.0.0.1:8",
                        "--tls-file",
                        folder.resolve("late.pem").toString()))
                .isEqualTo(1);
        assertThat(err.toString()).contains("--tls-file: ", "late.pem");
    }

    @Test
    void textsNameWhatWasTyped() throws IOException {
        String data = folder.resolve("data").toString();
        assertThat(run("--raft-addr", "0.0.0.0:8", "--data-dir", data)).isEqualTo(2);
        assertThat(err.toString())
                .startsWith(
                        "--raft-address: 0.0.0.0:8 is a wildcard address: set --advertise-address to an address that other members can reach");
        assertThat(run("--raft-addr", "127.0.0.1:8", "--peer-addr", "127.0.0.1:8", "--data-dir", data))
                .isEqualTo(1);
        assertThat(err.toString()).startsWith("memstore: --peer-addr: 127.0.0.1:8 is this member's own address");
        // TEST-NET-1, which no machine has.
        assertThat(run(
                        "--raft-addr",
                        "192.0.2.1:8",
                        "--advertise-addr",
                        "127.0.0.1:8",
                        "--insecure",
                        "--data-dir",
                        data))
                .isEqualTo(1);
        assertThat(err.toString())
                .startsWith("memstore: cannot listen: --raft-addr: 192.0.2.1:8: ")
                .contains(". It must be an address of this machine, with a free port");
        assertThat(run("--raft-addr", "127.0.0.1:8", "--data-dir", data, "--dialect", "raft-rs"))
                .isEqualTo(1);
        assertThat(err.toString())
                .startsWith("memstore: --dialect: raft-rs is not the dialect of the cluster there, native");
        Path config = Files.writeString(folder.resolve("config.toml"), "cluster_id = 'blue'");
        assertThat(run("--raft-addr", "127.0.0.1:8", "--data-dir", data, "--config", config.toString()))
                .isEqualTo(1);
        assertThat(err.toString()).startsWith("memstore: cluster_id in " + config + ": \"blue\" is not the name");
    }

    @Test
    void aFileThatCannotBeUsedIsAFailureOnOneLine() {
        Path missing = folder.resolve("missing.toml");
        assertThat(run("--raft-addr", "127.0.0.1:8", "--config", missing.toString()))
                .isEqualTo(1);
        assertThat(err.toString()).isEqualToIgnoringNewLines("memstore: " + missing + ": there is no such file");
    }

    @Test
    void optionsStandInAFileAndInTheEnvironmentToo() throws Exception {
        Path data = folder.resolve("from the file");
        Path config = Files.writeString(folder.resolve("config.toml"), """
                cluster_id = "blue"

                [memstore]
                raft_addr = "127.0.0.1:0"
                web_server = "nowhere"
                learner = false
                data_dir = '%s'
                """.formatted(data));
        environment.put("CORACLE_CONFIG", config.toString());
        environment.put("CORACLE_WEB_SERVER", "there");
        environment.put("CORACLE_PRIORITY", "");
        Process process = startWith("--web-server=127.0.0.1:0", "--exit-with-parent");
        assertThat(ready(process).group()).endsWith("data " + data);
        assertThat(Files.readString(data.resolve("cluster"))).contains("blue");
        process.destroyForcibly().waitFor();

        assertThat(run("--config", config.toString())).isEqualTo(2);
        assertThat(err.toString()).startsWith("--web-server: \"nowhere\" must be host:port");
        Files.writeString(config, "[memstore]\nraft_adr = '127.0.0.1:1'");
        assertThat(run("--config", config.toString())).isEqualTo(2);
        assertThat(err.toString()).startsWith(config + ": memstore.raft_adr: unknown key, did you mean raft_addr?");
        assertThat(run("--config", folder.resolve("none").toString())).isEqualTo(2);
        assertThat(err.toString()).startsWith(folder.resolve("none") + ": there is no such file");
    }

    @Test
    void valuesAreRefusedOnceTheStateIsAtItsLimit() throws Exception {
        Process process = start("--raft-addr", "127.0.0.1:0", "--max-state-bytes", "100", "--exit-with-parent");
        String web = ready(process).group(3);
        assertThat(put(web + "/store/1/long-enough-for-the-limit")).isEqualTo("OK");
        assertThat(put(web + "/store/2/x")).startsWith("the state takes 129 bytes of memory, at most 100 are allowed");
        HttpRequest delete =
                HttpRequest.newBuilder(URI.create(web + "/store/1")).DELETE().build();
        assertThat(send(delete)).isEqualTo("OK");
        assertThat(put(web + "/store/2/x")).isEqualTo("OK");
    }

    @Test
    void aMemberContinuesWhereItWasAndEndsWithTheStatusThatItPromises() throws Exception {
        Process first = start("--raft-addr", "127.0.0.1:0");
        Matcher ready = ready(first);
        assertThat(put(ready.group(3) + "/store/1/kept")).isEqualTo("OK");
        // SIGTERM.
        first.destroy();
        assertThat(first.waitFor(30, TimeUnit.SECONDS)).isTrue();
        assertThat(first.exitValue()).isZero();

        // Its address is the one that others know now, and how it first started does not matter any more.
        Process second = start("--raft-addr", ready.group(2), "--peer-addr", "127.0.0.1:1", "--exit-with-parent");
        Matcher again = ready(second);
        assertThat(again.group(1)).isEqualTo(ready.group(1));
        assertThat(again.group(2)).isEqualTo(ready.group(2));
        assertThat(get(again.group(3) + "/store/1")).isEqualTo("kept");
        // SIGKILL, and once more.
        second.destroyForcibly().waitFor();
        Process third = start("--raft-addr", ready.group(2), "--exit-with-parent");
        assertThat(get(ready(third).group(3) + "/store/1")).isEqualTo("kept");
        // As when its parent dies.
        third.getOutputStream().close();
        assertThat(third.waitFor(30, TimeUnit.SECONDS)).isTrue();
        assertThat(third.exitValue()).isZero();
    }

    @Test
    @Tag("long")
    void aJoinerAdoptsRaftifysDialect() throws Exception {
        Process first = start("--raft-addr", "127.0.0.1:0", "--dialect", "raft-rs", "--exit-with-parent");
        Matcher one = ready(first);
        Process second = startAlone(
                "--raft-addr",
                "127.0.0.1:0",
                "--peer-addr",
                one.group(2),
                "--web-server",
                "127.0.0.1:0",
                "--data-dir",
                folder.resolve("second").toString(),
                "--exit-with-parent");
        Matcher two = ready(second);
        assertThat(two.group(1)).isEqualTo("2");
        assertThat(put(two.group(3) + "/store/1/kept")).isEqualTo("OK");
        assertThat(Files.readString(folder.resolve("second/cluster"))).contains("dialect=raft-rs");
        second.destroy();
        assertThat(second.waitFor(30, TimeUnit.SECONDS)).isTrue();
        first.destroy();
        assertThat(first.waitFor(30, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    @Tag("long")
    void anAddressThatIsTakenIsAFailureOnOneLine() throws Exception {
        try (ServerSocket taken = new ServerSocket(0)) {
            String address = "127.0.0.1:" + taken.getLocalPort();
            Process raft = start("--raft-addr", address);
            assertThat(text(raft))
                    .contains("memstore: cannot listen: ", address)
                    .doesNotContain("\tat ");
            assertThat(raft.waitFor()).isEqualTo(1);
            Process web = startAlone("--raft-addr", "127.0.0.1:0", "--web-server", address);
            assertThat(text(web))
                    .contains("memstore: cannot listen: --web-server: " + address)
                    .doesNotContain("\tat ");
            assertThat(web.waitFor()).isEqualTo(1);
        }
    }

    private int run(String... arguments) {
        err.getBuffer().setLength(0);
        return new CommandLine(new MemstoreCommand())
                .setErr(new PrintWriter(err, true))
                .execute(arguments);
    }

    private Process start(String... arguments) throws IOException {
        List<String> all = new ArrayList<>(List.of(arguments));
        all.addAll(List.of("--web-server", "127.0.0.1:0"));
        return startAlone(all.toArray(String[]::new));
    }

    private Process startWith(String... arguments) throws IOException {
        return startCommand(command(arguments));
    }

    private static List<String> command(String... arguments) {
        List<String> command = Jvm.small().command(MemstoreMain.class);
        command.addAll(List.of(arguments));
        return command;
    }

    private Process startAlone(String... arguments) throws IOException {
        List<String> command = command(arguments);
        if (!command.contains("--data-dir")) {
            command.addAll(List.of("--data-dir", folder.resolve("data").toString()));
        }
        return startCommand(command);
    }

    private Process startCommand(List<String> command) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().putAll(environment);
        Process process = builder.start();
        processes.add(process);
        return process;
    }

    private static Matcher ready(Process process) throws IOException {
        BufferedReader out =
                new BufferedReader(new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8));
        StringBuilder seen = new StringBuilder();
        for (String line = out.readLine(); line != null; line = out.readLine()) {
            Matcher matcher = READY.matcher(line);
            if (matcher.matches()) {
                return matcher;
            }
            seen.append(line).append('\n');
        }
        throw new AssertionError("it ended before it was ready:\n" + seen);
    }

    private static String text(Process process) throws IOException {
        return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }

    private static String get(String url) throws Exception {
        return send(HttpRequest.newBuilder(URI.create(url)).build());
    }

    private static String put(String url) throws Exception {
        return send(HttpRequest.newBuilder(URI.create(url))
                .PUT(HttpRequest.BodyPublishers.noBody())
                .build());
    }

    private static String send(HttpRequest request) throws Exception {
        return HttpClient.newHttpClient()
                .send(request, HttpResponse.BodyHandlers.ofString())
                .body();
    }
}
