package dev.coracle.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.commands.ClusterCommand;
import dev.coracle.server.EntitiesCommand;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

class MainTest {
    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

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
    void helpListsOperationsFirstAndDemosLast() {
        run("--help");
        assertThat(out.toString())
                .containsSubsequence("Operations:", "  cluster ", "Demos and examples:", "  demo ")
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
    void aSubcommandThatIsLoadedAloneHasItsFullHelp() {
        CommandLine program = new CommandLine(new CoracleCommand())
                .addSubcommand(new ClusterCommand())
                .addSubcommand(new EntitiesCommand());
        program.getSubcommands()
                .forEach((command, parent) -> parent.getSubcommands().forEach((name, subcommand) -> {
                    out.getBuffer().setLength(0);
                    assertThat(run(command, name, "--help"))
                            .as("%s %s", command, name)
                            .isZero();
                    assertThat(out.toString()).isEqualTo(subcommand.getUsageMessage());
                }));
    }

    @Test
    void versionHasTheReleaseTheCommitAndTheLevel() {
        assertThat(run("--version")).isZero();
        assertThat(out.toString())
                .matches("coracle .+ \\(release \\d+, commit ([0-9a-f]{8}|unknown), level \\d+\\)\\R");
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

    @ParameterizedTest
    @ValueSource(strings = {"simulate", "torture", "conformance", "bench core", "race"})
    void aCommandThatIsNotShippedSaysThatItNeedsACheckout(String command) {
        assertThat(run((command + " --help").split(" "))).isEqualTo(3);
        assertThat(err.toString()).hasLineCount(1).contains("needs a checkout", "./coracle " + command);
        run("--help");
        assertThat(out.toString()).containsSubsequence("need a checkout", command);
    }

    private int run(String... arguments) {
        return Main.run(new PrintWriter(out, true), new PrintWriter(err, true), arguments);
    }
}
