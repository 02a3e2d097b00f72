package dev.coracle.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.examples.ThisProgram;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The code that the README and the guide show works. {@code .ci/newcomer} follows the README's other steps. */
class ReadmeTest {
    private static final Path ROOT = Path.of(System.getProperty("coracle.root"));
    private static final Pattern JAVA_BLOCK =
            Pattern.compile("```java\n(.*?\npublic final class (\\w+) .*?)```", Pattern.DOTALL);
    private static final Pattern CODE = Pattern.compile("```java\n(.*?)```", Pattern.DOTALL);
    private static final Pattern LINK = Pattern.compile("]\\(([^):#]*)(?:#([^)]*))?\\)");
    private static final Pattern HEADING = Pattern.compile("^#+ (.*)$", Pattern.MULTILINE);

    /** What the examples of the guide for applications take for granted. */
    private static final String APPLICATION = """
            import dev.coracle.*;
            import dev.coracle.examples.counter.Counter;
            import java.util.*;

            public final class Guide {
                private static Raft<Long, Long, Counter> raft;
                private static String storedId;
                private static long storedNumber = 1;
                private static long storedCommand = 42;

                public static void main(String[] arguments) throws Exception {
                    raft = Raft.builder(new Counter(), Codec.int64(), Codec.int64())
                            .raftAddress("127.0.0.1:0")
                            .inMemory()
                            .start();
                    try {
                        storedId = raft.openSession().get().id().toString();
                        %s
                    } finally {
                        raft.close();
                    }
                }
            """;

    private static final String ON_DISK = """
            import static java.nio.charset.StandardCharsets.UTF_8;

            import dev.coracle.*;
            import dev.coracle.rocksdb.*;

            public final class Guide {
                public static void main(String[] arguments) throws Exception {
                    String address = "127.0.0.1:0";
                    java.nio.file.Path data = java.nio.file.Path.of("data");
                    %s
                }
            }
            """;

    @Test
    void theProgramCountsAndWaits(@TempDir Path folder) throws Exception {
        List<String> compiler = new ArrayList<>(List.of("-proc:none", "-d", folder.toString()));
        Matcher block = JAVA_BLOCK.matcher(Files.readString(ROOT.resolve("README.md")));
        while (block.find()) {
            Path source = folder.resolve(block.group(2) + ".java");
            // Any port will do here, and the README's may be taken.
            Files.writeString(source, block.group(1).replace("127.0.0.1:60061", "127.0.0.1:0"));
            compiler.add(source.toString());
        }
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, compiler.toArray(String[]::new)))
                .isZero();

        Process program = new ProcessBuilder(ThisProgram.command(ThisProgram.SMALL, classPath(folder), "Main"))
                .directory(folder.toFile())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        try {
            BufferedReader output = program.inputReader();
            // Between them are lines of the log.
            CompletableFuture.supplyAsync(
                            () -> output.lines().filter("42"::equals).limit(2).count())
                    .thenAccept(answers -> assertThat(answers).isEqualTo(2))
                    .get(60, TimeUnit.SECONDS);
            program.destroy();
            assertThat(program.waitFor()).as("ended by the signal alone").isNotZero();
        } finally {
            program.destroyForcibly();
        }
    }

    @Test
    void theExamplesForApplicationsRun(@TempDir Path folder) throws Exception {
        StringBuilder calls = new StringBuilder();
        StringBuilder members = new StringBuilder();
        Matcher code = CODE.matcher(Files.readString(ROOT.resolve("docs/guide/clients.md")));
        for (int number = 1; code.find(); number++) {
            String example = code.group(1).replaceAll("\"10[.].*\"", "raft.raftAddress()");
            if (example.contains("sealed interface")) {
                members.append(example);
            } else if (!example.contains("@RestController")) { // .ci/newcomer has an application with Spring Boot.
                calls.append("example").append(number).append("();\n");
                members.append("static void example%d() throws Exception {%n%s}%n".formatted(number, example));
            }
        }
        runGuide(APPLICATION.formatted(calls) + members + "}", folder);
    }

    @Test
    void theExampleOnDiskRuns(@TempDir Path folder) throws Exception {
        Matcher code = CODE.matcher(Files.readString(ROOT.resolve("docs/guide/disk-state.md")));
        assertThat(code.find()).isTrue();
        runGuide(ON_DISK.formatted(code.group(1)), folder);
        assertThat(folder.resolve("data/state/CURRENT")).exists();
    }

    private static void runGuide(String text, Path folder) throws Exception {
        Path source = Files.writeString(folder.resolve("Guide.java"), text);
        assertThat(ToolProvider.getSystemJavaCompiler()
                        .run(null, null, null, "-proc:none", "-d", folder.toString(), source.toString()))
                .isZero();
        Process program = new ProcessBuilder(ThisProgram.command(ThisProgram.SMALL, classPath(folder), "Guide"))
                .directory(folder.toFile())
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        try {
            assertThat(program.waitFor(60, TimeUnit.SECONDS)).isTrue();
            assertThat(program.exitValue()).isZero();
        } finally {
            program.destroyForcibly();
        }
    }

    private static String classPath(Path folder) {
        return folder + System.getProperty("path.separator") + System.getProperty("java.class.path");
    }

    @Test
    void theInstallCommandCoversTheBom() throws IOException {
        Map<String, String> poms = new TreeMap<>();
        Queue<String> wanted = new ArrayDeque<>();
        String listed = matches("mvn .* install .* -am -pl (\\S+)", Files.readString(ROOT.resolve("README.md")))
                .get(0);
        for (String folder : matches("<module>(.*)</module>", Files.readString(ROOT.resolve("pom.xml")))) {
            String pom = Files.readString(ROOT.resolve(folder).resolve("pom.xml"));
            String artifact =
                    matches("(?m)^  <artifactId>(.*)</artifactId>", pom).get(0);
            poms.put(artifact, pom);
            if (List.of(listed.split(",")).contains(folder)) {
                wanted.add(artifact);
            }
        }
        assertThat(wanted).hasSameSizeAs(listed.split(",")).contains("coracle-bom");
        String dependency = "<dependency>\\s*<groupId>dev.coracle</groupId>\\s*<artifactId>(.*?)</artifactId>";
        // Maven does not build what a BOM only manages.
        wanted.remove("coracle-bom");
        Set<String> installed = new TreeSet<>();
        for (String next = wanted.poll(); next != null; next = wanted.poll()) {
            if (installed.add(next)) {
                wanted.addAll(matches(dependency, poms.getOrDefault(next, "")));
            }
        }
        assertThat(matches(dependency, poms.getOrDefault("coracle-bom", "")))
                .isNotEmpty()
                .isSubsetOf(installed);
    }

    private static List<String> matches(String regex, String text) {
        return Pattern.compile(regex)
                .matcher(text)
                .results()
                .map(found -> found.group(1))
                .toList();
    }

    @Test
    void theLinksOfAllPagesLeadToHeadings() throws IOException {
        List<Path> pages = new ArrayList<>();
        for (String place : List.of("README.md", "ARCHITECTURE.md", "SECURITY.md", "docs")) {
            try (Stream<Path> files = Files.walk(ROOT.resolve(place))) {
                files.filter(file -> file.toString().endsWith(".md")).forEach(pages::add);
            }
        }
        List<String> broken = new ArrayList<>();
        for (Path page : pages) {
            Matcher link = LINK.matcher(Files.readString(page));
            while (link.find()) {
                Path target = link.group(1).isEmpty() ? page : page.resolveSibling(link.group(1));
                if (!Files.exists(target)
                        || (link.group(2) != null && !anchors(target).contains(link.group(2)))) {
                    broken.add(ROOT.relativize(page) + ": " + link.group());
                }
            }
        }
        assertThat(broken).isEmpty();
    }

    /** The headings of a page as links name them on GitHub. */
    private static List<String> anchors(Path page) throws IOException {
        return HEADING.matcher(Files.readString(page))
                .results()
                .map(heading -> heading.group(1).toLowerCase(Locale.ROOT))
                .map(heading -> heading.replaceAll("[^\\w -]", "").replace(' ', '-'))
                .toList();
    }
}
