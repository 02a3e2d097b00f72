package dev.coracle.node.internal.read;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.raft.Bytes;
import dev.coracle.raft.Message;
import java.util.HexFormat;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LeaderLeaseOptOutFlagTest {
    private static Bytes bytes(String hex) {
        return Bytes.of(HexFormat.of().parseHex(hex));
    }

    private static Message.HeartbeatReply reply(String context) {
        return new Message.HeartbeatReply(2, 1, 5, bytes(context), 7);
    }

    /** Checks the wire format of a lease waiver. In the last row, the plain context itself ends like a waiver. */
    @ParameterizedTest
    @CsvSource({"'', 57", "0300000000000000, 030000000000000057", "5757575757575757, 575757575757575757"})
    void aWaiverIsAddedToTheHeartbeatAndRemovedFromTheReply(String plain, String waived) {
        assertThat(LeaderLeaseOptOutFlag.addTo(new Message.Heartbeat(1, 2, 5, 7, bytes(plain))))
                .isEqualTo(new Message.Heartbeat(1, 2, 5, 7, bytes(waived)));
        assertThat(LeaderLeaseOptOutFlag.isIn(bytes(waived))).isTrue();
        assertThat(LeaderLeaseOptOutFlag.isIn(bytes(plain))).isFalse();
        assertThat(LeaderLeaseOptOutFlag.removeFrom(reply(waived))).isEqualTo(reply(plain));
        assertThat(LeaderLeaseOptOutFlag.removeFrom(reply(plain))).isEqualTo(reply(plain));
    }
}
