package dev.coracle.internal.requests.effects;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

class ChecksumMismatchResolverTest {
    @Test
    void anAnswerKeepsItsBytesAndTrailingOnesAreIgnored() throws MalformedException {
        String head = "000000000000000a" + "01";
        ChecksumMismatchResolver.Answer answer = new ChecksumMismatchResolver.Answer(10, true);

        assertThat(HexFormat.of()
                        .formatHex(ChecksumMismatchResolver.AGREEMENT.response().encode(answer)))
                .isEqualTo(head);
        assertThat(ChecksumMismatchResolver.AGREEMENT
                        .response()
                        .decode(HexFormat.of().parseHex(head + "00000002" + "0000000000000064")))
                .isEqualTo(answer);
    }
}
