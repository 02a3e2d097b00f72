package dev.coracle.cli.manual;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * A Markdown file of the project.
 *
 * @param root the root of the project, or of a release's manual
 * @param name its path below the root
 */
record Page(Path root, String name, String text) {
    static final Path ROOT =
            Path.of(System.getProperty("coracle.root")).toAbsolutePath().normalize();

    private static final Pattern FENCED = Pattern.compile("(?ms)^ *```(\\w*)[^\\n]*\\n(.*?)^ *```$");
    private static final Pattern GIVEN = Pattern.compile("<!-- given: (.*) -->");
    private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.*)$");

    /**
     * A fenced block.
     *
     * @param line the line of its opening fence
     * @param given the declarations in a comment {@code <!-- given: int a, int b -->} before it, or an empty text
     */
    record Block(Page page, int line, String given, String code) {}

    Page(String name, String text) {
        this(ROOT, name, text);
    }

    static Page read(String name) {
        return read(ROOT, name);
    }

    static Page read(Path root, String name) {
        try {
            return new Page(root, name, Files.readString(root.resolve(name)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static List<Page> all() throws IOException {
        return files().stream()
                .filter(file -> file.endsWith(".md"))
                .map(Page::read)
                .toList();
    }

    /** The paths of the project's files below its root, without what a build or a tool has written. */
    static List<String> files() throws IOException {
        List<String> files = new ArrayList<>();
        Files.walkFileTree(ROOT, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path folder, BasicFileAttributes attributes) {
                return ROOT.relativize(folder).toString().matches("(.*/)?target|\\.(?!ci).*")
                        ? FileVisitResult.SKIP_SUBTREE
                        : FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                files.add(ROOT.relativize(file).toString());
                return FileVisitResult.CONTINUE;
            }
        });
        return files.stream().sorted().toList();
    }

    /** The path below the root that a relative link on this page leads to. */
    String resolve(String link) {
        return Path.of(name).resolveSibling(link).normalize().toString();
    }

    List<Block> blocks(String language) {
        return FENCED.matcher(text)
                .results()
                .filter(block -> block.group(1).equals(language))
                .map(block -> new Block(this, lineAt(text, block.start()), givenBefore(block), block.group(2)))
                .toList();
    }

    private String givenBefore(MatchResult block) {
        String before = text.substring(0, block.start()).stripTrailing();
        var given = GIVEN.matcher(before.substring(before.lastIndexOf('\n') + 1));
        return given.find() ? given.group(1) : "";
    }

    /** The text with empty lines in place of its fenced blocks. */
    String prose() {
        return FENCED.matcher(text).replaceAll(block -> block.group().replaceAll(".", ""));
    }

    /** The headings as links name them on GitHub. */
    Set<String> anchors() {
        Set<String> anchors = new HashSet<>();
        for (String heading : matches(HEADING, prose())) {
            String anchor = heading.replaceAll("]\\(.*?\\)", "")
                    .toLowerCase(Locale.ROOT)
                    .replaceAll("(?U)[^\\w -]", "")
                    .replace(' ', '-');
            String unique = anchor;
            for (int repeat = 1; !anchors.add(unique); repeat++) {
                unique = anchor + "-" + repeat;
            }
        }
        return anchors;
    }

    static int lineAt(String text, int offset) {
        return 1 + (int) text.chars().limit(offset).filter(c -> c == '\n').count();
    }

    /** The first group of each match. */
    static List<String> matches(Pattern pattern, String text) {
        return pattern.matcher(text).results().map(found -> found.group(1)).toList();
    }
}
