package dev.coracle.cli.manual;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The code, the manual and CI agree on the numbers of the releases. */
class ReleaseNumbersTest {
    private final List<String> commits = Page.read(".ci/releases")
            .text()
            .lines()
            .filter(line -> !line.startsWith("#"))
            .toList();

    @Test
    void thisBuildFollowsTheNewestRelease() {
        assertThat(CompatibilityVersion.RELEASE).isEqualTo(commits.size() + 1);
        assertThat(Page.read("docs/reference/compatibility.md").text())
                .contains("This build is release " + CompatibilityVersion.RELEASE + ",");
    }

    @Test
    void theChangelogNumbersTheReleasedCommitsFromOne() {
        List<Table.Row> rows = Table.rows(Page.read("CHANGELOG.md"), "commit");

        assertThat(Table.code(rows, "commit")).containsExactlyInAnyOrderElementsOf(commits);
        for (Table.Row row : rows) {
            int number = commits.indexOf(row.code("commit").get(0)) + 1;
            assertThat(row.text("release")).isEqualTo("[%d](#release-%d)", number, number);
        }
    }
}
