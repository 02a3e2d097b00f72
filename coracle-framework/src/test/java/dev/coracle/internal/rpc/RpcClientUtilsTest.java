package dev.coracle.internal.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RpcClientUtilsTest {
    @Test
    void aSuccessorProbeAppendsAFlagToTheReleasedRequest() {
        assertThat(RpcClientUtils.successorProbeRequest(3, 1, 2))
                .startsWith(RpcClientUtils.awaitAppliedRequest(3, 1, 2))
                .asHexString()
                .isEqualTo("00000000000000010000000000000002000000000000000301");
    }
}
