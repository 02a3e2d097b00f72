package dev.coracle.cli.manual;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The README's state machine runs, and its command installs all. {@code .ci/newcomer} follows its other steps. */
class ReadmeTest {
    private static final String INSTALL = "(?m)^    mvn install (.*)";
    private static final String DEPENDENCY =
            "<dependency>\\s*<groupId>dev.coracle</groupId>\\s*<artifactId>(.*?)</artifactId>";

    private final Page readme = Page.read("README.md");

    @Test
    @Tag("slow")
    void theProgramCountsAndWaits(@TempDir Path folder) throws Exception {
        // Any port will do here, and the README's may be taken.
        Page page = new Page(readme.name(), readme.text().replace("127.0.0.1:60061", "127.0.0.1:0"));
        try (Program program = new Program(page, "Main", folder)) {
            Process process = program.start("").process();
            program.await("42 twice", lines -> Collections.frequency(lines, "42") == 2);
            process.destroy();
            assertThat(process.waitFor()).as("ended by the signal alone").isNotZero();
        }
    }

    @Test
    @Tag("slow")
    void theEntitiesBookAndEnd(@TempDir Path folder) throws Exception {
        Page page = new Page(readme.name(), readme.text().replace("127.0.0.1:60061", "127.0.0.1:0"));
        try (Program program = new Program(page, "Bank", folder)) {
            Process process = program.start("").process();
            program.await("42", lines -> lines.contains("42"));
            assertThat(process.waitFor()).isZero();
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
