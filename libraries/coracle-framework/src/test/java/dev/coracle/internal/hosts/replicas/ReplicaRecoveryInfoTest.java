package dev.coracle.internal.hosts.replicas;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.internal.hosts.admin.GroupRecoverer;
import dev.coracle.raft.EntryId;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Hosts of different versions exchange these bytes during a recovery. */
class ReplicaRecoveryInfoTest {
    private static final String ENCODED = "00000000000000070100000000000000050000000000000004000000000000005a"
            + "0000000300000000000000010000000000000002000000000000000400000004746f726e"
            + "0000000000000009000000000000005800000003000000000000000100000000000000020000000000000003";

    @Test
    void theBytesStayTheSame() throws Exception {
        byte[] bytes = HexFormat.of().parseHex(ENCODED);
        ReplicaRecoveryInfo facts = new ReplicaRecoveryInfo(
                7, true, 5, new EntryId(4, 90), List.of(1L, 2L, 4L), "torn", 9, 88, List.of(1L, 2L, 3L));

        assertThat(GroupRecoverer.REPLICA_FACTS.response().decode(bytes)).isEqualTo(facts);
        assertThat(GroupRecoverer.REPLICA_FACTS.response().encode(facts)).isEqualTo(bytes);
    }
}
