package dev.coracle.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.commands.ClusterCommand;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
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
        return new ArgumentFileExpander(new CommandLine(new ClusterCommand()).getCommandSpec()).expand(arguments);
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
    void aFileIsSplitAsInAShellButBackslashesAreLiteral() throws IOException {
        String content =
                "\ufeff--cluster-name=\"a b\"'c' shop#2 # don't\r\n\t\"C:\\new\\tls.pem\" '' '#' \"it's\" größe";
        assertThat(expand("groups", file(content)))
                .containsExactly(
                        "groups", "--cluster-name=a bc", "shop#2", "C:\\new\\tls.pem", "", "#", "it's", "größe");
    }

    @Test
    void aFileMayIncludeAnotherButNotItself() throws IOException {
        assertThat(expand("groups", file("'" + file("--json") + "'"))).containsExactly("groups", "--json");
        Path loop = folder.resolve("loop");
        Files.writeString(loop, "'@" + loop + "'");
        assertThat(run("locks", "@" + loop)).isEqualTo(2);
        assertThat(err.toString()).contains(loop + ": includes itself");
    }

    @Test
    void aMalformedFileIsRefusedUnlessItHasNoOptionsAndMayBeAKey() throws IOException {
        Path wide = Files.writeString(folder.resolve("wide"), "--at a:1", StandardCharsets.UTF_16);
        String quote = file("--json\n--cluster-name 'shop");
        assertThat(run("locks", "@" + wide)).isEqualTo(2);
        assertThat(run("locks", quote)).isEqualTo(2);
        assertThat(err.toString())
                .contains(wide + ": is not text in UTF-8", quote.substring(1) + ": line 2: the quote ' is not closed");
        String name = file("don't");
        assertThat(expand("groups", name)).containsExactly("groups", name);
    }

    @Test
    void anErrorNamesTheFilesThatWereNotExpanded() throws IOException {
        String missing = "@" + folder.resolve("missing.args");
        String misspelled = file("--att a:1");
        assertThat(run("locks", missing)).isEqualTo(2);
        assertThat(run("locks", misspelled)).isEqualTo(2);
        assertThat(err.toString())
                .contains(missing + " was taken literally, because there is no such file")
                .contains(misspelled + " was taken literally, because the file has none of the command's options");
    }

    @Test
    void anArgumentThatJavaCouldNotDecodeIsRefused() {
        assertThat(run("entities", "show", "accounts", "jos\ufffd\ufffd")).isEqualTo(2);
        assertThat(err.toString()).contains("\"jos??\"", "LC_ALL=C.UTF-8");
    }
}
