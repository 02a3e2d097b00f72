package dev.coracle.entities.internal.format;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class EntityStringValidatorTest {
    @Test
    void aLoggedExceptionCannotStartALogLine() {
        Throwable plain = new IllegalStateException("plain", new ArithmeticException());
        Throwable forged = new IllegalStateException("outer", new NumberFormatException("1\nforged\u001b"));

        assertThat(EntityStringValidator.loggable(plain, 8)).isSameAs(plain);
        assertThat(EntityStringValidator.loggable(forged, 8))
                .hasMessage("java.lang.IllegalStateException: outer")
                .hasRootCauseMessage("java.lang.NumberFormatException: 1 forged ");
        assertThat(EntityStringValidator.loggable(forged, 8).getStackTrace()).isEqualTo(forged.getStackTrace());
    }
}
