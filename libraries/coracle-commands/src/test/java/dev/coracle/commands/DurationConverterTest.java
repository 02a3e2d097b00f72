package dev.coracle.commands;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.commands.internal.DurationConverter;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine.TypeConversionException;

class DurationConverterTest {
    private final DurationConverter converter = new DurationConverter();

    @ParameterizedTest
    @CsvSource({
        "5, 5000",
        "0.25, 250",
        "5s, 5000",
        "5 ms, 5",
        "1.5min, 90000",
        "1h1m1s, 3661000",
        "1d, 86400000",
        "PT5S, 5000"
    })
    void readsUnits(String text, long millis) {
        assertThat(converter.convert(text)).hasMillis(millis);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "s", "-5s", "1,5s", "1m30", "5M", "5sx", "x5s", "1e3", "999999d", "P999999D"})
    void refusesEverythingElse(String text) {
        assertThatThrownBy(() -> converter.convert(text)).hasMessageStartingWith('"' + text + "\" must be");
    }

    @Test
    void randomTextIsReadOrRefused() {
        Random random = new Random(1);
        String alphabet = "01999. +mshdPT";
        for (int i = 0; i < 2000; i++) {
            StringBuilder text = new StringBuilder();
            random.ints(random.nextInt(12), 0, alphabet.length()).forEach(at -> text.append(alphabet.charAt(at)));
            try {
                assertThat(converter.convert(text.toString()).toNanos()).isNotNegative();
            } catch (TypeConversionException e) {
                assertThat(e).hasMessageContaining(text.toString());
            }
        }
    }
}
