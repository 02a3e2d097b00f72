package dev.coracle.cli.manual;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.source.util.JavacTask;
import dev.coracle.cli.manual.Page.Block;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.Diagnostic;
import javax.tools.DiagnosticCollector;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;

/**
 * Compiles the Java blocks of pages, each page in a package of its own.
 *
 * <p>A block is a source file, statements, or members of a class. A file with imports must have all that it needs. Any
 * other block also gets the imports of the whole page and {@link #USUAL_IMPORTS}. Two comments in a page say what its
 * blocks take for granted: {@code <!-- given: Store store, int count -->} declares variables for the next block, and
 * {@code <!-- uses: other.md -->} makes the top-level types of another page known to all.
 */
final class Examples {
    private static final String USUAL_IMPORTS = Stream.of(
                    "java.nio.file",
                    "java.time",
                    "java.util",
                    "java.util.concurrent",
                    "dev.coracle",
                    "dev.coracle.etcd",
                    "dev.coracle.jackson",
                    "dev.coracle.junit",
                    "dev.coracle.metrics",
                    "dev.coracle.rocksdb",
                    "dev.coracle.spring",
                    "dev.coracle.store",
                    "dev.coracle.testkit")
            .map(name -> "import " + name + ".*;")
            .collect(joining());
    private static final Pattern IMPORT = Pattern.compile("(?m)^ *(import [\\w .*]+;)");
    private static final Pattern PACKAGE = Pattern.compile("(?m)^ *package [\\w.]+;");
    private static final Pattern USES = Pattern.compile("<!-- uses: (\\S+) -->");
    private static final JavaCompiler COMPILER = ToolProvider.getSystemJavaCompiler();

    private enum Form {
        FILE,
        STATEMENTS,
        MEMBERS
    }

    private final StandardJavaFileManager files;

    private Examples(StandardJavaFileManager files) {
        this.files = files;
    }

    /** An error or a deprecated call. */
    record Problem(String page, long line, String message) {
        @Override
        public String toString() {
            return page + ":" + line + ": " + message;
        }
    }

    /** Writes the classes to {@code folder}, or fails with page and line of each error and each deprecated call. */
    static void compile(List<Page> pages, Path folder) throws IOException {
        assertThat(problems(pages, folder).stream().map(Problem::toString).collect(joining("\n", "\n", "")))
                .as("errors in the examples")
                .isBlank();
    }

    /** Compiles into {@code folder}, and returns the errors and deprecated calls. */
    static List<Problem> problems(List<Page> pages, Path folder) throws IOException {
        try (StandardJavaFileManager files = COMPILER.getStandardFileManager(null, null, null)) {
            List<Source> sources = new ArrayList<>();
            for (Page page : pages) {
                sources.addAll(new Examples(files).sources(page));
            }
            if (sources.isEmpty()) {
                return List.of();
            }
            var found = new DiagnosticCollector<JavaFileObject>();
            List<String> options =
                    List.of("-proc:none", "-Xlint:deprecation", "-XDshould-stop.ifError=FLOW", "-d", folder.toString());
            COMPILER.getTask(null, files, found, options, null, sources).call();
            return found.getDiagnostics().stream()
                    .filter(problem -> problem.getKind() == Diagnostic.Kind.ERROR
                            || problem.getCode().contains("has.been.deprecated"))
                    .map(Examples::describe)
                    .distinct()
                    .toList();
        }
    }

    static String packageOf(Page page) {
        return page.name().replaceAll("\\W", "_");
    }

    private static Problem describe(Diagnostic<? extends JavaFileObject> problem) {
        String page = problem.getSource() == null ? "" : problem.getSource().getName();
        return new Problem(page, problem.getLineNumber(), problem.getMessage(Locale.ROOT));
    }

    private List<Source> sources(Page page) throws IOException {
        List<Source> sources = new ArrayList<>();
        for (Block block : page.blocks("java")) {
            sources.add(new Source(page, block, formOf(block)));
        }
        for (String link : Page.matches(USES, page.text())) {
            for (Block block : Page.read(page.root(), page.resolve(link)).blocks("java")) {
                if (formOf(block) == Form.FILE) {
                    sources.add(new Source(page, block, Form.FILE));
                }
            }
        }
        return sources;
    }

    /** The first form in which the block parses; failing that, the one in which the parser gets furthest. */
    private Form formOf(Block block) throws IOException {
        // An annotated field also parses as a local variable.
        List<Form> forms = block.code().strip().startsWith("@")
                ? List.of(Form.FILE, Form.MEMBERS)
                : List.of(Form.FILE, Form.STATEMENTS, Form.MEMBERS);
        Form best = Form.FILE;
        long furthest = 0;
        for (Form form : forms) {
            var found = new DiagnosticCollector<JavaFileObject>();
            List<Source> source = List.of(new Source(block.page(), block, form));
            // Later versions of Java take methods and fields outside of a class for a file.
            ((JavacTask) COMPILER.getTask(null, files, found, List.of("-proc:none", "-source", "17"), null, source))
                    .parse();
            long firstError = found.getDiagnostics().stream()
                    .filter(problem -> problem.getKind() == Diagnostic.Kind.ERROR)
                    .mapToLong(Diagnostic::getLineNumber)
                    .min()
                    .orElse(Long.MAX_VALUE);
            if (firstError > furthest) {
                best = form;
                furthest = firstError;
            }
        }
        return best;
    }

    /** A block as a source file whose lines have the numbers that they have in the page. */
    private static final class Source extends SimpleJavaFileObject {
        private final String page;
        private final String text;

        Source(Page user, Block block, Form form) {
            super(URI.create("page:///" + packageOf(user) + "/Line" + block.line() + ".java"), Kind.SOURCE);
            page = block.page().name();
            String code = PACKAGE.matcher(block.code()).replaceFirst("");
            int body = IMPORT.matcher(code)
                    .results()
                    .mapToInt(found -> found.end())
                    .max()
                    .orElse(0);
            String imports = form == Form.FILE && body > 0 ? "" : USUAL_IMPORTS + importsOf(block.page());
            String type = "abstract class Line" + block.line() + " {" + fields(block.given());
            text = "\n".repeat(block.line() - 1) + "package " + packageOf(user) + ";" + imports + "\n"
                    + code.substring(0, body)
                    + switch (form) {
                        case FILE -> code.substring(body);
                        case STATEMENTS -> type + "void run() throws Throwable {" + code.substring(body) + "}}";
                        case MEMBERS -> type + code.substring(body) + "}";
                    };
        }

        private static String importsOf(Page page) {
            return page.blocks("java").stream()
                    .flatMap(block -> Page.matches(IMPORT, block.code()).stream())
                    .collect(joining());
        }

        /** Turns {@code Map<A, B> a, int b} into declarations of fields: a comma after a name ends one. */
        private static String fields(String given) {
            Matcher end = Pattern.compile("([\\w>\\]] +\\w+),(?![^<]*>)").matcher(given);
            return end.replaceAll("$1;") + ";";
        }

        @Override
        public String getName() {
            return page;
        }

        @Override
        public boolean isNameCompatible(String simpleName, Kind kind) {
            return !simpleName.endsWith("-info");
        }

        @Override
        public CharSequence getCharContent(boolean ignoreEncodingErrors) {
            return text;
        }
    }
}
