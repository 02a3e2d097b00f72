package dev.coracle.commands;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.commands.internal.SizeConverter;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SizeConverterTest {
    private final SizeConverter converter = new SizeConverter();

    @ParameterizedTest
    @CsvSource({
        "256, 256",
        "+256, 256",
        "-1, -1",
        "256B, 256",
        "64KiB, 65536",
        "256MiB, 268435456",
        "256 MiB, 268435456",
        "256Mi, 268435456",
        "256MB, 268435456",
        "256m, 268435456",
        "1.5GiB, 1610612736",
        "1TiB, 1099511627776",
        "9223372036854775807, 9223372036854775807"
    })
    void readsUnits(String text, long bytes) {
        assertThat(converter.convert(text)).isEqualTo(bytes);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "MiB", "1.5", "1.5B", "1,5GiB", "1e3", "1iB", "1MiBs", "1PiB", "8388608TiB", "1 "})
    void refusesEverythingElse(String text) {
        assertThatThrownBy(() -> converter.convert(text)).hasMessageStartingWith('"' + text + "\" must be");
    }

    @Test
    void anIntDoesNotOverflow() {
        assertThat(new SizeConverter.ToInt().convert("2047MiB")).isEqualTo(2047 << 20);
        assertThatThrownBy(() -> new SizeConverter.ToInt().convert("4097MiB"))
                .hasMessage("\"4097MiB\" must be less than 2GiB");
    }
}
