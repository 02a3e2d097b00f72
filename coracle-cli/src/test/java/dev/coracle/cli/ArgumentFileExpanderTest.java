package dev.coracle.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.commands.ClusterCommand;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

class ArgumentFileExpanderTest {
    @TempDir
    private Path folder;

    private final StringWriter err = new StringWriter();

    private String file(String content) throws IOException {
        return "@" + Files.writeString(Files.createTempFile(folder, "", ""), content);
    }

    private static List<String> expand(String... arguments) {
        return ArgumentFileExpander.expand(new CommandLine(new ClusterCommand()).getCommandSpec(), arguments);
    }

    private int run(String... arguments) {
        return Main.run(new PrintWriter(new StringWriter()), new PrintWriter(err, true), arguments);
    }

    @Test
    void aNameIsNeverReadFromAFile() throws IOException {
        String name = file("bob");
        String options = file("--json");
        assertThat(expand("groups", name)).containsExactly("groups", name);
        assertThat(expand("groups", "@@bob")).containsExactly("groups", "@@bob");
        assertThat(expand("groups", "@" + folder)).containsExactly("groups", "@" + folder);
        assertThat(expand("groups", "--", options)).containsExactly("groups", "--", options);
        assertThat(expand("status", "--cluster-name", options)).containsExactly("status", "--cluster-name", options);
    }

    @Test
    void commandsOptionsAddressesAndIdsAreReadFromFiles() throws IOException {
        String name = file("bob");
        assertThat(expand("groups", file("# a comment\n--at=a:1"), name)).containsExactly("groups", "--at=a:1", name);
        assertThat(expand(file("groups --cluster-name 'a b'"), name))
                .containsExactly("groups", "--cluster-name", "a b", name);
        assertThat(expand("drain", file("4"), "--at", file("a:1"))).containsExactly("drain", "4", "--at", "a:1");
        assertThat(run(file("cluster --help"))).isZero();
    }

    @Test
    void anArgumentThatJavaCouldNotDecodeIsRefused() {
        assertThat(run("entities", "show", "accounts", "jos\ufffd\ufffd")).isEqualTo(2);
        assertThat(err.toString()).contains("\"jos??\"", "LC_ALL=C.UTF-8");
    }
}
