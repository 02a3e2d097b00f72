package dev.coracle.transport.tcp.internal.support;

import dev.coracle.node.transport.DaemonThreadFactory;
import io.netty.buffer.ByteBufAllocator;
import io.netty.util.concurrent.FastThreadLocal;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;

/**
 * Keeps Netty from leaking the application's class loader through a thread that calls Coracle. Such a thread may belong
 * to an application server, and outlive the application. Netty can cause the leak in three ways. It leaves thread-local
 * values on the calling thread. It keeps exceptions in static fields, and those exceptions refer to the classes on the
 * calling thread's stack. It also adds a listener to the Flight Recorder.
 */
public final class ClassLoaderLeakGuard {
    private static final String JFR_PROPERTY = "io.netty.jfr.enabled";

    /** A task that opens a server port or a client. */
    public interface Opening<T> {
        T open() throws IOException;
    }

    private ClassLoaderLeakGuard() {}

    /**
     * Opens a port or a client on a new thread, and waits for the result. Opening initializes most of Netty. On the
     * caller's thread, that initialization could leak the application's class loader.
     */
    public static <T> T open(Opening<T> opening) throws IOException {
        CompletableFuture<T> opened = new CompletableFuture<>();
        Runnable task = () -> {
            try {
                initializeNettyWithoutJfr();
                opened.complete(opening.open());
            } catch (Throwable thrown) {
                opened.completeExceptionally(new CompletionException(thrown));
            }
        };
        DaemonThreadFactory.named("coracle-open").newThread(task).start();
        try {
            return opened.join();
        } catch (CompletionException e) {
            Throwable thrown = e.getCause();
            if (thrown instanceof IOException failure) {
                throw failure;
            } else if (thrown instanceof LinkageError failure) {
                throw LinkageErrors.explain(failure);
            } else if (thrown instanceof Error failure) {
                throw failure;
            }
            throw thrown instanceof RuntimeException failure ? failure : e;
        }
    }

    /**
     * Keeps Netty's allocators from adding a listener to the Flight Recorder, which would hold Netty's class loader
     * forever. Netty reads the property only once.
     */
    private static synchronized void initializeNettyWithoutJfr() {
        boolean isPermanent = ClassLoader.getSystemClassLoader().equals(ByteBufAllocator.class.getClassLoader());
        if (!isPermanent && System.getProperty(JFR_PROPERTY) == null) {
            System.setProperty(JFR_PROPERTY, "false");
            try {
                var unused = ByteBufAllocator.DEFAULT;
            } finally {
                System.clearProperty(JFR_PROPERTY);
            }
        }
    }

    /**
     * Runs a task on the calling thread, and then removes Netty's thread-local values unless the thread already had
     * some.
     */
    public static <T> T call(Supplier<T> work) {
        // Keep Netty's thread-local caches on Coracle's own threads. The caches make these threads faster, and cannot
        // leak, because the threads end when their member or client is closed.
        boolean keep = Thread.currentThread().getName().startsWith("coracle-") || FastThreadLocal.size() > 0;
        try {
            return work.get();
        } finally {
            if (!keep) {
                FastThreadLocal.removeAll();
            }
        }
    }

    /**
     * Runs a task without a result on the calling thread, and then removes Netty's thread-local values as {@link #call}
     * does.
     */
    public static void run(Runnable work) {
        var unused = call(() -> {
            work.run();
            return true;
        });
    }
}
