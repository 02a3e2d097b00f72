package dev.coracle.lab.integration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.Consistency;
import dev.coracle.HostClient;
import dev.coracle.RaftClient;
import dev.coracle.server.testing.NeedsReleases;
import dev.coracle.server.testing.Released;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** A release and this version lead three voters in turn, while the other one reads and queries as a follower. */
@Tag("long")
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class MixedReadsTest {
    static List<Arguments> releases() throws IOException {
        return Released.newest().stream()
                .flatMap(version -> Stream.of(Arguments.of(version, false), Arguments.of(version, true)))
                .toList();
    }

    @ParameterizedTest
    @MethodSource("releases")
    @NeedsReleases
    void aFollowerOfEitherVersionSeesEveryWrite(Path version, boolean hosted, @TempDir Path folder) throws Exception {
        Process process = Released.start(version, ReadParticipant.class);
        try (ReadParticipant current = new ReadParticipant()) {
            Side released = Side.in(process);
            List<String> addresses = Ports.addresses(3);
            for (int i = 0; i < 3; i++) {
                String directory = folder.resolve("member" + i).toString();
                String join = i == 0 ? "" : addresses.get(0);
                (i == 0 ? released : current).perform("start", "" + hosted, addresses.get(i), directory, join);
            }

            assertServes(released, current);
            assertServes(current, released);
            assertServes(released, current);
        } finally {
            process.destroyForcibly().waitFor();
        }
    }

    static List<Arguments> newestRelease() throws IOException {
        return Released.newest().stream()
                .flatMap(version -> Stream.of(Arguments.of(version, false), Arguments.of(version, true)))
                .toList();
    }

    @ParameterizedTest
    @MethodSource("newestRelease")
    @NeedsReleases
    void aClientGetsAtLeastTheConsistencyThatItAsksFor(Path version, boolean hosted, @TempDir Path folder)
            throws Exception {
        Process process = Released.start(version, ReadParticipant.class);
        List<String> addresses = Ports.addresses(3);
        Duration patience = Duration.ofSeconds(30);
        try (ReadParticipant current = new ReadParticipant();
                HostClient hosts = HostClient.builder()
                        .addresses(addresses)
                        .requestTimeout(patience)
                        .open();
                RaftClient<Long, Long> client = hosted
                        ? hosts.client("total", ReadParticipant.TYPE)
                        : RaftClient.builder(Codec.int64(), Codec.int64())
                                .addresses(addresses)
                                .requestTimeout(patience)
                                .open()) {
            RaftClient<Long, Long> lease = client.withConsistency(Consistency.LEASE);
            RaftClient<Long, Long> stale = client.withConsistency(Consistency.STALE);
            Side released = Side.in(process);
            released.perform(
                    "start",
                    "" + hosted,
                    addresses.get(0),
                    folder.resolve("member0").toString(),
                    "");
            long sum = client.propose(1L).join();
            assertThat(stale.query(0L).join())
                    .as("the release serves it linearizably")
                    .isEqualTo(sum);

            for (int i = 1; i < 3; i++) {
                current.perform(
                        "start",
                        "" + hosted,
                        addresses.get(i),
                        folder.resolve("member" + i).toString(),
                        addresses.get(0));
            }
            for (Side leader : List.of(released, current, released)) {
                Await.until("the leader has changed", () -> Boolean.parseBoolean(leader.perform("lead")));
                long latest = Long.parseLong(leader.perform("add"));
                assertThat(lease.query(0L).join()).isEqualTo(latest);
                assertThat(client.query(0L).join()).isEqualTo(latest);
                Await.until(
                        "a stale query sees the write", () -> stale.query(0L).join() == latest);
                sum = latest;
            }

            process.destroyForcibly().waitFor();
            current.perform("stop");
            long last = sum;
            Await.until(
                    "the last member serves stale queries",
                    () -> stale.query(0L).exceptionally(failure -> -1L).join() == last);
        } finally {
            process.destroyForcibly().waitFor();
        }
    }

    /** Hosts may move a leadership automatically, so this is repeated until one member has led throughout. */
    private static void assertServes(Side leader, Side follower) throws Exception {
        Await.until("one member has led throughout", () -> {
            boolean led = Boolean.parseBoolean(leader.perform("lead"));
            String term = leader.perform("term");
            for (int i = 0; i < 3; i++) {
                String sum = leader.perform("add");
                assertThat(follower.perform("query concurrently")).isEqualTo("[" + sum + "]");
                sum = leader.perform("add");
                assertThat(follower.perform("read")).isEqualTo(sum);
            }
            return led && leader.perform("term").equals(term);
        });
    }
}
