package dev.coracle;

import static dev.coracle.Hosts.PATIENCE;
import static dev.coracle.testsupport.Await.until;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.effects.LastEvent;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A skipped command stays skipped wherever its log goes, also without the setting. Applying it would stop the member. */
@Timeout(120)
@Tag("slow")
class LastingSkipTest {
    private final ByteArrayOutputStream file = new ByteArrayOutputStream();
    private Hosts hosts;
    private HostClient client;

    @BeforeEach
    void prepare(@TempDir Path directory) {
        hosts = new Hosts(directory);
        client = HostClient.builder()
                .addresses(hosts.address(1))
                .requestTimeout(PATIENCE)
                .open();
    }

    @AfterEach
    void close() {
        client.close();
        hosts.close();
    }

    private InputStream written() {
        return new ByteArrayInputStream(file.toByteArray());
    }

    private static String entryIn(String stop) {
        return stop.replaceAll("(?s).*set to \"(.*?)\".*", "$1");
    }

    private RaftBuilder<String, Long, Scripted> member(int number) {
        return Raft.builder(new Scripted(), Codec.utf8(), Codec.int64())
                .raftAddress(hosts.address(number))
                .dataDirectory(hosts.directory(number))
                .segmentBytes(1 << 20)
                .tickInterval(Duration.ofMillis(20))
                .requestTimeout(PATIENCE);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aMemberKeepsItAndPassesItOn(boolean restores) throws Exception {
        String entry;
        try (var raft = member(1).start()) {
            var unused = raft.propose("crash");
            entry = entryIn(raft.stopped().join().text());
        }
        // An index that the old cluster never reached must not hit a command of the new one.
        try (var raft = member(1)
                .skipEntry(entry)
                .skipEntry(entry.replaceAll(":.*", ":25"))
                .start()) {
            raft.propose("next").join();
        }
        try (StoppedMember stopped = StoppedMember.open(hosts.directory(1))) {
            stopped.backup(file);
            stopped.beginNewCluster();
        }
        StoppedMember.restore(written(), hosts.directory(2));

        try (var first = member(restores ? 2 : 1).start();
                var second = member(3).join(first.raftAddress()).start()) {
            IntStream.range(0, 25).forEach(i -> first.propose("next").join());
            assertThat(second.read(machine -> machine.applied.size()).join()).isEqualTo(26);
        }
    }

    @Test
    void hostsKeepItThroughARestoreAndARecovery() throws Exception {
        GroupType<String, Long, Scripted> type = Scripted.TYPE.replicas(2);
        RaftHost host = hosts.start(1, hosts.alone(1).type(type));
        client.create("g", type).join();
        client.client("g", type).propose("send g - crash").join();
        String entry = entryIn(Hosts.awaitStop(host, "g"));
        host.close();
        hosts.start(1, hosts.alone(1).type(type).skipEntry(entry));
        awaitReturnOn(1);
        hosts.close();
        try (StoppedHost stopped = StoppedHost.open(hosts.directory(1))) {
            stopped.backup(file);
        }
        StoppedHost.restore(hosts.directory(9), StoppedHost.Source.host(written()));
        hosts.start(9, hosts.alone(9).type(type));
        awaitReturnOn(9);
        hosts.close();

        hosts.start(1, hosts.alone(1).type(type).skipEntry(entry));
        long lost =
                hosts.start(2, hosts.alone(2).type(type).join(hosts.address(1))).id();
        awaitReturnOn(2);
        Hosts.awaitVoters(hosts.get(1), 1L, lost);
        hosts.start(3, hosts.alone(3).type(type).join(hosts.address(1)));
        hosts.get(2).close();
        until(
                "the removal",
                () -> client.removeLost(lost)
                        .handle((done, refusal) -> refusal == null)
                        .join());
        List<LastEvent> told = new CopyOnWriteArrayList<>();
        until(
                "the recovery",
                () -> client.recover("g", told::add)
                        .handle((done, refusal) -> refusal == null)
                        .join());
        awaitReturnOn(3);
        assertThat(told).extracting(LastEvent::group).containsExactly("g");
    }

    private void awaitReturnOn(int host) {
        until(
                "the return on host " + host,
                () -> hosts.get(host)
                        .replica("g", Scripted.TYPE)
                        .map(replica -> replica.read(machine -> machine.query("returned") == 1)
                                .exceptionally(notYet -> false)
                                .join())
                        .orElse(false));
    }
}
