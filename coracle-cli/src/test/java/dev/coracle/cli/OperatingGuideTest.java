package dev.coracle.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.TlsFiles;
import dev.coracle.store.Store;
import dev.coracle.testsupport.Jvm;
import dev.coracle.testsupport.Ports;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * An operator who follows the guide: every command of each page runs in its order, in a shell, with real members and
 * certificates. Only the ports differ.
 */
@Tag("long")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class OperatingGuideTest {
    private static final Path GUIDE = Path.of(System.getProperty("coracle.root"), "docs/guide");
    private static final Pattern COMMAND = Pattern.compile("(openssl|export|curl|\\./coracle) .*");
    private static final Pattern PORT = Pattern.compile("127\\.0\\.0\\.1([:-])(\\d{4,5})");

    private int statusRetries = 10;

    @TempDir
    private Path folder;

    private final Map<String, String> environment = new HashMap<>();
    private final Map<String, String> ports = new HashMap<>();
    private final Map<String, Process> members = new HashMap<>();

    /** The commands that have not run yet, by page. */
    private final Map<String, Iterator<String>> pages = new HashMap<>();

    /** The commands of the current guide page that have not been run yet. */
    private Iterator<String> commands;

    @BeforeEach
    void prepare() throws IOException {
        String java = Jvm.small().command(Main.class).stream()
                .map(word -> "'" + word + "'")
                .collect(Collectors.joining(" "));
        Path launcher = Files.writeString(folder.resolve("coracle"), "#!/bin/sh\nexec " + java + " \"$@\"\n");
        assertThat(launcher.toFile().setExecutable(true)).isTrue();
    }

    @AfterEach
    void killWhatIsLeft() {
        members.values().forEach(member -> member.destroyForcibly().onExit().join());
    }

    /** Turns to a page, and continues behind the last of its commands that has run. */
    private void open(String page) throws IOException {
        String text = Files.readString(GUIDE.resolve(page + ".md")).replace("\\\n", " ");
        commands = pages.computeIfAbsent(
                page,
                first -> text.lines()
                        .filter(line -> line.startsWith("    "))
                        .map(String::strip)
                        .filter(line -> COMMAND.matcher(line).matches())
                        .iterator());
    }

    @Test
    void everyCommandDoesWhatItsPageSays() throws Exception {
        startAClusterWithTls();
        assertThat(addAVisit("60062")).isEqualTo(1);
        troubleshoot();
        upgrade();
        changeMembers();
        backUpAndRestore();
        recover();
        restoreWithSmallRevisions();

        pages.forEach((page, left) -> assertThat(left)
                .as("commands of %s that are not tried here", page)
                .isExhausted());
    }

    private void startAClusterWithTls() throws Exception {
        open("certificates");
        follow("openssl req .* authority.pem", "");
        follow("openssl req .* member.pem", "");
        follow("openssl req .* client.pem", "");
        follow("openssl req .* administrator.pem", "");
        follow("export CORACLE_CACERT=.*", "");

        open("start-a-cluster");
        // The initial members wait for each other, and get their IDs in the order of their addresses.
        List<Process> founders = List.of(launch(commands.next()), launch(commands.next()), launch(commands.next()));
        for (int i = 0; i < founders.size(); i++) {
            assertThat(awaitReady(founders.get(i))).startsWith("store ready: id " + (i + 1) + ", ");
        }
        follow("export CORACLE_AT=.*", "");
        followStatus();

        open("certificates");
        assertThat(run("./coracle cluster members --cert client.pem --key client.key", 0))
                .hasLineCount(3);
        follow("./coracle cluster status .* administrator.key", "NODE .* leader for .*");
    }

    private void troubleshoot() throws Exception {
        open("troubleshooting");
        followStatus();
        follow("curl .*/log/dev.coracle.node=debug", "OK");
    }

    private void upgrade() throws Exception {
        open("upgrades");
        follow("./coracle cluster can-stop 3 .*", "member 3 may stop now");
        members.get("60063").destroy();
        assertThat(members.get("60063").waitFor()).isZero();
        follow("./coracle store .*:60063 .*", "store ready: id 3, .*");
        follow("curl .*/health/ready", ".+");
        followStatus();
        follow("./coracle cluster require --level 11", ".*11.*");
        follow("./coracle describe metadata data3", ".*term.*");
    }

    private void changeMembers() throws Exception {
        open("membership");
        follow("./coracle store .*:60064 .*", "store ready: id 4, .*");
        follow("./coracle cluster members", "1 .*\n2 .*\n3 .*\n4 .*");
        follow("./coracle cluster demote 4", "1 .*\n2 .*\n3 .*\n4 .* learner");
        follow("./coracle cluster promote 4", "1 .*\n2 .*\n3 .*\n4 .* voter");
        follow("./coracle cluster remove 4", "1 .*\n2 .*\n3 [^\n]*");
        assertThat(members.get("60064").waitFor()).isZero();
        kill("60063");
        follow("./coracle store .*:60065 .* --replaces 3", "store ready: id 5, .*");
        follow("./coracle cluster transfer 2", "1 .* voter\n2 .* leader\n5 .*");
    }

    private void backUpAndRestore() throws Exception {
        open("backup-and-recovery");
        follow("./coracle cluster backup monday.backup", "(coracle: .* so far\n)*monday.backup: \\d+ bytes");
        assertThat(addAVisit("60061")).isEqualTo(2);
        // This waits for all members, so the write is in the log of member 1, which is recovered later.
        run("./coracle cluster verify", 0);
        kill("60062");
        kill("60065");
        kill("60061");

        follow("./coracle cluster restore monday.backup .*", "done: start the member in restored1, .*");
        follow("./coracle store .*:60071 .*", "store ready: id 1, .*");
        follow("./coracle store .*:60072 .*", "store ready: id \\d+, .*");
        assertThat(addAVisit("60072")).as("the backup has the first visit only").isEqualTo(2);
        kill("60072");
        kill("60071");

        follow("./coracle cluster check-backup monday.backup", "monday.backup: intact backup .*");
        follow("./coracle cluster restore --rehearsal .*", "this cluster is a rehearsal: .*\ndone: .*");
    }

    private void recover() throws Exception {
        String recover = commands.next();
        assertThat(recover).isEqualTo("./coracle cluster recover data1");
        assertThat(run("echo | " + recover, 1)).contains("its last entry: term ", "nothing was changed");
        assertThat(run("echo data1 | " + recover, 0)).contains("done: start the member as usual");
        start("./coracle store --raft-address 127.0.0.1:60061 --data-dir data1"
                + " --founders 127.0.0.1:60061,127.0.0.1:60062,127.0.0.1:60063");
        assertThat(addAVisit("60061")).isEqualTo(3);
        assertThat(run("./coracle cluster members --at 127.0.0.1:60061", 0)).matches("1 .* leader");
    }

    private void restoreWithSmallRevisions() throws Exception {
        open("../reference/etcd-api");
        follow("./coracle cluster restore monday.backup .* --small-revisions", "done: start the member in small1, .*");
        start("./coracle store --raft-address 127.0.0.1:60073 --data-dir small1");
        try (Store store = connect("60073")) {
            assertThat(store.status().revision()).isBetween(10_000_000_000_000L, 100_000_000_000_000L);
        }
    }

    /** Counts as the guide's Java client does, and returns the new count. */
    private long addAVisit(String port) throws IOException {
        try (Store store = connect(port)) {
            return store.counter("visits").add(1);
        }
    }

    private Store connect(String port) throws IOException {
        String address = onThisMachine("127.0.0.1:" + port);
        TlsFiles files = TlsFiles.of(
                folder.resolve("client.pem"), folder.resolve("client.key"), folder.resolve("authority.pem"));
        return Store.builder()
                .requestTimeout(Duration.ofMinutes(1))
                .connect(client -> client.addresses(address).tls(files.channel()));
    }

    private void followStatus() throws Exception {
        assertThat(follow("./coracle cluster status", "NODE +ADDRESS +ROLE .*\n1 .*\n2 .*\n3 .*"))
                .contains("leader for")
                .doesNotContain("does not answer");
    }

    /** Runs the next command of the page, which must be this one, and compares what it prints. */
    private String follow(String command, String expected) throws Exception {
        String next = commands.next();
        assertThat(next).matches(command);
        String printed;
        if (next.startsWith("export ")) {
            for (String variable :
                    onThisMachine(next).substring("export ".length()).split(" ")) {
                environment.put(variable.split("=")[0], variable.split("=", 2)[1]);
            }
            printed = "";
        } else if (next.startsWith("./coracle store ")) {
            printed = start(next);
        } else {
            printed = run(next.replace("curl ", "curl -s "), 0);
        }
        if (!next.startsWith("openssl ")) {
            assertThat(printed).as(next).matches(Pattern.compile(expected, Pattern.DOTALL));
        }
        return printed;
    }

    /** Starts a member, and returns the line that tells that it is ready. */
    private String start(String command) throws IOException {
        return awaitReady(launch(command));
    }

    private Process launch(String command) throws IOException {
        // So that a signal to the process reaches the member and not a shell.
        Process member = builder("exec " + command).start();
        Matcher port = PORT.matcher(command);
        assertThat(port.find()).isTrue();
        members.put(port.group(2), member);
        return member;
    }

    private static String awaitReady(Process member) throws IOException {
        StringBuilder printed = new StringBuilder();
        for (String line = member.inputReader().readLine();
                line != null;
                line = member.inputReader().readLine()) {
            if (line.startsWith("store ready")) {
                return line;
            }
            printed.append(line).append('\n');
        }
        throw new AssertionError("the member has ended:\n" + printed);
    }

    private void kill(String port) {
        members.get(port).destroyForcibly().onExit().join();
    }

    private String run(String command, int status) throws Exception {
        Process process = builder(command).redirectErrorStream(true).start();
        String printed = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
        // On a busy machine, a new JVM's first TLS handshakes can exceed the timeout. A status request is safe to
        // retry.
        if (status == 0
                && command.contains("cluster status")
                && printed.contains("no answer in time")
                && statusRetries-- > 0) {
            return run(command, status);
        }
        assertThat(process.waitFor()).as("%s: %s", command, printed).isEqualTo(status);
        System.out.println("$ " + command + "\n" + printed);
        return printed;
    }

    private ProcessBuilder builder(String command) throws IOException {
        ProcessBuilder builder = new ProcessBuilder("sh", "-c", onThisMachine(command))
                .directory(folder.toFile())
                .redirectError(folder.resolve("log").toFile());
        builder.environment().putAll(environment);
        return builder;
    }

    /** Replaces the ports in a command with ports that are free on this machine. */
    private String onThisMachine(String command) throws IOException {
        Matcher port = PORT.matcher(command);
        StringBuilder text = new StringBuilder();
        while (port.find()) {
            if (!ports.containsKey(port.group(2))) {
                ports.put(port.group(2), Integer.toString(Ports.free()));
            }
            port.appendReplacement(text, "127.0.0.1" + port.group(1) + ports.get(port.group(2)));
        }
        return port.appendTail(text).toString();
    }
}
