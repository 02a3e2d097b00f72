package dev.coracle.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MainTest {
    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();
    private final ByteArrayOutputStream report = new ByteArrayOutputStream();

    @Test
    void helpGoesToTheStandardOutput() {
        assertThat(run("--help")).isZero();
        assertThat(out.toString()).contains("Usage: coracle", "--version", "CORACLE_LOG");
        assertThat(err.toString()).isEmpty();
    }

    @Test
    void helpBeginsLikeTheReadmeAndNamesTheStoreAndShardsFirst() throws Exception {
        run("--help");
        String help = out.toString().replaceAll("\\s+", " ");
        String readme = Files.readString(Path.of(System.getProperty("coracle.root"), "README.md"));

        assertThat(readme.replaceAll("\\s+", " ")).startsWith("# Coracle " + help.substring(0, help.indexOf("Usage:")));
        assertThat(help.substring(0, help.indexOf("memstore"))).contains("coracle store", "shards");
    }

    @Test
    void helpListsOperationsFirstAndTestToolsLast() {
        run("--help");
        assertThat(out.toString())
                .containsSubsequence("Operations:", "  cluster ", "Test tools:", "  torture ")
                .doesNotContain("Other commands");
    }

    @Test
    void clusterHelpListsEveryCommandUnderAHeading() {
        run("cluster", "--help");
        assertThat(out.toString())
                .containsSubsequence("Monitoring:", "  groups, shards ", "Backup and recovery:", "  backup ")
                .doesNotContain("Other commands");
    }

    @ParameterizedTest
    @ValueSource(strings = {"store", "memstore"})
    void aMembersHelpHasAShortUsageAndListsItsOptionsUnderHeadings(String command) {
        run(command, "--help");
        assertThat(out.toString().lines())
                .contains("Usage: coracle " + command + " --raft-address HOST:PORT [OPTIONS]");
        assertThat(out.toString())
                .containsSubsequence("First start:", " --founders=", " --join,", "TLS:", " --cacert=", "Backups:")
                .containsOnlyOnce(" --founders=")
                .doesNotContain("--exit-with-parent");
    }

    @Test
    void helpShowsAnExampleWithTheFullCommandName() {
        run("cluster", "status", "--help");
        assertThat(out.toString()).containsSubsequence("Example:", "coracle cluster status --at ");
    }

    @Test
    void versionHasTheCommitAndTheLevel() {
        assertThat(run("--version")).isZero();
        assertThat(out.toString()).matches("coracle .+ \\(commit ([0-9a-f]{8}|unknown), level \\d+\\)\\R");
    }

    @Test
    void anUnknownCommandIsAUsageError() {
        assertThat(run("zzz")).isEqualTo(2);
        assertThat(err.toString()).contains("'zzz'", "See 'coracle --help'.").doesNotContain("Usage");
        assertThat(out.toString()).isEmpty();
    }

    @Test
    void anUnknownOptionIsAUsageError() {
        assertThat(run("--paddle")).isEqualTo(2);
        assertThat(err.toString()).contains("'--paddle'");
    }

    @Test
    void noCommandIsAUsageError() {
        assertThat(run()).isEqualTo(2);
        assertThat(err.toString()).startsWith("Missing command").contains("Commands: demo, store");
    }

    @Test
    void aWrongSettingIsReportedBrieflyWithItsFileAndKey(@TempDir Path folder) throws IOException {
        Path file = Files.writeString(folder.resolve("a.toml"), "memstore.raft_addr = 'nowhere'");
        assertThat(run("memstore", "--config", file.toString())).isEqualTo(2);
        assertThat(err.toString())
                .hasLineCount(2)
                .contains("must be host:port", file + ": memstore.raft_addr", "coracle memstore --help");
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
    void conformanceTellsByItsStatusWhetherScriptsPass(@TempDir Path folder) throws IOException {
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
            return Main.run(new PrintWriter(out, true), new PrintWriter(err, true), arguments);
        } finally {
            System.setOut(standardOutput);
        }
    }

    @Test
    @Tag("slow")
    void jobsRunTheSameSeeds() {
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
