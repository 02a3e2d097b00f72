package dev.coracle.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.examples.ThisProgram;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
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
 * An operator who follows the guide: every command on the page runs in its order, in a shell, with real members and
 * certificates. Only the ports differ.
 */
@Tag("long")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class OperatingGuideTest {
    private static final Path PAGE = Path.of(System.getProperty("coracle.root"), "docs/guide/operating.md");
    private static final Pattern COMMAND = Pattern.compile("(openssl|export|curl|\\./coracle) .*");
    private static final Pattern PORT = Pattern.compile("127\\.0\\.0\\.1([:-])(\\d{4,5})");

    @TempDir
    private Path folder;

    private final Map<String, String> environment = new HashMap<>();
    private final Map<String, String> ports = new HashMap<>();
    private final Map<String, Process> members = new HashMap<>();
    private Iterator<String> commands;

    @BeforeEach
    void prepare() throws IOException {
        commands = commands().iterator();
        String java = ThisProgram.command(ThisProgram.SMALL, Main.class.getName()).stream()
                .map(word -> "'" + word + "'")
                .collect(Collectors.joining(" "));
        Path launcher = Files.writeString(folder.resolve("coracle"), "#!/bin/sh\nexec " + java + " \"$@\"\n");
        assertThat(launcher.toFile().setExecutable(true)).isTrue();
    }

    @AfterEach
    void killWhatIsLeft() {
        members.values().forEach(member -> member.destroyForcibly().onExit().join());
    }

    /** The commands of the page, without comments, each on one line. */
    private static List<String> commands() throws IOException {
        String page = Files.readString(PAGE).replace("\\\n", " ");
        return page.lines()
                .filter(line -> line.startsWith("    "))
                .map(line -> line.strip().replaceAll("\\s+#.*", ""))
                .filter(line -> COMMAND.matcher(line).matches())
                .toList();
    }

    @Test
    void everyCommandDoesWhatThePageSays() throws Exception {
        follow("openssl req .* authority.pem", "");
        follow("openssl req .* member.pem", "");
        follow("export CORACLE_CACERT=.*", "");
        follow("./coracle memstore .*:60061 .*", "memstore ready: id 1, .*");
        follow("./coracle memstore .*:60062 .*", "memstore ready: id 2, .*");
        follow("./coracle memstore .*:60063 .*", "memstore ready: id 3, .*");
        follow("curl -X PUT .*/store/1/hello", "OK");
        follow("curl .*/store/1", "hello");

        follow("export CORACLE_AT=.*", "");
        assertThat(follow(
                        "./coracle cluster status",
                        "NODE +ADDRESS +ROLE .*\n1 +\\S+ +leader for .*\n2 .* voter .*\n3 .*"))
                .doesNotContain("does not answer");
        follow("curl .*/log/dev.coracle.node=debug", "OK");

        follow("./coracle memstore .*:60064 .* --learner", "memstore ready: id 4, .*");
        follow("./coracle cluster promote 4", "1 .*leader\n2 .*\n3 .*\n4 .* voter");
        kill("60063");
        follow("./coracle memstore .*:60065 .* --replaces 3", "memstore ready: id 5, .*");
        follow("./coracle cluster remove 4", "1 .*\n2 .*\n5 .* voter");
        assertThat(members.get("60064").waitFor()).isZero();
        follow("./coracle cluster transfer 2", "1 .* voter\n2 .* leader\n5 .*");

        follow("./coracle cluster backup monday.backup", "(coracle: 0 MB so far\n)*monday.backup: \\d+ bytes");
        follow("./coracle cluster restore monday.backup .*", "done: start the member in restored, .*");
        follow("./coracle memstore .*:60066 .* restored", "memstore ready: id 1, .*");
        assertThat(run("curl -s http://127.0.0.1:8006/store/1", 0)).isEqualTo("hello");

        kill("60062");
        kill("60065");
        kill("60061");
        String recover = commands.next();
        assertThat(recover).matches("\\./coracle cluster recover memstore-data/127.0.0.1-60061");
        assertThat(run("echo | " + recover, 1)).contains("its last entry: term ", "nothing was changed");
        assertThat(run("echo 127.0.0.1-60061 | " + recover, 0)).contains("done: start the member as ever");
        start("./coracle memstore --raft-addr 127.0.0.1:60061 --web-server 127.0.0.1:8001");
        assertThat(run("curl -s http://127.0.0.1:8001/store/1", 0)).isEqualTo("hello");
        assertThat(run("./coracle cluster members --at 127.0.0.1:60061", 0)).matches("1 .* leader");

        assertThat(commands.hasNext()).as("commands that are not tried here").isFalse();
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
        } else if (next.startsWith("./coracle memstore ")) {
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
        // So that a signal to the process reaches the member and not a shell.
        Process member = builder("exec " + command).start();
        Matcher port = PORT.matcher(command);
        assertThat(port.find()).isTrue();
        members.put(port.group(2), member);
        StringBuilder printed = new StringBuilder();
        for (String line = member.inputReader().readLine();
                line != null;
                line = member.inputReader().readLine()) {
            if (line.startsWith("memstore ready")) {
                return line;
            }
            printed.append(line).append('\n');
        }
        throw new AssertionError(command + " has ended:\n" + printed);
    }

    private void kill(String port) {
        members.get(port).destroyForcibly().onExit().join();
    }

    private String run(String command, int status) throws Exception {
        Process process = builder(command).redirectErrorStream(true).start();
        String printed = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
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

    /** The same command with ports that are free here. */
    private String onThisMachine(String command) throws IOException {
        Matcher port = PORT.matcher(command);
        StringBuilder text = new StringBuilder();
        while (port.find()) {
            if (!ports.containsKey(port.group(2))) {
                ports.put(port.group(2), freePort(new HashSet<>(ports.values())));
            }
            port.appendReplacement(text, "127.0.0.1" + port.group(1) + ports.get(port.group(2)));
        }
        return port.appendTail(text).toString();
    }

    private static String freePort(Set<String> taken) throws IOException {
        List<ServerSocket> tried = new ArrayList<>();
        try {
            while (true) {
                ServerSocket socket = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"));
                tried.add(socket);
                if (!taken.contains(Integer.toString(socket.getLocalPort()))) {
                    return Integer.toString(socket.getLocalPort());
                }
            }
        } finally {
            for (ServerSocket socket : tried) {
                socket.close();
            }
        }
    }
}
