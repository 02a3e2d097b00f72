package dev.coracle.node.text;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class TerminalTextTest {
    @Test
    void controlAndFormattingCharactersAreEscaped() {
        assertThat(TerminalText.escape("a\n\033[2J\u009b\u202e\u200b\u2028"))
                .isEqualTo("a\\u000a\\u001b[2J\\u009b\\u202e\\u200b\\u2028");
    }

    @Test
    void printableTextIsUnchanged() {
        String text = "$1 c:\\données \ud83d\ude00";
        assertThat(TerminalText.escape(text)).isEqualTo(text);
    }
}
