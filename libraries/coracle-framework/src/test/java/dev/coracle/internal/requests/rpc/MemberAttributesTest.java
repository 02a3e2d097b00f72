package dev.coracle.internal.requests.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Member;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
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
        assertThat(HexFormat.of().formatHex(MemberAttributes.FORMAT.encode(REPLY)))
                .isEqualTo(HexFormat.of().formatHex(LIST.write(new ByteWriter()).toByteArray()) + "0000000000000007"
                        + "00000001" + "00000003617069" + "00000003623a32");
        assertThat(MemberAttributes.FORMAT.decode(MemberAttributes.FORMAT.encode(REPLY)))
                .isEqualTo(REPLY);
        assertThat(MemberList.read(new ByteReader(MemberAttributes.FORMAT.encode(REPLY))))
                .isEqualTo(LIST);
    }

    @Test
    void anOlderMemberHasNone() throws Exception {
        assertThat(MemberAttributes.FORMAT.decode(LIST.write(new ByteWriter()).toByteArray()))
                .isEqualTo(new MemberAttributes(LIST, 0, Map.of()));
    }

    @Test
    void truncatedAttributesAreMalformed() {
        byte[] whole = MemberAttributes.FORMAT.encode(REPLY);
        for (int length = LIST.write(new ByteWriter()).toByteArray().length + 1; length < whole.length; length++) {
            byte[] part = Arrays.copyOf(whole, length);
            assertThatThrownBy(() -> MemberAttributes.FORMAT.decode(part)).isInstanceOf(MalformedException.class);
        }
    }
}
