package dev.coracle.cli.manual;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.testsupport.Ports;
import dev.coracle.testsupport.ResolvedJars;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The README's programs run, and its command installs all. {@code .ci/newcomer} follows its other steps. */
class ReadmeTest {
    private static final String INSTALL = "(?m)^    mvn install (.*)";
    private static final String DEPENDENCY =
            "<dependency>\\s*<groupId>dev.coracle</groupId>\\s*<artifactId>(.*?)</artifactId>";

    private static final String CLAIMS = """

        ```java
        public final class Claims {
            public static void main(String[] arguments) throws Exception {
                for (String owner : List.of("ann", "bob")) {
                    try (var raft = Raft.builder(new Names(), Codec.records(Names.Claim.class), Codec.utf8())
                            .raftAddress("127.0.0.1:0").dataDirectory(Path.of("names")).start()) {
                        var claim = new Names.Claim("boat", owner);
                        System.out.println(owner + " sees " + raft.propose(claim, Duration.ofMinutes(1)).get());
                    }
                }
            }
        }
        ```
        """;

    private final Page readme = Page.read("README.md");

    @Test
    @Tag("slow")
    void threeMembersCountWithOnlyTheDependenciesOfTheCore(@TempDir Path folder) throws Exception {
        // The README's ports may be taken. Each process gets a whole address in place of its last digit.
        List<String> addresses = Ports.addresses(3);
        String text = readme.text()
                .replace("\"127.0.0.1:6106\" + id[0]", "id[0]")
                .replace("\"counter\" + id[0]", "id[0].replace(':', '-')");
        for (int i = 0; i < 3; i++) {
            text = text.replace("127.0.0.1:6106" + (i + 1), addresses.get(i));
        }
        try (Program program = new Program(new Page(readme.name(), text), "Counter", folder)) {
            for (String address : addresses) {
                program.startWith(ResolvedJars.classPath("libraries/coracle-framework"), address);
            }
            for (String sum : List.of("sum 1", "sum 2", "sum 3")) {
                program.await(sum, lines -> lines.contains(sum));
            }
            program.await("read 3", lines -> lines.contains("read 3"));
            assertThat(program.living()).hasSize(3);
        }
    }

    @Test
    @Tag("slow")
    void aClaimInRocksDbSurvivesARestart(@TempDir Path folder) throws Exception {
        try (Program program = new Program(new Page(readme.name(), readme.text() + CLAIMS), "Claims", folder)) {
            Program.Run run = program.start("");
            program.await(List.of(run), "bob sees ann", lines -> lines.contains("bob sees ann"));
            assertThat(run.process().waitFor()).isZero();
        }
    }

    @Test
    void theGuideHasTheSameInstallCommand() {
        assertThat(matches(INSTALL, Page.read("docs/guide/install.md").text()))
                .isEqualTo(matches(INSTALL, readme.text()));
    }

    @Test
    void theInstallCommandCoversTheBom() {
        assertThat(matches(INSTALL, readme.text())).containsExactly("-Dlibraries");
        // With -Dlibraries, Maven builds only the modules that are listed outside the profiles.
        String root = Page.read("pom.xml").text();
        Set<String> installed = new TreeSet<>();
        Set<String> required = new TreeSet<>();
        for (String folder : matches("<module>(.*)</module>", root.substring(0, root.indexOf("<profiles>")))) {
            String pom = Page.read(folder + "/pom.xml").text();
            installed.add(matches("(?m)^  <artifactId>(.*)</artifactId>", pom).get(0));
            required.addAll(matches(DEPENDENCY, pom));
        }
        assertThat(installed).contains("coracle-bom");
        assertThat(required).isNotEmpty().isSubsetOf(installed);
    }

    private static List<String> matches(String regex, String text) {
        return Page.matches(Pattern.compile(regex), text);
    }
}
