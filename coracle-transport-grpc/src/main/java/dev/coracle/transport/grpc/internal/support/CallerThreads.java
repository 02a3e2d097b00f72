package dev.coracle.transport.grpc.internal.support;

import dev.coracle.node.transport.DaemonThreads;
import io.netty.util.concurrent.FastThreadLocal;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;

/**
 * Keeps Netty from leaking an application's class loader through the thread that calls Coracle. Netty leaves
 * thread-local values on that thread, which may belong to a container, and keeps exceptions with that thread's stack in
 * static fields.
 */
public final class CallerThreads {
    /** Opens a port or a client. */
    public interface Opening<T> {
        T open() throws IOException;
    }

    private CallerThreads() {}

    /**
     * Opens a port or a client on a dedicated thread, and waits for the result. A separate thread is used because
     * opening initializes most of Netty.
     */
    public static <T> T open(Opening<T> opening) throws IOException {
        CompletableFuture<T> opened = new CompletableFuture<>();
        Runnable task = () -> {
            try {
                opened.complete(opening.open());
            } catch (Throwable thrown) {
                opened.completeExceptionally(new CompletionException(thrown));
            }
        };
        DaemonThreads.named("coracle-open").newThread(task).start();
        try {
            return opened.join();
        } catch (CompletionException e) {
            Throwable thrown = e.getCause();
            if (thrown instanceof IOException failure) {
                throw failure;
            } else if (thrown instanceof LinkageError failure) {
                throw Libraries.explain(failure);
            } else if (thrown instanceof Error failure) {
                throw failure;
            }
            throw thrown instanceof RuntimeException failure ? failure : e;
        }
    }

    /**
     * Runs a task on the calling thread, and then removes Netty's thread-local values unless the thread already had
     * some.
     */
    public static <T> T call(Supplier<T> work) {
        // Coracle's own threads end with their member or client, and are faster with Netty's caches.
        boolean keep = Thread.currentThread().getName().startsWith("coracle-") || FastThreadLocal.size() > 0;
        try {
            return work.get();
        } finally {
            if (!keep) {
                FastThreadLocal.removeAll();
            }
        }
    }

    /** Like {@link #call}, without a result. */
    public static void run(Runnable work) {
        var unused = call(() -> {
            work.run();
            return true;
        });
    }
}
