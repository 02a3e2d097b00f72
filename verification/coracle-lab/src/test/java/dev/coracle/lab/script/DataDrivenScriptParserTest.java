package dev.coracle.lab.script;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import java.util.List;
import org.junit.jupiter.api.Test;

class DataDrivenScriptParserTest {
    @Test
    void readsCommandInputAndExpectedOutputWithLineNumbers() throws ScriptSyntaxException {
        List<ScriptDirective> directives = parse("""
                # A comment.

                first a b=c
                some

                # input, no comment
                ----
                one
                two

                second
                ----
                """);

        assertThat(directives).hasSize(2);
        ScriptDirective first = directives.get(0);
        assertThat(first.command()).isEqualTo("first");
        assertThat(first.arguments()).containsExactly(word("a"), argument("b", "c"));
        assertThat(first.input()).isEqualTo("some\n\n# input, no comment");
        assertThat(first.expected()).isEqualTo("one\ntwo\n");
        assertThat(first.line()).isEqualTo(3);
        assertThat(first.expectedLine()).isEqualTo(8);
        assertThat(directives.get(1).expected()).isEmpty();
        assertThat(directives.get(1).line()).isEqualTo(11);
    }

    @Test
    void readsAllFormsOfArguments() throws ScriptSyntaxException {
        assertThat(arguments("do  word \"quoted\" k=v k= k=1,2 k=(1,  2) k=(a(b,c), d e) k=() k=a=b k=x(y"))
                .containsExactly(
                        word("word"),
                        word("\"quoted\""),
                        argument("k", "v"),
                        argument("k", ""),
                        argument("k", "1,2"),
                        argument("k", "1", "2"),
                        argument("k", "a(b,c)", "d e"),
                        argument("k", ""),
                        argument("k", "a=b"),
                        argument("k", "x(y"));
    }

    @Test
    void keepsSpacesInsideParenthesesExceptAfterCommas() throws ScriptSyntaxException {
        assertThat(arguments("do k=( a , b )")).containsExactly(argument("k", " a ", "b "));
    }

    @Test
    void joinsContinuedLines() throws ScriptSyntaxException {
        List<ScriptDirective> directives = parse("do \\\n   a \\\n b=c\n----\nok\n");

        assertThat(directives).singleElement().satisfies(directive -> {
            assertThat(directive.text()).isEqualTo("do  a  b=c");
            assertThat(directive.line()).isEqualTo(1);
            assertThat(directive.expectedLine()).isEqualTo(5);
        });
    }

    @Test
    void endsTheExpectedOutputAtABlankLine() throws ScriptSyntaxException {
        assertThat(parse("do\n----\n  kept \n \t\nagain\n----\nlast"))
                .extracting(ScriptDirective::command, ScriptDirective::expected)
                .containsExactly(tuple("do", "  kept \n"), tuple("again", "last\n"));
    }

    @Test
    void keepsEmptyLinesBetweenDoubledSeparators() throws ScriptSyntaxException {
        List<ScriptDirective> directives = parse("do\n----\n----\none\n\n----\ntwo\n----\n----\n\nnext\n----\n");

        assertThat(directives)
                .extracting(ScriptDirective::command, ScriptDirective::expected)
                .containsExactly(tuple("do", "one\n\n----\ntwo\n"), tuple("next", ""));
        assertThat(directives.get(0).expectedLine()).isEqualTo(4);
    }

    @Test
    void readsACommandWithoutSeparatorToTheEnd() throws ScriptSyntaxException {
        assertThat(parse("do\ninput\n\nmore"))
                .extracting(ScriptDirective::input, ScriptDirective::expected)
                .containsExactly(tuple("input\n\nmore", ""));
    }

    @Test
    void dropsCarriageReturnsAtTheEndsOfLines() throws ScriptSyntaxException {
        assertThat(parse("do a\r\nx\r\n----\r\nok\r\n\r\nnext\r\n----\r\n"))
                .extracting(ScriptDirective::text, ScriptDirective::input, ScriptDirective::expected)
                .containsExactly(tuple("do a", "x", "ok\n"), tuple("next", "", ""));
    }

    @Test
    void skipsWellFormedSubtestMarkers() throws ScriptSyntaxException {
        assertThat(parse("subtest a\nsubtest b\ndo\n----\nok\n\nsubtest end b\nsubtest end\n"))
                .extracting(ScriptDirective::command)
                .containsExactly("do");
    }

    @Test
    void findsNoDirectivesInEmptyFilesAndComments() throws ScriptSyntaxException {
        assertThat(parse("")).isEmpty();
        assertThat(parse("\n  \n# nothing \\\n")).isEmpty();
    }

    @Test
    void rejectsMalformedArguments() {
        refuses("\ndo a k=(1,(2)\n----\n", 2, "cannot parse directive at column 6: do a k=(1,(2)");
        refuses("do k=(1)x\n", 1, "cannot parse directive at column 4: do k=(1)x");
        refuses("do =x\n", 1, "cannot parse directive at column 4: do =x");
    }

    @Test
    void rejectsADanglingLineContinuation() {
        refuses("do a \\", 1, "nothing follows the \\ at the end of the line");
    }

    @Test
    void rejectsDoubledSeparatorsThatDoNotEndTheExpectedOutput() {
        refuses("do\n----\n----\none\n----\n", 5, "no doubled separator ends the answer");
        refuses("do\n----\n----\none\n----\n----\nnext\n", 7, "the line after a doubled separator is not empty");
    }

    @Test
    void rejectsMalformedSubtests() {
        refuses("subtest\n", 1, "not of the form: subtest NAME, or: subtest end [NAME]");
        refuses("subtest a=b\n", 1, "not of the form: subtest NAME, or: subtest end [NAME]");
        refuses("subtest end a b\n", 1, "not of the form: subtest NAME, or: subtest end [NAME]");
        refuses("subtest a b\n", 1, "a subtest has one name, not \"a b\"");
        refuses("\nsubtest end\n", 2, "no subtest has begun");
        refuses("subtest a\nsubtest end b\n", 2, "subtest a is ended as b");
        refuses("subtest a\nsubtest b\nsubtest end\n\n", 4, "subtest a has no end");
    }

    @Test
    void rejectsAnOverlongLine() {
        refuses("do\n" + "x".repeat(65_537) + "\n", 2, "the line has 65537 characters, more than 65536");
    }

    private static void refuses(String text, int line, String reason) {
        assertThatThrownBy(() -> parse(text))
                .isInstanceOf(ScriptSyntaxException.class)
                .hasMessage("script.txt:" + line + ": " + reason)
                .extracting("line", "reason")
                .containsExactly(line, reason);
    }

    private static List<ScriptDirective> parse(String text) throws ScriptSyntaxException {
        return DataDrivenScriptParser.parse("script.txt", text);
    }

    private static List<ScriptArgument> arguments(String line) throws ScriptSyntaxException {
        return parse(line).get(0).arguments();
    }

    private static ScriptArgument word(String key) {
        return new ScriptArgument(key, List.of());
    }

    private static ScriptArgument argument(String key, String... values) {
        return new ScriptArgument(key, List.of(values));
    }
}
