package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.catalogue.ImmutableGroupProperties;
import dev.coracle.internal.hosts.catalogue.ReplicaMetadata;
import dev.coracle.internal.hosts.client.GroupLocations;
import dev.coracle.internal.hosts.client.HostRpcs;
import dev.coracle.internal.hosts.status.HostStatusRpc;
import dev.coracle.internal.management.status.ReplicaReport;
import dev.coracle.internal.requests.retry.LeaderTaskCodec;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.testsupport.Mutations;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The bytes between a {@link HostClient} and a host, which never change. */
class HostRepliesTest {
    private static final long SEED = 20_261_228;
    private static final HexFormat HEX = HexFormat.of();

    private static final String REQUEST = "00000002000000016100000003632f31";
    private static final String LOCATIONS =
            "01000000010000005800000000000000020000000400000000000000000500000003632f3100000001740000000573746f72"
                    + "6501000000000000004d00000001000000000000000200000000000000010000000000000002000000000000000900";
    private static final String STATUS =
            "00000000000000020000000100000000000000020100000003683a3100000001000000960000000161000000017400000000"
                    + "0000004d02000000000000000300000000000000040000000000000006000000000000000500000002000000000000000200"
                    + "00000000000003ffffffff0000000178"
                    + "0000000100000001770000000175000000010000000000000002000000010000000000000003"
                    + "00000000000000060000000000000007" + "0000000000000008" + "0000000000000009";

    private static final String RELAYED = "02000000010000000301";

    @Test
    void aLookup() throws MalformedException {
        List<String> names = List.of("a", "c/1");
        assertThat(HEX.formatHex(HostRpcs.LOCATE.request().encode(names))).isEqualTo(REQUEST);
        assertThat(HostRpcs.LOCATE.request().decode(HEX.parseHex(REQUEST))).isEqualTo(names);

        GroupMetadata group = new GroupMetadata(
                5,
                "c/1",
                new ImmutableGroupProperties("t", "store", true),
                77,
                List.of(2L),
                0,
                List.of(new ReplicaMetadata(2, 9, false)));
        GroupLocations locations = new GroupLocations(List.of(new GroupLocations.Location(group, 2, 4)), true);
        assertThat(HEX.formatHex(HostRpcs.LOCATE.response().encode(locations))).isEqualTo(LOCATIONS);
        assertThat(HostRpcs.LOCATE.response().decode(HEX.parseHex(LOCATIONS + "ff")))
                .isEqualTo(locations);
    }

    @Test
    void aStatus() throws MalformedException {
        GroupStatus group = new GroupStatus(
                "a",
                "t",
                77,
                GroupStatus.State.STOPPED,
                3,
                4,
                6,
                5,
                List.of(2L, 3L),
                -1,
                Optional.of("x"),
                List.of("w"),
                "u",
                8,
                9);
        // The group's entry ends with the code of its warning, which release 10 neither sends nor reads.
        String withCodes = STATUS.replace("00000096", "0000009b") + "00000001" + "00";
        HostStatusRpc.Content content = new HostStatusRpc.Content(
                2,
                List.of(Member.voter(2, "h:1")),
                List.of(new ReplicaReport(group, List.of(2L), List.of(3L), 6, 7)),
                List.of());
        assertThat(HEX.formatHex(HostStatusRpc.RPC.response().encode(content))).isEqualTo(withCodes + "00000000");
        assertThat(HostStatusRpc.RPC.response().decode(HEX.parseHex(withCodes + "00000000")))
                .isEqualTo(content);
        assertThat(HostStatusRpc.RPC.response().decode(HEX.parseHex(STATUS + "00000000ff")))
                .isEqualTo(content);
    }

    @Test
    void aRelayedReply() {
        assertThat(HEX.formatHex(new LeaderTaskCodec.Relayed(1L << 32 | 3, new byte[] {1}).encode()))
                .isEqualTo(RELAYED);
        LeaderTaskCodec.Relayed read = LeaderTaskCodec.Relayed.decode(HEX.parseHex(RELAYED));
        assertThat(read.leader()).isEqualTo(1L << 32 | 3);
        assertThat(read.reply()).containsExactly(1);
        assertThat(LeaderTaskCodec.Relayed.decode(HEX.parseHex("01000000010000000301")))
                .isNull();
    }

    @Test
    void damagedBytesGiveAValueOrARefusal() {
        mutate(REQUEST, HostRpcs.LOCATE.request()::decode);
        mutate(LOCATIONS, HostRpcs.LOCATE.response()::decode);
        mutate(STATUS + "00000000", HostStatusRpc.RPC.response()::decode);
        mutate(
                STATUS + "00000001" + "0000000167" + "00000003" + "000000010000000000000002",
                HostStatusRpc.RPC.response()::decode);
    }

    private static void mutate(String sound, RpcClientUtils.Decoder<?> decoder) {
        new Mutations("replies of hosts", SEED).read(HEX.parseHex(sound), 3000, 256 << 10, bytes -> {
            try {
                return decoder.decode(bytes) != null;
            } catch (MalformedException e) {
                return false;
            }
        });
    }
}
