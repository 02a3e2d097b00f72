package dev.coracle.internal.foundation.base;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import org.junit.jupiter.api.Test;

/** The texts are those of released versions. A change that fails here breaks clusters during an upgrade. */
class ProtocolErrorPhraseTest {
    @Test
    void theWordsAreThoseThatReleasedVersionsExpect() {
        assertThat(Arrays.stream(ProtocolErrorPhrase.values()).map(refusal -> refusal.words("X")))
                .containsExactly(
                        "request of kind X: ",
                        "the certificate is not that of a member",
                        "X is no member",
                        "not a member yet",
                        "no voter is added meanwhile",
                        "without it these groups would lose their majority",
                        "the cluster at this address runs X",
                        "the query ");
    }

    @Test
    void theTextsOfReleasedVersionsAreRecognised() {
        assertThat(ProtocolErrorPhrase.UNREADABLE_CALL.isIn("a:1: request of kind 51: kind: unknown", 51))
                .isTrue();
        assertThat(ProtocolErrorPhrase.UNREADABLE_CALL.isIn("a:1: request of kind 51: kind: unknown", 5))
                .isFalse();
        assertThat(ProtocolErrorPhrase.NO_MEMBER.ends("a:1: node 3 is no member", MemberIds.wireNameOf(3)))
                .isTrue();
        assertThat(ProtocolErrorPhrase.NO_MEMBER.ends("a:1: node 13 is no member", MemberIds.wireNameOf(3)))
                .isFalse();
    }
}
