package dev.coracle.cli.manual;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A program that follows the newest release's manual works with this build, unless the changelog lists the break.
 * {@code .ci/run api} passes a folder with that release's README, its {@code docs}, and its jars in {@code api}.
 */
@EnabledIfSystemProperty(named = "coracle.release", matches = ".+", disabledReason = "run by .ci/run api")
class ReleasedManualTest {
    private static final String UNLISTED = "breaks that CHANGELOG.md does not list under \"removed or changed\"";
    private static final Pattern CODE = Pattern.compile("(?sm)(```.*?```|`[^`\\n]+`|^    [^\\n]+|\\w+\\.java)");

    private final Path release = Path.of(System.getProperty("coracle.release"));
    private final ListedBreaks listed = ListedBreaks.of(Page.read("CHANGELOG.md"));

    @Test
    void itsExamplesCompile(@TempDir Path folder) throws IOException {
        assertThat(Examples.problems(manual(), folder))
                .as(UNLISTED)
                .filteredOn(problem -> !listed.explains(problem.message(), sourceLine(problem)))
                .isEmpty();
    }

    @Test
    void itsTypesKeepTheirMembers() throws Exception {
        List<URL> classPath = new ArrayList<>();
        List<String> classNames = new ArrayList<>();
        for (Path jar : files("api")) {
            classPath.add(jar.toUri().toURL());
            try (ZipFile zip = new ZipFile(jar.toFile())) {
                zip.stream()
                        .map(ZipEntry::getName)
                        .filter(name -> name.matches("dev/coracle/.*\\.class"))
                        .forEach(name ->
                                classNames.add(name.replace(".class", "").replace('/', '.')));
            }
        }
        for (String library : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            classPath.add(Path.of(library).toUri().toURL());
        }
        Set<String> words = manual().stream()
                .flatMap(page -> Page.matches(CODE, page.text()).stream())
                .flatMap(Pattern.compile("\\W+")::splitAsStream)
                .collect(Collectors.toSet());
        try (var loader = new URLClassLoader(classPath.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
            Set<Class<?>> types = DocumentedApi.types(loader, classNames, words);
            assertThat(types).extracting(Class::getSimpleName).contains("Raft", "RawNode", "Ready", "StoreMap");
            assertThat(types.stream()
                            // A type whose simple name is ambiguous is listed with its package.
                            .filter(type -> !listed.lists(type.getName()))
                            .flatMap(type ->
                                    DocumentedApi.breaks(type, getClass().getClassLoader()).stream()))
                    .as(UNLISTED)
                    .filteredOn(change -> !listed.lists(change.name()))
                    .isEmpty();
        }
    }

    /** {@link ReferenceTest} and the tests of the metrics compare the current tables with the code. */
    @ParameterizedTest
    @CsvSource({
        "settings, Spring",
        "settings, option",
        "settings, path",
        "command-line, command",
        "command-line, option",
        "command-line, key",
        "command-line, variable",
        "metrics, metric",
        "metrics, key"
    })
    void itsReferenceNamesStillExist(String page, String column) {
        List<String> current = names(Page.ROOT, page, column);
        assertThat(names(release, page, column))
                .isNotEmpty()
                .filteredOn(name -> !current.contains(name))
                .as(UNLISTED)
                .allMatch(name -> listed.lists(name) || listed.lists(name.substring(name.lastIndexOf(' ') + 1)));
    }

    /** Returns the names in a column. A command also appears once with each of its options. */
    private static List<String> names(Path root, String page, String column) {
        List<String> names = new ArrayList<>();
        for (Table.Row row : Table.rows(Page.read(root, "docs/reference/" + page + ".md"), column)) {
            for (String code : row.code(column)) {
                String name = column.equals("command") ? code.replaceAll(" \\[?[A-Z].*", "") : code;
                names.add(name);
                row.code("options").forEach(option -> names.add(name + " " + option));
            }
        }
        return names;
    }

    private String sourceLine(Examples.Problem problem) {
        return Page.read(release, problem.page())
                .text()
                .lines()
                .skip(problem.line() - 1)
                .findFirst()
                .orElse("");
    }

    private List<Page> manual() throws IOException {
        return Stream.of(List.of(release.resolve("README.md")), files("docs/guide"), files("docs/reference"))
                .flatMap(List::stream)
                .filter(file -> file.toString().endsWith(".md"))
                .map(file -> Page.read(release, release.relativize(file).toString()))
                .toList();
    }

    private List<Path> files(String folder) throws IOException {
        try (Stream<Path> files = Files.list(release.resolve(folder))) {
            return files.sorted().toList();
        }
    }
}
