package dev.coracle.internal.management.membership;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.testsupport.Mutations;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The wire format of {@link ReachabilityProbe}. */
class ReachabilityProbeTest {
    private static final HexFormat HEX = HexFormat.of();
    private static final String RESPONSE = "00000001" + "0000000000000003" + "01" + "00";

    @Test
    void theFormatIsFixedAndAllowsNewFields() throws Exception {
        var result = new ReachabilityProbe.Result(List.of(3L), true, false);
        assertThat(HEX.formatHex(
                        ReachabilityProbe.RPC.request().encode(new ReachabilityProbe.Request(List.of(3L), 2L))))
                .isEqualTo("00000001" + "0000000000000003" + "0000000000000002");
        assertThat(HEX.formatHex(ReachabilityProbe.RPC.response().encode(result)))
                .isEqualTo(RESPONSE);
        assertThat(ReachabilityProbe.RPC.response().decode(HEX.parseHex(RESPONSE + "07")))
                .isEqualTo(result);
    }

    @Test
    void aDamagedResponseIsDecodedOrRejected() {
        new Mutations("a probe's response", 1).read(HEX.parseHex(RESPONSE), 500, 1 << 20, bytes -> {
            try {
                ReachabilityProbe.RPC.response().decode(bytes);
                return true;
            } catch (MalformedException e) {
                return false;
            }
        });
    }
}
