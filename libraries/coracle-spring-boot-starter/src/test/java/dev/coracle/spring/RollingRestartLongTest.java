package dev.coracle.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Jvm;
import dev.coracle.testsupport.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Restarts three Spring processes in turn under load, and waits only for readiness, as Kubernetes does. */
@Tag("long")
@Tag("every-commit")
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "Process.destroy runs no shutdown hooks")
class RollingRestartLongTest {

    @TempDir
    Path folder;

    private final List<String> addresses = Ports.addresses(3);
    private final Map<Integer, Process> instances = new HashMap<>();

    @AfterEach
    void killAll() throws IOException {
        instances
                .values()
                .forEach(instance -> instance.destroyForcibly().onExit().join());
        System.out.println(Files.readString(folder.resolve("output")));
    }

    @Test
    void noCallFailsNoEventIsLostAndNoTaskStartsTwice() throws Exception {
        for (int id = 0; id < 3; id++) {
            start(id);
        }
        instances.values().forEach(instance -> await("ready", instance));
        Await.until("the first task has finished", () -> !printed("paid").isEmpty());

        for (int id = 0; id < 3; id++) {
            Process old = instances.get(id);
            old.destroy();
            Await.until("the instance has stopped", () -> !old.isAlive());
            await("ready", start(id));
        }
        int before = printed("ordered").size();
        Await.until(
                "orders continue while the leaders are rebalanced",
                () -> printed("ordered").size() > before + 150);
        Files.createFile(folder.resolve(RollingRestartApplication.STOP_FILE));
        instances.values().forEach(instance -> await("idle", instance));

        assertThat(printed("failed")).isEmpty();
        List<String> orders = printed("ordered");
        Await.untilAsserted(() -> assertThat(printed("paid")).containsAll(orders));
        assertThat(printed("received")).containsAll(orders);
        assertThat(printed("charging")).doesNotHaveDuplicates().hasSameElementsAs(orders);
    }

    private Process start(int id) throws IOException {
        List<String> command = Jvm.small("-Djava.io.tmpdir=" + folder)
                .command(
                        RollingRestartApplication.class,
                        "--spring.main.web-application-type=none",
                        "--logging.level.dev.coracle=info",
                        "--coracle.host.enabled=true",
                        "--coracle.host.entity-shards.orders=6",
                        // On an overloaded machine, a stall must not count as a fault, which may repeat tasks.
                        "--coracle.election-ticks=30",
                        "--coracle.request-timeout=30s",
                        "--coracle.segment-bytes=4MB",
                        "--coracle.daemon-threads=false",
                        "--coracle.founders=" + String.join(",", addresses),
                        "--coracle.raft-address=" + addresses.get(id),
                        "--coracle.data-directory=data-" + id);
        Process process = new ProcessBuilder(command)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(
                        folder.resolve("output").toFile()))
                .start();
        instances.put(id, process);
        return process;
    }

    private void await(String state, Process instance) {
        Await.until(
                "the instance is " + state,
                () -> !instance.isAlive() || printed(state).contains(Long.toString(instance.pid())));
        assertThat(instance.isAlive()).isTrue();
    }

    /** Returns the rest of each output line that starts with a word. */
    private List<String> printed(String word) {
        try (var lines = Files.lines(folder.resolve("output"))) {
            return lines.filter(line -> line.startsWith(word + " "))
                    .map(line -> line.substring(word.length() + 1))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
