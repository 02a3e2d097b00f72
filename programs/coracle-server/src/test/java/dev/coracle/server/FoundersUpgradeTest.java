package dev.coracle.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.coracle.Member;
import dev.coracle.server.testing.NeedsReleases;
import dev.coracle.server.testing.Released;
import dev.coracle.store.Store;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A store of released members, which are processes, changes pod by pod to this version and a list of founders. */
@Tag("long")
@Timeout(180)
class FoundersUpgradeTest {

    /** Takes the address, the directory, and the address of the first member. */
    static final class OlderPod {
        public static void main(String[] arguments) throws Exception {
            Store store = Store.builder().start(member -> {
                member.raftAddress(arguments[0]).dataDirectory(Path.of(arguments[1]));
                if (!arguments[0].equals(arguments[2])) {
                    member.join(arguments[2]);
                }
            });
            System.out.println("ready");
            store.member().orElseThrow().stopped().join();
        }
    }

    @TempDir
    private Path folder;

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Process> older = new ArrayList<>();
    private final List<Future<Store>> starts = new ArrayList<>();
    private List<String> addresses;

    @BeforeEach
    void chooseAddresses() throws IOException {
        addresses = Ports.addresses(4).stream().sorted().toList();
    }

    @AfterEach
    void endAll() throws InterruptedException {
        older.forEach(process -> process.destroyForcibly().onExit().join());
        threads.shutdownNow();
        assertThat(threads.awaitTermination(1, TimeUnit.MINUTES)).isTrue();
        for (Future<Store> start : starts) {
            var unused = catchThrowable(() -> start.get().close());
        }
    }

    @ParameterizedTest
    @MethodSource("dev.coracle.server.testing.Released#newest")
    @NeedsReleases
    void podsThatKeepOrLoseTheirVolumesStayInTheCluster(Path version) throws Exception {
        startOlder(version, 0, 1, 2);
        try (Store client =
                Store.builder().requestTimeout(Await.TIMEOUT).connect(to -> to.addresses(addresses.get(0)))) {
            client.counter("steps").add(1);
        }

        // This pod decides on a founding, and hears only from older members.
        kill(0);
        Store first = start(0, "emptied0").get();
        assertThat(first.counter("steps").add(1)).isEqualTo(2);
        Await.until("it votes", () -> voters(first).equals(List.of(2L, 3L, id(first))));

        kill(1);
        assertThat(start(1, "pod1").get().counter("steps").add(1)).isEqualTo(3);

        kill(2);
        Store last = start(2, "emptied2").get();
        assertThat(last.counter("steps").add(1)).isEqualTo(4);
        Await.until("it votes", () -> voters(last).equals(List.of(2L, id(first), id(last))));
    }

    @ParameterizedTest
    @MethodSource("dev.coracle.server.testing.Released#newest")
    @NeedsReleases
    void anOlderLaterPodKeepsEmptiedFoundersFromFounding(Path version) throws Exception {
        startOlder(version, 0, 3);
        kill(0);
        for (int pod = 0; pod < 3; pod++) {
            var unused = start(pod, "emptied" + pod);
        }
        try (Store client =
                Store.builder().requestTimeout(Duration.ofMillis(300)).connect(to -> to.addresses(addresses.get(0)))) {
            Await.until(
                    "the founders wait for it",
                    () -> String.valueOf(catchThrowable(client::status))
                            .contains(addresses.get(3) + " (a member of the cluster"));
        }
        assertThat(starts).noneMatch(Future::isDone);
    }

    private void startOlder(Path version, int... pods) throws IOException {
        for (int pod : pods) {
            String directory = folder.resolve("pod" + pod).toString();
            Process process = Released.start(version, OlderPod.class, addresses.get(pod), directory, addresses.get(0));
            older.add(process);
            assertThat(process.inputReader().lines().anyMatch("ready"::equals)).isTrue();
        }
    }

    private void kill(int pod) throws InterruptedException {
        older.get(pod).destroyForcibly().waitFor();
    }

    private Future<Store> start(int pod, String directory) {
        Future<Store> start = threads.submit(() -> Store.builder()
                .requestTimeout(Await.TIMEOUT)
                .start(member -> member.founders(addresses.subList(0, 3).toArray(String[]::new))
                        .raftAddress(addresses.get(pod))
                        .dataDirectory(folder.resolve(directory))));
        starts.add(start);
        return start;
    }

    private static long id(Store store) {
        return store.member().orElseThrow().id();
    }

    private static List<Long> voters(Store store) {
        return store.member().orElseThrow().members().stream()
                .filter(member -> member.role() != Member.Role.LEARNER)
                .map(Member::id)
                .toList();
    }
}
