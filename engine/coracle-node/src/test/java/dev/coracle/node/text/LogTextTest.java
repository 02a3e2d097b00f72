package dev.coracle.node.text;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LogTextTest {
    @Test
    void aLoggedExceptionCannotStartALogLine() {
        Throwable plain = new IllegalStateException("plain", new ArithmeticException());
        plain.addSuppressed(new IllegalStateException("also plain"));
        Throwable forged = new IllegalStateException("outer", new NumberFormatException("1\nforged\u001b"));
        forged.addSuppressed(new IllegalStateException("2\nforged"));

        assertThat(LogText.loggable(plain)).isSameAs(plain);
        assertThat(LogText.loggable(forged))
                .hasMessage("java.lang.IllegalStateException: outer")
                .hasRootCauseMessage("java.lang.NumberFormatException: 1 forged ")
                .hasSuppressedException(new Throwable("java.lang.IllegalStateException: 2 forged"));
        assertThat(LogText.loggable(forged).getStackTrace()).isEqualTo(forged.getStackTrace());
    }

    @Test
    void aCycleOrAnUnprintableExceptionIsStillLogged() {
        Throwable first = new IllegalStateException("first");
        first.initCause(new IllegalStateException("second", first));
        first.addSuppressed(first.getCause());
        Throwable unprintable = new IllegalStateException() {
            private static final long serialVersionUID = 1L;

            @Override
            public String getMessage() {
                throw new UnsupportedOperationException();
            }
        };

        assertThat(LogText.loggable(first)).hasMessageContaining("first");
        assertThat(LogText.loggable(unprintable))
                .hasMessage(unprintable.getClass().getName());
    }
}
