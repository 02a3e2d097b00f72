package dev.coracle.node.text;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/** Decodes the text files that users write. */
public final class Utf8Text {
    private Utf8Text() {}

    /**
     * Returns a file's text, without the byte order mark that Windows editors add.
     *
     * @throws IllegalArgumentException if the bytes are not text in UTF-8; the message names the file
     */
    public static String decode(Path file, byte[] bytes) {
        try {
            String text = StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes))
                    .toString();
            // ASCII characters in UTF-16 are valid UTF-8, with a zero byte after or before each.
            if (text.indexOf('\0') >= 0) {
                throw new CharacterCodingException();
            }
            return text.startsWith("\ufeff") ? text.substring(1) : text;
        } catch (CharacterCodingException e) {
            throw new IllegalArgumentException(file + ": is not text in UTF-8; save it as UTF-8", e);
        }
    }
}
