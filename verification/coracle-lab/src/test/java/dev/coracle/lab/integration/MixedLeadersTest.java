package dev.coracle.lab.integration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.HostClient;
import dev.coracle.Member;
import dev.coracle.Proposer;
import dev.coracle.Raft;
import dev.coracle.RaftClient;
import dev.coracle.RaftException;
import dev.coracle.server.testing.NeedsReleases;
import dev.coracle.server.testing.Released;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Ports;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** This version proposes as the leader and publishes attributes, beside the newest release's members and clients. */
@Tag("long")
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class MixedLeadersTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    @ParameterizedTest
    @MethodSource("dev.coracle.lab.integration.MixedReadsTest#newestRelease")
    @NeedsReleases
    void theReleaseFollowsALeadersOwnProposalsAndHasNoAttributes(Path version, boolean hosted, @TempDir Path folder)
            throws Exception {
        Process process = Released.start(version, ReadParticipant.class);
        List<String> addresses = Ports.addresses(2);
        Map<String, String> published = Map.of("api", "current");
        try (ReadParticipant current = new ReadParticipant(published);
                HostClient hosts = HostClient.builder()
                        .addresses(addresses)
                        .requestTimeout(PATIENCE)
                        .open();
                RaftClient<Long, Long> client = hosted
                        ? hosts.client("total", ReadParticipant.TYPE)
                        : RaftClient.builder(Codec.int64(), Codec.int64())
                                .addresses(addresses)
                                .requestTimeout(PATIENCE)
                                .open()) {
            Side released = Side.in(process);
            released.perform(
                    "start",
                    "" + hosted,
                    addresses.get(0),
                    folder.resolve("old").toString(),
                    "");
            current.perform(
                    "start",
                    "" + hosted,
                    addresses.get(1),
                    folder.resolve("new").toString(),
                    addresses.get(0));
            Raft<Long, Long, ReadParticipant.Total> raft = current.newest();

            // Hosts may move a leadership automatically, so this is repeated until one member has led throughout.
            AtomicReference<Proposer<Long, Long>> proposer = new AtomicReference<>();
            Await.until("this version has led throughout", () -> {
                current.perform("lead");
                long term = raft.term();
                proposer.set(raft.asLeader(term).exceptionally(failure -> null).join());
                if (proposer.get() == null) {
                    return false;
                }
                long sum = raft.read(ReadParticipant.Total::value).join();
                List<Long> sums = LongStream.range(0, 100)
                        .mapToObj(i -> proposer.get().propose(1L).exceptionally(failure -> -1L))
                        .toList()
                        .stream()
                        .map(CompletableFuture::join)
                        .toList();
                Map<String, String> leaders = client.leaderAttributes().join();
                if (sums.contains(-1L) || raft.term() != term) {
                    return false;
                }
                assertThat(sums)
                        .isEqualTo(LongStream.rangeClosed(sum + 1, sum + 100)
                                .boxed()
                                .toList());
                assertThat(leaders).isEqualTo(published);
                return true;
            });
            long sum = raft.read(ReadParticipant.Total::value).join();
            assertThat(released.perform("read")).isEqualTo("" + sum);
            assertThat(released.perform("add as client", "" + hosted, addresses.get(1)))
                    .isEqualTo("" + (sum + 1));

            Await.until(
                    "the release leads",
                    () -> Boolean.parseBoolean(released.perform("lead"))
                            && client.leaderAttributes().join().isEmpty());
            Throwable refusal = proposer.get()
                    .propose(1L)
                    .handle((result, failure) -> failure)
                    .join();
            assertThat(RaftException.of(refusal).certainty()).isEqualTo(RaftException.Certainty.RETRY);
            assertThat(released.perform("read")).isEqualTo("" + (sum + 1));

            assertThat(raft.members()).hasSize(2);
            for (Member member : raft.members()) {
                Map<String, String> expected = member.id() == raft.id() ? published : Map.of();
                assertThat(raft.attributes(member).join()).isEqualTo(expected);
                assertThat(client.attributes(member).join()).isEqualTo(expected);
            }
        } finally {
            process.destroyForcibly().waitFor();
        }
    }
}
