package dev.coracle.cli.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.coracle.testsupport.ResolvedJars;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Test;

/** The sizes in the guide to installation are those of the jars that an application gets. */
class ModuleSizesTest {
    private static final String CORE = "libraries/coracle-framework";

    private static double megabytes(List<Path> jars) {
        return jars.stream().mapToLong(jar -> jar.toFile().length()).sum() / 1e6;
    }

    @Test
    void theCoreIsSmall() throws IOException {
        assertThat(megabytes(ResolvedJars.of(CORE))).isLessThanOrEqualTo(8.5);
    }

    @Test
    void theTableHasTheMeasuredSizes() throws IOException {
        List<Path> core = ResolvedJars.of(CORE);
        Matcher row = Pattern.compile("(?m)^\\| `(coracle[\\w-]*)` \\|.*\\| ([\\d.]+) MB[^|]*\\|$")
                .matcher(Page.read("docs/guide/install.md").text());
        SoftAssertions sizes = new SoftAssertions();
        int rows = 0;
        for (; row.find(); rows++) {
            String module = row.group(1);
            List<Path> jars = module.equals("coracle")
                    ? core
                    : ResolvedJars.of(folderOf(module)).stream()
                            .filter(jar -> !core.contains(jar))
                            // The starter gets Jackson only through an optional dependency. Maven lists it because
                            // tests need it.
                            .filter(jar -> !(module.endsWith("starter")
                                    && jar.getFileName().toString().startsWith("jackson-")))
                            .toList();
            double measured = megabytes(jars);
            sizes.assertThat(Double.parseDouble(row.group(2)))
                    .as(module)
                    .isCloseTo(measured, within(0.1 + 0.03 * measured));
        }
        sizes.assertAll();
        assertThat(rows)
                .isEqualTo(
                        Table.rows(Page.read("docs/guide/install.md"), "size").size());
    }

    private static String folderOf(String module) {
        return Stream.of("engine/", "libraries/", "testing/")
                .map(parent -> parent + module)
                .filter(folder -> Files.exists(Page.ROOT.resolve(folder + "/pom.xml")))
                .findFirst()
                .orElseThrow();
    }
}
