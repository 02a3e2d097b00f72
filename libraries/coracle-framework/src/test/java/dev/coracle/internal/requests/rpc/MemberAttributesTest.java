package dev.coracle.internal.requests.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Member;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class MemberAttributesTest {
    private static final MemberList LIST =
            new MemberList(7, List.of(Member.voter(7, "a:1")), new ClusterIdentity(1, "c"), false, "k", 2, 0, false);
    private static final MemberAttributes REPLY = new MemberAttributes(LIST, 7, Map.of("api", "b:2"));

    @Test
    void followTheMemberListWhereOlderReadersIgnoreThem() throws Exception {
        assertThat(HexFormat.of().formatHex(REPLY.encode()))
                .isEqualTo(HexFormat.of().formatHex(LIST.encode()) + "0000000000000007" + "00000001" + "00000003617069"
                        + "00000003623a32");
        assertThat(MemberAttributes.decode(REPLY.encode())).isEqualTo(REPLY);
        assertThat(MemberList.decode(REPLY.encode())).isEqualTo(LIST);
    }

    @Test
    void anOlderMemberHasNone() throws Exception {
        assertThat(MemberAttributes.decode(LIST.encode())).isEqualTo(new MemberAttributes(LIST, 0, Map.of()));
    }

    @Test
    void truncatedAttributesAreMalformed() {
        byte[] whole = REPLY.encode();
        for (int length = LIST.encode().length + 1; length < whole.length; length++) {
            byte[] part = Arrays.copyOf(whole, length);
            assertThatThrownBy(() -> MemberAttributes.decode(part)).isInstanceOf(MalformedException.class);
        }
    }
}
