package dev.coracle.internal.state.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HexFormat;
import org.junit.jupiter.api.Test;

class RehearsalEncodingTest {
    @Test
    void theEntryKeepsItsBytes() throws Exception {
        byte[] bytes = HexFormat.of().parseHex("020107" + "000000000000002a");
        assertThat(new EntryEnvelope.Rehearsal(42).encode()).isEqualTo(bytes);
        assertThat(EntryEnvelope.decode(bytes)).isEqualTo(new EntryEnvelope.Rehearsal(42));
    }

    @Test
    void theMemberTableKeepsItsBytes() throws Exception {
        byte[] bytes = HexFormat.of()
                .parseHex("04" + "0000000000000001" + "00000000" + "00000000" + "0000000a0000000000"
                        + "000000000000002a");
        MemberTable table = MemberTable.EMPTY.withRehearsal(42);
        assertThat(table.encode()).isEqualTo(bytes);
        assertThat(MemberTable.decode(bytes)).isEqualTo(table);
        assertThat(table.isRehearsal(42)).isTrue();
        assertThat(table.isRehearsal(43)).isFalse();
        assertThat(table.withRehearsal(0).encode()).startsWith(3);
    }
}
