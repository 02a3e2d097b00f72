package dev.coracle.wal.dump;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("jdk")
class RecentUnicodeCharactersTest {
    @Test
    void aRangeBeginsAndEndsWhereItSays() {
        assertThat(RecentUnicodeCharacters.contains(0x870)).isTrue();
        assertThat(RecentUnicodeCharacters.contains(0x87a)).isTrue();
        assertThat(RecentUnicodeCharacters.contains(0x88e)).isTrue();
        assertThat(RecentUnicodeCharacters.contains(0x86f)).isFalse();
        assertThat(RecentUnicodeCharacters.contains(0x88f)).isFalse();
        assertThat(RecentUnicodeCharacters.contains('a')).isFalse();
        assertThat(RecentUnicodeCharacters.contains(0x323af)).isTrue();
        assertThat(RecentUnicodeCharacters.contains(0x323b0)).isFalse();
    }

    /** Of Java 17 it has every one, of later ones none that Go knows. */
    @Test
    void noneOfThemIsInTheTablesOfJava17() {
        for (int character = 0; character <= Character.MAX_CODE_POINT; character++) {
            if (Runtime.version().feature() == 17 && RecentUnicodeCharacters.contains(character)) {
                assertThat(Character.isDefined(character)).isFalse();
            }
        }
        assertThat(GoStyleStringQuoter.of("\u061d\u087a".getBytes(java.nio.charset.StandardCharsets.UTF_8)))
                .isEqualTo("\"\\u061d\\u087a\"");
    }
}
