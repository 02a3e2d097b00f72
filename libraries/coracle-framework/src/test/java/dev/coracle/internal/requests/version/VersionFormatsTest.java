package dev.coracle.internal.requests.version;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Member;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.requests.retry.LeaderTaskCodec;
import dev.coracle.internal.requests.retry.RetryAndDeadlineScheduler;
import dev.coracle.internal.requests.rpc.ClusterIdentity;
import dev.coracle.internal.requests.rpc.MemberAttributes;
import dev.coracle.internal.requests.rpc.MemberList;
import dev.coracle.internal.requests.rpc.MemberRpcs;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The bytes and names by which members state what they can read. Every later version must keep them. */
class VersionFormatsTest {
    private static final HexFormat HEX = HexFormat.of();
    private static final CompatibilityVersion VERSION = new CompatibilityVersion(3, 7);

    @Test
    void theNumberThatEncodesStateOnDiskIsNotShownAsALevel() {
        assertThat(new CompatibilityVersion(4, 0)).hasToString("a DiskStateMachine");
        assertThat(new CompatibilityVersion(4, 7))
                .hasToString("application version 7 at Coracle level 3 (a DiskStateMachine)");
    }

    @Test
    void theCallThatAsksForAVersion() {
        String reply = "0000000300000007" + "0000000178";
        Caller node = new Caller() {
            @Override
            public CompletableFuture<byte[]> call(String address, int kind, byte[] request, Duration timeout) {
                assertThat(kind).isEqualTo(50);
                assertThat(HEX.formatHex(request)).isEqualTo("0000000000000002" + "0000000300000007");
                return CompletableFuture.completedFuture(HEX.parseHex(reply));
            }

            @Override
            public void close() {}
        };
        World.Worker idle = new World.Worker() {
            @Override
            public void execute(Runnable task) {}

            @Override
            public void schedule(Runnable task, long delayNanos) {}

            @Override
            public void close() {}
        };
        MemberVersionRpc call =
                new MemberVersionRpc(node, new RetryAndDeadlineScheduler(idle), new MemberTiming(() -> 0, 1, 10, 50));
        MemberVersionRpc.Answer answer = new MemberVersionRpc.Answer(VERSION, "x");
        assertThat(call.ask(2, "host:1", VERSION)).isCompletedWithValue(answer);
        assertThat(HEX.formatHex(MemberVersionRpc.RPC.response().encode(answer)))
                .startsWith(reply);
    }

    @ParameterizedTest
    @CsvSource({"false, 00000003, 00", "true, 00000004, 01"})
    void theAnswerStatesLevel5BehindWhatOlderMembersRead(boolean onDisk, String stated, String flag) throws Exception {
        String older = stated + "00000007" + "0000000178";
        String reply = older + "00000005" + flag;
        MemberVersionRpc.Answer answer = new MemberVersionRpc.Answer(new CompatibilityVersion(5, onDisk, 7), "x");
        assertThat(HEX.formatHex(MemberVersionRpc.RPC.response().encode(answer)))
                .isEqualTo(reply);
        assertThat(MemberVersionRpc.RPC.response().decode(HEX.parseHex(reply + "ff")))
                .isEqualTo(answer);
        assertThat(MemberVersionRpc.RPC.response().decode(HEX.parseHex(older)).version())
                .isEqualTo(new CompatibilityVersion(3, onDisk, 7));
    }

    @Test
    void theAnswerOfLevel11EndsWithTheRollbackWindow() throws Exception {
        String reply = "0000000300000007" + "00000000" + "0000000b00" + "00000000240c8400";
        var answer = new MemberVersionRpc.Answer(new CompatibilityVersion(11, false, 7), "", 604_800_000);
        assertThat(HEX.formatHex(MemberVersionRpc.RPC.response().encode(answer)))
                .isEqualTo(reply);
        assertThat(MemberVersionRpc.RPC.response().decode(HEX.parseHex(reply + "ff")))
                .isEqualTo(answer);
    }

    @Test
    void aRequirementOfLevel5MayHaveLostItsFlagInAnOlderRelay() throws Exception {
        for (String request : List.of("000000050000000700", "0000000500000007")) {
            assertThat(RaiseMinimumVersionTask.RPC.request().decode(HEX.parseHex(request)))
                    .isEqualTo(new CompatibilityVersion(5, false, 7));
        }
    }

    @Test
    void theCallThatRequiresAVersion() throws Exception {
        byte[] request = HEX.parseHex("00" + "0000000000000009" + "0000000300000007");
        RaiseMinimumVersionTask task = new RaiseMinimumVersionTask(VERSION, null);
        assertThat(task.rpc().number()).isEqualTo(51);
        assertThat(LeaderTaskCodec.request(task, false, 9)).isEqualTo(request);
        ByteReader in = new ByteReader(request);
        assertThat(LeaderTaskCodec.Head.read(in)).isEqualTo(new LeaderTaskCodec.Head(false, false, false, 9));
        assertThat(RaiseMinimumVersionTask.RPC.request().read(in)).isEqualTo(task.version());
    }

    @Test
    void theEndOfTheMemberList() {
        MemberList list = new MemberList(
                0,
                List.<Member>of(),
                new ClusterIdentity(0x77, "x"),
                true,
                "store",
                5,
                MemberList.fingerprint(new byte[] {'a'}),
                true);
        assertThat(HEX.formatHex(MemberRpcs.MEMBERS.response().encode(new MemberAttributes(list, 0, Map.of()))))
                .isEqualTo("0000000000000000" + "00000000" + "0000000000000077" + "0000000178" + "01"
                        + "0000000573746f7265" + "0000000000000005" + "00000002c1d04330" + "01");
    }
}
