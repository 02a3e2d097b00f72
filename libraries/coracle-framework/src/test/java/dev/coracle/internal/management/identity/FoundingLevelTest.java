package dev.coracle.internal.management.identity;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Member;
import dev.coracle.codec.Dialect;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.management.identity.BootstrapProbeResult.Configuration;
import dev.coracle.internal.management.identity.BootstrapProbeResult.Empty;
import dev.coracle.internal.management.identity.BootstrapProbeResult.InCluster;
import dev.coracle.internal.state.directory.ClusterIdentityFile;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How founders learn each other's levels. The bytes are those that every later version must keep. */
class FoundingLevelTest {
    private static final HexFormat HEX = HexFormat.of();
    private static final String LEVEL_11 = "0000000b";

    private final Map<String, CompletableFuture<byte[]>> replies = new HashMap<>();

    @Test
    void theRepliesToAProbeEndWithALevel() throws Exception {
        Configuration configuration = new Configuration("c", List.of());
        String empty = "01" + "0000000163" + "00000000" + "0000000161" + "0000000000000009" + "00000000";
        assertThat(HEX.formatHex(BootstrapProbeResult.RPC.response().encode(new Empty(configuration, "a", 9, "", 11))))
                .isEqualTo(empty + LEVEL_11);
        assertThat(decode(empty + LEVEL_11)).isEqualTo(new Empty(configuration, "a", 9, "", 11));
        assertThat(((Empty) decode(empty)).level()).isZero();

        String member = "02" + "0000000163" + "00000000" + "0000000000000007" + "00000000".repeat(3)
                + "0000000000000005" + "01";
        InCluster founder = new InCluster(configuration, 7, List.of(), List.of(), List.of(), 5, true, 11);
        assertThat(HEX.formatHex(BootstrapProbeResult.RPC.response().encode(founder)))
                .isEqualTo(member + LEVEL_11);
        assertThat(decode(member + LEVEL_11)).isEqualTo(founder);
        assertThat(((InCluster) decode(member)).foundingLevel()).isZero();
    }

    @ParameterizedTest
    @CsvSource({"0000000000000005, 0", "00000000000000050000000b, 11", ", 11"})
    void theSlowestOfFiveListedMembersCountsUnlessItIsDown(String lastReply, int level) {
        InitialMemberIdCheck check = beginAsFirstOfFive();
        for (int id = 2; id <= 4; id++) {
            replies.get("member:" + id).complete(HEX.parseHex(HEX.toHexDigits((long) id) + LEVEL_11));
        }
        assertThat(check.confirmed()).isNotDone();
        if (lastReply == null) {
            replies.get("member:5").completeExceptionally(new IOException("down"));
        } else {
            replies.get("member:5").complete(HEX.parseHex(lastReply));
        }
        assertThat(check.confirmed()).isCompleted();
        assertThat(check.lowestLevel()).isEqualTo(level);
    }

    private static BootstrapProbeResult decode(String hex) throws Exception {
        return BootstrapProbeResult.RPC.response().decode(HEX.parseHex(hex));
    }

    private InitialMemberIdCheck beginAsFirstOfFive() {
        Caller caller = new Caller() {
            @Override
            public CompletableFuture<byte[]> call(String address, int kind, byte[] request, Duration timeout) {
                return replies.computeIfAbsent(address, key -> new CompletableFuture<>());
            }

            @Override
            public void close() {}
        };
        World.Worker direct = new World.Worker() {
            @Override
            public void execute(Runnable task) {
                task.run();
            }

            @Override
            public void schedule(Runnable task, long delayNanos) {}

            @Override
            public void close() {}
        };
        ClusterIdentityFile file = new ClusterIdentityFile(
                Dialect.NATIVE,
                7,
                "c",
                1,
                9,
                ClusterIdentityFile.State.NEW,
                "member:1",
                LongStream.rangeClosed(1, 5)
                        .mapToObj(id -> Member.voter(id, "member:" + id))
                        .toList(),
                MemberIds.byId(),
                MemberIds.byId(),
                ClusterIdentityFile.Past.NONE,
                CompatibilityVersion.NONE,
                "",
                0);
        return InitialMemberIdCheck.begin(caller, direct, () -> 0, file, 11);
    }
}
