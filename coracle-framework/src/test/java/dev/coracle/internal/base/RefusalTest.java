package dev.coracle.internal.base;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import org.junit.jupiter.api.Test;

/** The texts are those of released versions. A change that fails here breaks clusters during an upgrade. */
class RefusalTest {
    @Test
    void theWordsAreThoseThatReleasedVersionsExpect() {
        assertThat(Arrays.stream(Refusal.values()).map(refusal -> refusal.words("X")))
                .containsExactly(
                        "request of kind X: ",
                        "the certificate is not that of a member",
                        "X is no member",
                        "no voter is added meanwhile",
                        "without it these groups would lose their majority",
                        "has its state machine on the heap",
                        "(a DiskStateMachine)",
                        "the cluster at this address runs X",
                        "the query ");
    }

    @Test
    void theTextsOfReleasedVersionsAreRecognised() {
        assertThat(Refusal.UNREADABLE_CALL.isIn("a:1: request of kind 51: kind: unknown", 51))
                .isTrue();
        assertThat(Refusal.UNREADABLE_CALL.isIn("a:1: request of kind 51: kind: unknown", 5))
                .isFalse();
        assertThat(Refusal.NO_MEMBER.ends("a:1: node 3 is no member", Ids.nameOf(3)))
                .isTrue();
        assertThat(Refusal.NO_MEMBER.ends("a:1: node 13 is no member", Ids.nameOf(3)))
                .isFalse();
        assertThat(Refusal.clusterIdIn("a:1: cluster: it is 18446744073709551614 here, not 5"))
                .hasValue(-2);
        assertThat(Refusal.clusterNameIn("name: \"\" is not that of this cluster, \"shop\""))
                .isEqualTo("shop");
    }
}
