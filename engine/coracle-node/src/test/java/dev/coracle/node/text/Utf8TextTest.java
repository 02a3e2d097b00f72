package dev.coracle.node.text;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.Charset;
import java.nio.file.Path;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class Utf8TextTest {
    private static final Path FILE = Path.of("notes.txt");

    @ParameterizedTest
    @ValueSource(strings = {"", "données\r\n"})
    void aByteOrderMarkIsDropped(String text) {
        assertThat(Utf8Text.decode(FILE, text.getBytes(UTF_8))).isEqualTo(text);
        assertThat(Utf8Text.decode(FILE, ('\ufeff' + text).getBytes(UTF_8))).isEqualTo(text);
    }

    @ParameterizedTest
    @CsvSource({"UTF-16, ascii", "UTF-16LE, ascii", "UTF-32, ascii", "windows-1252, données"})
    void anotherEncodingIsRefusedWithTheFileName(Charset charset, String text) {
        assertThatThrownBy(() -> Utf8Text.decode(FILE, text.getBytes(charset)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("notes.txt: is not text in UTF-8; save it as UTF-8");
    }
}
