package dev.coracle.internal.management.identity;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Cluster;
import dev.coracle.Codec;
import dev.coracle.Journal;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.Network;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.management.identity.BootstrapDiscovery.Outcome;
import dev.coracle.internal.management.identity.BootstrapProbeResult.Configuration;
import dev.coracle.internal.management.identity.BootstrapProbeResult.Founder;
import dev.coracle.internal.state.directory.DataDirectory;
import dev.coracle.transport.tcp.CallException;
import dev.coracle.transport.tcp.TlsCredentials;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The interleavings that random runs hardly reach, with scripted answers. The first founder is the one under test. */
@Timeout(60)
@Tag("slow")
class BootstrapDiscoveryTest {
    private static final String B = "b:1";
    private static final String C = "c:1";
    private static final long CLUSTER = 77;

    private final String self = Cluster.freeAddresses(1).get(0);
    private final Configuration configuration = new Configuration("default", List.of(self, B, C));
    private final World real = World.real();
    private final World.Worker worker = real.threads().worker("search");
    private final DataDirectory directory = DataDirectory.inMemory();
    private BootstrapDiscovery search;

    @AfterEach
    void close() {
        if (search != null) {
            search.close();
        }
        worker.close();
    }

    /** @param script the reply by address and round, counted from 1; null for a refusal */
    private Outcome search(BiFunction<String, Integer, byte[]> script) throws Exception {
        MemberConfiguration<String, Long, Journal> settings =
                new MemberConfiguration<>(new Journal(), Codec.utf8(), Codec.int64());
        settings.raftAddress = self;
        settings.mode = new MemberConfiguration.Mode.Founders(configuration.addresses());
        settings.requestTimeout = Duration.ofNanos(1);
        Map<String, Integer> rounds = new HashMap<>();
        Caller scripted = new Caller() {
            @Override
            public CompletableFuture<byte[]> call(String address, int kind, byte[] request, Duration timeout) {
                byte[] reply = script.apply(address, rounds.merge(address, 1, Integer::sum));
                return reply != null
                        ? CompletableFuture.completedFuture(reply)
                        : CompletableFuture.failedFuture(new CallException(
                                CallException.Kind.REFUSED, false, "request of kind " + kind + ": not known here"));
            }

            @Override
            public void close() {}
        };
        World.Networks networks = new World.Networks() {
            @Override
            public Network bind(World.Binding binding) throws IOException {
                return real.networks().bind(binding);
            }

            @Override
            public Caller caller(TlsCredentials credentials) {
                return scripted;
            }
        };
        World world = new World(real.clock(), real.disk(), real.random(), real.threads(), networks);
        search = new BootstrapDiscovery(settings, world, worker, directory, new CompletableFuture<>());
        return search.next();
    }

    private byte[] empty(String address, long incarnation) {
        return BootstrapProbeResult.RPC
                .response()
                .encode(new BootstrapProbeResult.Empty(configuration, address, incarnation, "", 11));
    }

    private byte[] member(long clusterId, long incarnationOfSelf) {
        List<Founder> founders = List.of(new Founder(self, incarnationOfSelf), new Founder(B, 2), new Founder(C, 3));
        return BootstrapProbeResult.RPC
                .response()
                .encode(new BootstrapProbeResult.InCluster(
                        configuration, clusterId, configuration.addresses(), founders, List.of(), 0, false, 0));
    }

    @Test
    void anAnswerThatHasBecomeStaleFoundsNothing() throws Exception {
        assertThat(search((address, round) -> address.equals(B) && round > 1 ? member(CLUSTER, 1) : empty(address, 3)))
                .isEqualTo(new Outcome.Join(List.of(B)));
    }

    @Test
    void aDirectoryThatIsLostBetweenTheRoundsBeginsThemAgain() throws Exception {
        var found =
                (Outcome.Found) search((address, round) -> empty(address, address.equals(B) ? 9 : Math.min(round, 3)));
        assertThat(found.incarnations()).containsExactly(directory.promisedIncarnation(), 9L, 3L);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 11})
    void aClusterIsFoundedAtTheLowestLevelOfItsFounders(int level) throws Exception {
        byte[] third = BootstrapProbeResult.RPC
                .response()
                .encode(new BootstrapProbeResult.Empty(configuration, C, 3, "", level));
        var found = (Outcome.Found) search((address, round) -> address.equals(B) ? empty(B, 2) : third);
        assertThat(found.level()).isEqualTo(level);
    }

    @Test
    void aFounderWhoseAnswerIsFromAnotherAddressDoesNotCount() throws Exception {
        var found =
                (Outcome.Found) search((address, round) -> address.equals(C) && round > 2 ? empty(C, 3) : empty(B, 2));
        assertThat(found.incarnations()).endsWith(2L, 3L);
    }

    @Test
    void aPlaceThatWasOfferedBeforeADecisiveAnswerIsNotTaken() throws Exception {
        assertThat(search((address, round) -> member(CLUSTER, directory.promisedIncarnation())))
                .isInstanceOf(Outcome.Found.class);
        try (Caller decider = real.networks().caller(null)) {
            decider.call(self, BootstrapProbeResult.RPC.number(), new byte[] {1}, Cluster.PATIENCE)
                    .join();
        }
        assertThat(search.decide()).isFalse();
        assertThat(search.next()).isInstanceOf(Outcome.Found.class);
        assertThat(search.decide()).isTrue();
    }

    @Test
    void neitherOfTwoClustersIsJoined() throws Exception {
        assertThat(search((address, round) ->
                        address.equals(C) ? member(CLUSTER, 1) : round == 1 ? member(78, 1) : empty(B, 2)))
                .isEqualTo(new Outcome.Join(List.of(C)));
    }

    @Test
    void neitherAStrangerNorAProcessThatRefusesTheProbeIsJoined() throws Exception {
        List<String> others = List.of("x:1");
        byte[] stranger = BootstrapProbeResult.RPC
                .response()
                .encode(new BootstrapProbeResult.InCluster(
                        new Configuration("default", others), 78, others, List.of(), List.of(), 0, false, 0));
        assertThat(search((address, round) -> address.equals(C) ? null : round < 3 ? stranger : member(CLUSTER, 1)))
                .isEqualTo(new Outcome.Join(List.of(B)));
    }

    @Test
    void anUnreadableResponseBlocksABootstrapFromAnyAddress() {
        byte[] truncated = Arrays.copyOf(member(CLUSTER, 1), 20);
        Caller caller = new Caller() {
            @Override
            public CompletableFuture<byte[]> call(String address, int kind, byte[] request, Duration timeout) {
                return CompletableFuture.completedFuture(truncated);
            }

            @Override
            public void close() {}
        };
        var answers = Map.of(
                "later:1", BootstrapProbeResult.ask(caller, "later:1", false).join());
        var own = new BootstrapProbeResult.Empty(configuration, self, 1, "", 11);

        assertThat(new ClusterDiscoveryResponses(own, 0, 0, answers).obstacles(List.of()))
                .singleElement()
                .asString()
                .startsWith("later:1 (its response cannot be decoded");
    }

    @Test
    void theResponsesToAProbeKeepTheirBytes() throws Exception {
        Configuration given = new Configuration("n", List.of(B));
        assertThat(BootstrapProbeResult.RPC
                        .response()
                        .decode(HexFormat.of()
                                .parseHex(
                                        "01000000016e0000000100000003623a3100000003633a3100000000000000070000000178")))
                .isEqualTo(new BootstrapProbeResult.Empty(given, C, 7, "x", null));

        String reply = "02000000016e0000000100000003623a31000000000000004d" + "00000000"
                + "0000000100000003623a310000000000000007" + "000000010000000000000004" + "0000000000000009" + "01"
                + "0000000b";
        var member = new BootstrapProbeResult.InCluster(
                given, CLUSTER, List.of(), List.of(new Founder(B, 7)), List.of(4L), 9, true, 11);
        assertThat(HexFormat.of().formatHex(BootstrapProbeResult.RPC.response().encode(member)))
                .isEqualTo(reply);
        assertThat(BootstrapProbeResult.RPC.response().decode(HexFormat.of().parseHex(reply + "ff")))
                .isEqualTo(member);
    }

    @Test
    void onlyTheNamesOfAStatefulSetHaveSuccessors() {
        assertThat(BootstrapDiscovery.laterPods(List.of("a-0.b.svc:1", "a-1.b.svc:1", "a-2.b.svc:1")))
                .startsWith("a-3.b.svc:1")
                .endsWith("a-8.b.svc:1");
        assertThat(BootstrapDiscovery.laterPods(List.of("a-0:1", "a-1:2"))).isEmpty();
        assertThat(BootstrapDiscovery.laterPods(List.of("a-1:1", "a-2:1"))).isEmpty();
        assertThat(BootstrapDiscovery.laterPods(List.of("10.0.0.0:1", "10.0.0.1:1")))
                .isEmpty();
    }
}
