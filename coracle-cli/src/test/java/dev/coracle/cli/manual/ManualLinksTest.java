package dev.coracle.cli.manual;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Whatever names a page or one of its headings leads there. */
class ManualLinksTest {
    private static final Pattern LINK = Pattern.compile("]\\(([^):#\\s]*)(?:#([^)\\s]*))?\\)");
    private static final Pattern MENTION = Pattern.compile("(?<![\\w./:-])([\\w./-]+\\.md)\\b(?:#([\\w-]+))?");

    /** The anchors of each page. */
    private static final Map<String, Set<String>> PAGES = new TreeMap<>();

    @BeforeAll
    static void readPages() throws IOException {
        Page.all().forEach(page -> PAGES.put(page.name(), page.anchors()));
    }

    @Test
    void noLinkIsDead() throws IOException {
        List<String> dead = new ArrayList<>();
        for (Page page : Page.all()) {
            String prose = page.prose();
            for (Matcher link = LINK.matcher(prose); link.find(); ) {
                String target = link.group(1).isEmpty() ? page.name() : page.resolve(link.group(1));
                if (!Files.exists(Page.ROOT.resolve(target)) || !hasAnchor(target, link.group(2))) {
                    dead.add("\n" + page.name() + ":" + Page.lineAt(prose, link.start()) + ": " + link.group());
                }
            }
        }
        assertThat(dead).isEmpty();
    }

    /** Tests name reports and inputs that are no pages, so in them only paths below {@code docs} count. */
    @Test
    void errorTextsCommentsAndDeployedFilesNamePagesThatExist() throws IOException {
        List<String> dead = new ArrayList<>();
        for (String file : Page.files()) {
            if (!file.matches("coracle|pom.xml|(\\.ci|deploy)/.*|[^/]+/(pom.xml|src/main/.*|src/test/java/.*)")
                    || file.endsWith(".md")) {
                continue;
            }
            String text = Files.readString(Page.ROOT.resolve(file), ISO_8859_1);
            for (Matcher mention = MENTION.matcher(text.contains(".md") ? text : ""); mention.find(); ) {
                String name = mention.group(1);
                String anchor = mention.group(2);
                boolean found = PAGES.keySet().stream()
                        .anyMatch(page -> ("/" + page).endsWith("/" + name) && hasAnchor(page, anchor));
                if (!found && (name.startsWith("docs/") || !file.contains("/src/test/"))) {
                    dead.add("\n" + file + ":" + Page.lineAt(text, mention.start()) + ": " + mention.group());
                }
            }
        }
        assertThat(dead).isEmpty();
    }

    /** Programs and files that are out there cannot be changed, so these pages keep their paths and subjects. */
    @Test
    void thePagesThatReleasedVersionsNameKeepTheirSubjects() {
        assertThat(Page.read("docs/guide/state-machine-bugs.md").text()).contains("`apply` throws", "skipEntry");
        assertThat(Page.read("SECURITY.md").text()).contains("TLS");
    }

    @Test
    void theTableOfContentsListsEveryPage() {
        Page contents = Page.read("docs/README.md");
        assertThat(PAGES.keySet())
                .filteredOn(page -> page.startsWith("docs/") && !page.equals(contents.name()))
                .isSubsetOf(Page.matches(LINK, contents.text()).stream()
                        .map(contents::resolve)
                        .toList());
    }

    private static boolean hasAnchor(String page, String anchor) {
        return anchor == null || PAGES.getOrDefault(page, Set.of()).contains(anchor);
    }
}
