package dev.coracle.internal.management.verify;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.testsupport.Mutations;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class DigestMessagesTest {
    private static final byte[] REQUEST = HexFormat.of().parseHex("00000000000000020000000000000007010000000000000009");
    private static final byte[] REPLY =
            HexFormat.of().parseHex("02000000026162000000000000000500000001000000000000000301");

    private static StateDigestResponse done(long index) {
        return new StateDigestResponse(StateDigestResponse.Stage.DONE, "ab", index, List.of(3L), true);
    }

    @Test
    void theWireFormatStays() throws Exception {
        StateDigestRequest request = new StateDigestRequest(2, 7, true, 9);
        assertThat(LocalStateDigester.DIGEST.request().encode(request)).isEqualTo(REQUEST);
        assertThat(LocalStateDigester.DIGEST.request().decode(REQUEST)).isEqualTo(request);
        assertThat(LocalStateDigester.DIGEST.response().encode(done(5))).isEqualTo(REPLY);
        assertThat(LocalStateDigester.DIGEST.response().decode(REPLY)).isEqualTo(done(5));
    }

    @Test
    void mutatedMessagesAreReadOrRefused() {
        mutate(REQUEST, LocalStateDigester.DIGEST.request()::decode);
        mutate(REPLY, LocalStateDigester.DIGEST.response()::decode);
    }

    private static void mutate(byte[] sound, RpcClientUtils.Decoder<?> decoder) {
        new Mutations("digests", 1).read(sound, 2_000, 256 << 10, bytes -> {
            try {
                return decoder.decode(bytes) != null;
            } catch (MalformedException e) {
                return false;
            }
        });
    }

    @Test
    void otherIndexesAndUnaskedMembersAreNotCompared() {
        assertThat(StateDigestComparison.of(Map.of(1L, done(5), 2L, done(6))).problems())
                .containsExactly(
                        "member 2 cannot be compared: it captured its state at another index; try again",
                        "member 3 cannot be compared: it has just joined; try again");
    }
}
