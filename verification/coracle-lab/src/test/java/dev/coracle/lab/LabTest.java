package dev.coracle.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.cli.Main;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LabTest {
    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();
    private final ByteArrayOutputStream report = new ByteArrayOutputStream();

    @ParameterizedTest
    @ValueSource(strings = {"simulate", "torture", "conformance", "bench core"})
    void theReferenceListsEveryOptionOfACommand(String command) throws IOException {
        String row =
                Files.readAllLines(Path.of(System.getProperty("coracle.root"), "docs/reference/command-line.md"))
                        .stream()
                        .filter(line -> line.startsWith("| `" + command))
                        .findFirst()
                        .orElseThrow();
        assertThat(run((command + " --help").split(" "))).isZero();
        assertThat(options(row, "(?<=`)--[\\w-]+"))
                .containsExactlyInAnyOrderElementsOf(options(out.toString(), "(?m)(?<=^ {6})--[\\w-]+"));
    }

    private static List<String> options(String text, String pattern) {
        return Pattern.compile(pattern)
                .matcher(text)
                .results()
                .map(MatchResult::group)
                .toList();
    }

    @Test
    void conformanceNeedsAPath() {
        assertThat(run("conformance")).isEqualTo(2);
        assertThat(err.toString()).contains("Missing required parameter", "PATH");
    }

    @Test
    void conformanceRefusesAFolderWithoutScripts(@TempDir Path folder) {
        assertThat(run("conformance", folder.toString())).isEqualTo(2);
        assertThat(report.toString(StandardCharsets.UTF_8)).contains("no script to run");
    }

    @Test
    void conformanceExitsWithOneOnlyIfAScriptFails(@TempDir Path folder) throws IOException {
        Path script = folder.resolve("majority.txt");
        Files.writeString(script, "committed cfg=(1) idx=(7)\n----\n     idx\n>      7    (id=1)\n7\n");
        assertThat(run("conformance", script.toString())).isZero();
        Files.writeString(script, "committed cfg=(1) idx=(7)\n----\n8\n");
        assertThat(run("conformance", folder.toString())).isEqualTo(1);
        assertThat(report.toString(StandardCharsets.UTF_8)).contains("1 passed, 0 failed", "0 passed, 1 failed");
    }

    private int run(String... arguments) {
        PrintStream standardOutput = System.out;
        System.setOut(new PrintStream(report, true, StandardCharsets.UTF_8));
        try {
            return Main.run(Lab.COMMANDS, new PrintWriter(out, true), new PrintWriter(err, true), arguments);
        } finally {
            System.setOut(standardOutput);
        }
    }

    @Test
    @Tag("slow")
    void simulateReportsTheSameTotalsWithParallelJobs() {
        assertThat(run("simulate", "--pods", "--seeds", "3")).isZero();
        List<String> alone = totals();
        assertThat(run("simulate", "--pods", "--seeds", "3", "--jobs", "2")).isZero();
        assertThat(totals()).isEqualTo(alone).contains("3 passed, 0 failed");
        assertThat(run("simulate", "--jobs", "0")).isEqualTo(2);
    }

    /** Takes the lines of the output that do not depend on the machine's speed. */
    private List<String> totals() {
        List<String> lines = out.toString()
                .lines()
                .filter(line -> !line.contains("a second") && !line.endsWith(" events"))
                .toList();
        out.getBuffer().setLength(0);
        return lines;
    }
}
