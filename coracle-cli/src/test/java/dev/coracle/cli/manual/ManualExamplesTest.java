package dev.coracle.cli.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The Java blocks of the manual compile, by the rules of {@link Examples}. {@code -Dpage=locks} selects one page. */
class ManualExamplesTest {
    @TempDir
    Path classes;

    @Test
    void everyExampleCompiles() throws IOException {
        String selected = System.getProperty("page", "").replace(".md", "");
        List<Page> pages = Page.all().stream()
                .filter(page -> page.name().matches("README.md|docs/(guide|reference)/.*"))
                .filter(page -> !page.name().matches("docs/guide/(clients|store|operating).md"))
                .filter(page -> selected.isEmpty() || ("/" + page.name()).endsWith("/" + selected + ".md"))
                .toList();
        assertThat(pages).as("pages named " + selected).isNotEmpty();
        Examples.compile(pages, classes);
    }

    @Test
    void anErrorNamesPageAndLine() {
        Page page = new Page("wrong.md", """
                ```java
                import java.util.List;
                public record Incomplete(List<Duration> times) {}
                ```
                <!-- given: Map<String, List<Long>> known, int count -->
                ```java
                known.get("a").get(count);
                unknown.clear();
                ```
                ```java
                private int member() { return "text"; }
                ```
                """);
        assertThatThrownBy(() -> Examples.compile(List.of(page), classes))
                .hasMessageContainingAll("wrong.md:3: ", "wrong.md:8: ", "wrong.md:11: ")
                .hasMessageNotContainingAny("wrong.md:6: ", "wrong.md:7: ");
    }
}
