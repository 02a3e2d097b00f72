package dev.coracle;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import org.junit.jupiter.api.Test;

class CheckedCodecTest {
    /** Has overloaded parsers, like a class that Protocol Buffers has generated. */
    record Message(String text) {
        byte[] toByteArray() {
            return text.getBytes(UTF_8);
        }

        static Message parseFrom(byte[] bytes) throws IOException {
            return new Message(new String(bytes, UTF_8));
        }

        static Message parseFrom(InputStream in) throws IOException {
            return parseFrom(in.readAllBytes());
        }
    }

    private static Codec<String> throwing(Exception thrown) {
        return Codec.ofChecked(
                value -> {
                    throw thrown;
                },
                bytes -> {
                    throw thrown;
                });
    }

    @Test
    void acceptsTheMethodsOfAGeneratedClass() {
        Codec<Message> codec = Codec.ofChecked(Message::toByteArray, Message::parseFrom);

        assertThat(codec.decode(codec.encode(new Message("rope")))).isEqualTo(new Message("rope"));
    }

    @Test
    void reportsAnyExceptionAsAnInvalidArgument() {
        for (Exception thrown : List.of(new IOException("truncated"), new IllegalStateException("truncated"))) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> throwing(thrown).decode(new byte[3]))
                    .withMessage("the bytes cannot be decoded: " + thrown)
                    .withCause(thrown);
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> throwing(thrown).encode("rope"))
                    .withMessage("the value cannot be encoded: " + thrown)
                    .withCause(thrown);
        }
    }

    @Test
    void passesAnInvalidArgumentOn() {
        Exception thrown = new IllegalArgumentException("no such item");

        assertThatThrownBy(() -> throwing(thrown).decode(new byte[0])).isSameAs(thrown);
    }

    @Test
    void keepsAnInterrupt() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> throwing(new InterruptedException()).encode("rope"));

        assertThat(Thread.interrupted()).isTrue();
    }
}
