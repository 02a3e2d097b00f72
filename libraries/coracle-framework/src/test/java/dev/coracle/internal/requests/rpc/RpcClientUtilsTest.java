package dev.coracle.internal.requests.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RpcClientUtilsTest {
    @Test
    void aSuccessorProbeAppendsFlagsToTheReleasedRequest() {
        assertThat(RpcClientUtils.successorProbeRequest(3, 1, 2, false))
                .startsWith(RpcClientUtils.awaitAppliedRequest(3, 1, 2))
                .asHexString()
                .isEqualTo("0000000000000001000000000000000200000000000000030100");
    }
}
