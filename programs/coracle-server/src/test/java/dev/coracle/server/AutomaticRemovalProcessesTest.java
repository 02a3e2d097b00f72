package dev.coracle.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.server.testing.NeedsReleases;
import dev.coracle.server.testing.Released;
import dev.coracle.store.Store;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Jvm;
import dev.coracle.testsupport.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** The only founder of a store runs in a process of its own, and three other members remove it automatically. */
@Tag("long")
@Timeout(180)
class AutomaticRemovalProcessesTest {
    static final class StoreMain {
        public static void main(String[] arguments) {
            System.exit(new CommandLine(new StoreCommand(level -> {})).execute(arguments));
        }
    }

    /** Uses only the library, because this build's commands do not link against a release's jars. */
    static final class ReleasedFounder {
        public static void main(String[] arguments) throws Exception {
            Store store = Store.start(member -> member.raftAddress(arguments[0])
                    .founders(arguments[0])
                    .dataDirectory(Path.of(arguments[1]))
                    .removeLostAfter(Duration.ofSeconds(10), 3));
            store.member().orElseThrow().stopped().join();
        }
    }

    @TempDir
    private Path folder;

    private final List<Store> others = new ArrayList<>();
    private List<String> addresses;
    private Process founder;

    @BeforeEach
    void start() throws Exception {
        addresses = Ports.addresses(4);
        startFounder();
        for (int i = 1; i < 4; i++) {
            int index = i;
            others.add(Store.start(member -> member.founders(addresses.get(0))
                    .raftAddress(addresses.get(index))
                    .dataDirectory(folder.resolve("other" + index))
                    .removeLostAfter(Duration.ofSeconds(10), 3)));
        }
        awaitVoters(4);
    }

    @AfterEach
    void stop() throws InterruptedException {
        founder.destroyForcibly().waitFor();
        others.forEach(Store::close);
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "pauses need signals")
    void theCommandFailsAfterAnAutomaticRemovalButNotAfterAnOperators() throws Exception {
        signal("STOP");
        awaitVoters(3);
        signal("CONT");
        assertThat(founder.waitFor()).isEqualTo(1);

        startFounder();
        awaitVoters(4);
        survivor()
                .remove(survivor().members().stream()
                        .mapToLong(Member::id)
                        .max()
                        .orElseThrow())
                .join();
        assertThat(founder.waitFor()).isZero();
    }

    @Test
    @NeedsReleases
    void anEmptyFounderOfTheLastReleaseWaits() throws Exception {
        founder.destroyForcibly().waitFor();
        awaitVoters(3);
        founder = Released.start(
                Released.newest().get(0),
                ReleasedFounder.class,
                addresses.get(0),
                folder.resolve("empty").toString());
        try (Store client =
                Store.builder().requestTimeout(Duration.ofMillis(300)).connect(to -> to.addresses(addresses.get(0)))) {
            Pattern reason = Pattern.compile("\\(a member of the cluster|its cluster still runs");
            Await.until(
                    "the founder waits",
                    () -> reason.matcher(String.valueOf(catchThrowable(client::status)))
                            .find());
        }
    }

    private void startFounder() throws IOException {
        founder = new ProcessBuilder(Jvm.small().command(StoreMain.class, arguments()))
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }

    private String[] arguments() {
        return new String[] {
            "--raft-address=" + addresses.get(0),
            "--founders=" + addresses.get(0),
            "--data-dir=" + folder.resolve("founder"),
            "--remove-lost-after=10s"
        };
    }

    private void signal(String name) throws Exception {
        assertThat(new ProcessBuilder("sh", "-c", "kill -" + name + " " + founder.pid())
                        .start()
                        .waitFor())
                .isZero();
    }

    private Raft<?, ?, ?> survivor() {
        return others.get(0).member().orElseThrow();
    }

    private void awaitVoters(int count) {
        Await.untilAsserted(() -> assertThat(survivor().members())
                .hasSize(count)
                .noneMatch(member -> member.role() == Member.Role.LEARNER));
    }
}
