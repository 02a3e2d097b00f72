import java.lang.ref.WeakReference;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Deploys {@link Tour} as a servlet container would, on a thread that lives on, and checks that its class loader is collected.
 * The arguments are the class paths of the application and of its libraries.
 */
public final class Container {
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(60);

    /** Java 17 keeps the types of the last record whose methods were linked (JDK-8078641). These take their place. */
    private record First(String text) {}

    private record Second(String text) {}

    public static void main(String[] arguments) throws Exception {
        ClassLoader platform = ClassLoader.getPlatformClassLoader();
        awaitCollection("its own libraries", deploy(arguments[0] + ":" + arguments[1], platform, () -> false), new First(""));

        // The first application starts the shared threads, and a second one keeps them alive.
        ClassLoader libraries = loader(arguments[1], platform);
        CompletableFuture<Void> busy = new CompletableFuture<>();
        Thread second = new Thread(() -> {
            try {
                deploy(arguments[0], libraries, () -> busy.complete(null) || true);
            } catch (Exception e) {
                e.printStackTrace();
                Runtime.getRuntime().halt(1);
            }
        });
        second.setDaemon(true);
        awaitCollection("shared libraries", deploy(arguments[0], libraries, () -> {
            if (second.getState() == Thread.State.NEW) {
                second.start();
            }
            return !busy.isDone();
        }), new Second(""));
        System.out.println("both applications are unloaded");
    }

    private static WeakReference<ClassLoader> deploy(String classPath, ClassLoader parent, BooleanSupplier goOn)
            throws Exception {
        ClassLoader loader = loader(classPath, parent);
        Thread.currentThread().setContextClassLoader(loader);
        try {
            loader.loadClass("Tour").getMethod("run", BooleanSupplier.class).invoke(null, goOn);
        } finally {
            Thread.currentThread().setContextClassLoader(ClassLoader.getSystemClassLoader());
        }
        return new WeakReference<>(loader);
    }

    private static ClassLoader loader(String classPath, ClassLoader parent) throws Exception {
        List<URL> urls = new ArrayList<>();
        for (String entry : classPath.split(":")) {
            urls.add(Path.of(entry).toUri().toURL());
        }
        return new URLClassLoader(urls.toArray(URL[]::new), parent);
    }

    private static void awaitCollection(String with, WeakReference<ClassLoader> loader, Record record)
            throws InterruptedException {
        List.of(record.equals(record), record.hashCode(), record.toString());
        long start = System.nanoTime();
        while (!loader.refersTo(null)) {
            if (System.nanoTime() - start > PATIENCE_NANOS) {
                throw new AssertionError("an application with " + with + " stays loaded; the threads are "
                        + Thread.getAllStackTraces().keySet());
            }
            Thread.sleep(500);
            System.gc();
        }
    }
}
