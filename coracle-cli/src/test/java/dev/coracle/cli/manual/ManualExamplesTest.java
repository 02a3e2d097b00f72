package dev.coracle.cli.manual;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.commons.support.ReflectionSupport;

/** The Java blocks of the manual compile, by the rules of {@link Examples}. {@code -Dpage=locks} selects one page. */
@Tag("slow")
class ManualExamplesTest {
    /** The pages whose first block of text is the output of a program, with its class. */
    private static final Map<String, String> PROGRAMS = Map.of(
            "docs/guide/codecs.md",
            "Commands",
            "docs/guide/disk-state.md",
            "Table",
            "docs/guide/entities.md",
            "Shop",
            "docs/guide/first-payment.md",
            "BoxOffice",
            "docs/guide/remote-clients.md",
            "Visitor",
            "docs/guide/requests.md",
            "Orders",
            "docs/guide/sessions.md",
            "Deliveries",
            "docs/guide/state-machines.md",
            "Warehouse");

    @TempDir
    Path folder;

    @TestFactory
    Stream<DynamicTest> everyExampleCompilesAndProgramsPrintWhatTheirPagesShow() throws IOException {
        String selected = System.getProperty("page", "").replace(".md", "");
        List<Page> pages = Page.all().stream()
                .filter(page -> page.name().matches("README.md|docs/(guide|reference)/.*"))
                .filter(page -> selected.isEmpty() || ("/" + page.name()).endsWith("/" + selected + ".md"))
                .filter(page -> !page.name().equals(S3BackupExampleTest.PAGE))
                .map(this::withOwnPortAndDirectory)
                .toList();
        assertThat(pages).as("pages named " + selected).isNotEmpty();
        Examples.compile(pages, folder);
        return pages.stream()
                .filter(page -> PROGRAMS.containsKey(page.name()))
                .map(page -> DynamicTest.dynamicTest(
                        page.name(),
                        () -> assertThat(run(page).lines())
                                .containsSubsequence(
                                        page.blocks("text").get(0).code().split("\n"))));
    }

    @Test
    void theUnitTestsOfEntitiesPass() throws Exception {
        runUnitTests(Page.read("docs/guide/entities-testing.md"));
    }

    @Test
    void theRecipesOfEntitiesWork() throws Exception {
        Page recipes = Page.read("docs/guide/entities-recipes.md");
        Page tests = Page.read("coracle-cli/src/test/resources/manual/entities-recipes-tests.txt");
        runUnitTests(new Page(recipes.name(), recipes.text() + tests.text()));
    }

    private void runUnitTests(Page page) throws Exception {
        List<String> classes = Page.matches(Pattern.compile("(?m)^class (\\w+Test) \\{$"), page.text());
        assertThat(classes).isNotEmpty();
        Examples.compile(List.of(page), folder);
        try (var loader = new URLClassLoader(
                new URL[] {folder.toUri().toURL()}, getClass().getClassLoader())) {
            for (String each : classes) {
                Class<?> tests = loader.loadClass(Examples.packageOf(page) + "." + each);
                assertThat(tests.getDeclaredMethods())
                        .filteredOn(method -> method.isAnnotationPresent(Test.class))
                        .isNotEmpty()
                        .allSatisfy(
                                method -> ReflectionSupport.invokeMethod(method, ReflectionSupport.newInstance(tests)));
            }
        }
    }

    @Test
    void theReferenceNamesTheRocksDbVersionOfTheBuild() throws IOException {
        String pom = Files.readString(Page.ROOT.resolve("libraries/coracle-rocksdb/pom.xml"));
        String version =
                Page.matches(Pattern.compile("<rocksdb.version>(.*?)<"), pom).get(0);

        assertThat(Page.read("docs/reference/dependencies.md").text()).contains("<version>" + version + "</version>");
    }

    private Page withOwnPortAndDirectory(Page page) {
        String data = "Path.of(\"" + folder.resolve(page.name()) + "\")";
        return new Page(
                page.name(),
                page.text().replace("127.0.0.1:60061", "127.0.0.1:0").replace("Path.of(\"data\")", data));
    }

    /** What the page's program prints, with lines of the log in between. */
    private String run(Page page) throws Exception {
        PrintStream console = System.out;
        var printed = new ByteArrayOutputStream();
        try (var loader = new URLClassLoader(
                new URL[] {folder.toUri().toURL()}, getClass().getClassLoader())) {
            System.setOut(new PrintStream(printed, true, UTF_8));
            loader.loadClass(Examples.packageOf(page) + "." + PROGRAMS.get(page.name()))
                    .getMethod("main", String[].class)
                    .invoke(null, (Object) new String[0]);
        } finally {
            System.setOut(console);
        }
        return printed.toString(UTF_8);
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
        assertThatThrownBy(() -> Examples.compile(List.of(page), folder))
                .hasMessageContainingAll("wrong.md:3: ", "wrong.md:8: ", "wrong.md:11: ")
                .hasMessageNotContainingAny("wrong.md:6: ", "wrong.md:7: ");
    }
}
