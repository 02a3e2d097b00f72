package dev.coracle.testsupport.mutants;

import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.net.MalformedURLException;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.FileObject;
import javax.tools.ForwardingJavaFileManager;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileManager;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.jspecify.annotations.Nullable;

/**
 * A class loader with a separate copy of the project's classes, some of which are recompiled from modified sources.
 * Code called through this loader uses only this copy, never the project classes on the test's class path.
 */
public class MutatingClassLoader extends URLClassLoader {
    private static final String PACKAGES = "dev.coracle.";
    private static final Path ROOT = root();

    static {
        registerAsParallelCapable();
    }

    private final Map<String, byte[]> changed;
    private final Set<String> loadedOfChanged = new HashSet<>();

    /**
     * Creates a copy in which some classes are replaced.
     *
     * @param folders all class directories of the copy
     * @param changed the bytecode of the replacement classes, by binary name
     */
    public MutatingClassLoader(List<Path> folders, Map<String, byte[]> changed) {
        super(urls(folders), MutatingClassLoader.class.getClassLoader());
        this.changed = Map.copyOf(changed);
    }

    /** Returns the directories of the given modules' compiled main classes. */
    public static List<Path> mainClasses(String... modules) {
        return Arrays.stream(modules)
                .map(module -> folderOf("coracle-" + module).resolve("target/classes"))
                .toList();
    }

    /** Returns the directory of a module's compiled test classes. */
    public static Path testClasses(String module) {
        return folderOf("coracle-" + module).resolve("target/test-classes");
    }

    /** Returns the directory of the module with the given name, such as {@code coracle-core}. */
    public static Path folderOf(String module) {
        return Stream.of("engine", "libraries", "testing", "programs", "verification")
                .map(group -> ROOT.resolve(group).resolve(module))
                .filter(folder -> Files.exists(folder.resolve("pom.xml")))
                .findFirst()
                .orElse(ROOT.resolve(module));
    }

    /** Returns the project's root directory. */
    public static Path root() {
        String root = System.getProperty("coracle.root");
        if (root == null) {
            throw new IllegalStateException(
                    "the system property coracle.root must name the folder of the whole project");
        }
        return Path.of(root);
    }

    private static URL[] urls(List<Path> folders) {
        for (Path folder : folders) {
            if (!Files.isDirectory(folder)) {
                throw new IllegalStateException(
                        "no " + folder + ": the modules and their tests must be compiled first");
            }
        }
        return folders.stream().map(MutatingClassLoader::url).toArray(URL[]::new);
    }

    private static URL url(Path folder) {
        try {
            return folder.toUri().toURL();
        } catch (MalformedURLException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (!name.startsWith(PACKAGES)) {
            return super.loadClass(name, resolve);
        }
        synchronized (getClassLoadingLock(name)) {
            Class<?> loaded = findLoadedClass(name);
            return loaded == null ? findClass(name) : loaded;
        }
    }

    @Override
    protected Class<?> findClass(String name) throws ClassNotFoundException {
        byte[] bytes = changed.get(name);
        if (bytes == null) {
            return super.findClass(name);
        }
        synchronized (loadedOfChanged) {
            loadedOfChanged.add(name);
        }
        return defineClass(name, bytes, 0, bytes.length);
    }

    /** Checks whether the modified version of a class has been loaded, which shows that a test has actually used it. */
    public boolean hasLoadedChanged(String className) {
        synchronized (loadedOfChanged) {
            return loadedOfChanged.contains(className);
        }
    }

    /** Calls a public static method of a class in this copy, and rethrows its exception. */
    public @Nullable Object call(String className, String methodName, Object... arguments) throws Exception {
        Class<?> type = loadClass(PACKAGES + className);
        if (!equals(type.getClassLoader())) {
            throw new IllegalStateException(type + " is not of this copy");
        }
        List<Method> named = Arrays.stream(type.getMethods())
                .filter(method -> method.getName().equals(methodName) && method.getParameterCount() == arguments.length)
                .toList();
        if (named.size() != 1) {
            throw new IllegalStateException(className + "." + methodName + " is there " + named.size() + " times");
        }
        try {
            return named.get(0).invoke(null, arguments);
        } catch (InvocationTargetException thrown) {
            if (thrown.getCause() instanceof Exception exception) {
                throw exception;
            }
            throw (Error) thrown.getCause();
        }
    }

    // ---- sources

    /** Returns the binary name of the class in a source file, whose path is relative to dev/coracle. */
    public static String className(String file) {
        return PACKAGES + file.substring(0, file.length() - ".java".length()).replace('/', '.');
    }

    /** Reads a source file, whose path is relative to dev/coracle. */
    public static String source(String file) {
        try {
            return Files.readString(folderOf(moduleOf(file))
                    .resolve("src/main/java/dev/coracle")
                    .resolve(file));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String moduleOf(String file) {
        int slash = file.indexOf('/');
        if (slash < 0 || file.startsWith("internal/")) {
            return "coracle-framework";
        }
        if (file.startsWith("transport/tcp/")) {
            return "coracle-transport-tcp";
        }
        String folder = file.substring(0, slash);
        return "coracle-" + (folder.equals("raft") ? "core" : folder);
    }

    /**
     * Compiles sources in memory against the project's unmodified classes.
     *
     * @param folders all class directories of the copy
     * @param sources the source code, by file path relative to dev/coracle
     * @return the bytecode of all resulting classes, by binary name
     * @throws AssertionError if compilation fails; the message contains the compiler's errors
     */
    public static Map<String, byte[]> compile(List<Path> folders, Map<String, String> sources) {
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        if (compiler == null) {
            throw new IllegalStateException("this Java has no compiler: a JDK is needed");
        }
        StringWriter words = new StringWriter();
        Map<String, ByteArrayOutputStream> compiled = new TreeMap<>();
        try (StandardJavaFileManager files = compiler.getStandardFileManager(null, null, null)) {
            boolean done = compiler.getTask(
                            words,
                            new InMemory(files, compiled),
                            null,
                            List.of("--release", "17", "-proc:none", "-nowarn", "-classpath", classPath(folders)),
                            null,
                            sources.entrySet().stream()
                                    .map(source -> new Source(source.getKey(), source.getValue()))
                                    .toList())
                    .call();
            if (!done) {
                throw new AssertionError("does not compile: " + words);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        Map<String, byte[]> bytes = new TreeMap<>();
        compiled.forEach((name, stream) -> bytes.put(name, stream.toByteArray()));
        return bytes;
    }

    private static String classPath(List<Path> folders) {
        String others = System.getProperty("java.class.path");
        return Stream.concat(folders.stream().map(Path::toString), Stream.of(others))
                .collect(Collectors.joining(File.pathSeparator));
    }

    private static final class Source extends SimpleJavaFileObject {
        private final String text;

        Source(String file, String text) {
            super(URI.create("string:///dev/coracle/" + file), Kind.SOURCE);
            this.text = text;
        }

        @Override
        public CharSequence getCharContent(boolean ignoreEncodingErrors) {
            return text;
        }
    }

    /** A file manager that keeps compiled classes in memory. */
    private static final class InMemory extends ForwardingJavaFileManager<JavaFileManager> {
        private final Map<String, ByteArrayOutputStream> compiled;

        InMemory(JavaFileManager files, Map<String, ByteArrayOutputStream> compiled) {
            super(files);
            this.compiled = compiled;
        }

        @Override
        public JavaFileObject getJavaFileForOutput(
                Location location, String className, JavaFileObject.Kind kind, FileObject sibling) {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            compiled.put(className, bytes);
            return new SimpleJavaFileObject(
                    URI.create("bytes:///" + className.replace('.', '/') + kind.extension), kind) {
                @Override
                public OutputStream openOutputStream() {
                    return bytes;
                }
            };
        }
    }
}
