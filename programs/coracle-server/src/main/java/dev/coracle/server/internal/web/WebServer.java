package dev.coracle.server.internal.web;

import dev.coracle.node.transport.FileDescriptorCounter;
import dev.coracle.node.transport.HostPort;
import dev.coracle.server.internal.base.ServerLoggers;
import io.javalin.Javalin;
import io.javalin.config.JavalinConfig;
import io.javalin.config.RoutesConfig;
import io.javalin.util.JavalinLogger;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.function.Consumer;
import org.eclipse.jetty.http.UriCompliance;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.NetworkConnectionLimit;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.handler.ErrorHandler;
import org.eclipse.jetty.server.handler.GracefulHandler;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP server that limits its connections, its threads and the length of a URL. Excess connections wait in the
 * operating system's accept queue.
 */
final class WebServer implements AutoCloseable {
    /**
     * The maximum total size of a request's URL and headers, in bytes. It is large because a value may be sent in the
     * URL, where each percent-encoded byte takes three bytes.
     */
    static final int MAX_HEADER_BYTES = 64 << 10;

    private static final int MAX_CONNECTIONS = 1_024;
    private static final int MAX_THREADS = 16;
    private static final int IDLE_THREAD_MILLIS = 60_000;
    private static final long STOP_MILLIS = 5_000;

    private final Javalin javalin;

    static {
        // Turn off Javalin's logger, because it prints a stack trace even for exceptions that Javalin throws to its
        // caller. Failed requests are logged by the HttpErrorMapper class instead.
        JavalinLogger.enabled = false;
    }

    private WebServer(Javalin javalin) {
        this.javalin = javalin;
    }

    /**
     * Listens at {@code address}, and serves the routes that {@code routes} adds.
     *
     * @throws IOException if it cannot listen there
     */
    static WebServer start(HostPort address, int maxBodyBytes, Consumer<RoutesConfig> routes) throws IOException {
        try {
            Javalin javalin = Javalin.create(config -> {
                configure(config, maxBodyBytes);
                routes.accept(config.routes);
            });
            return new WebServer(javalin.start(address.host(), address.port()));
        } catch (RuntimeException e) {
            // Javalin has already stopped, and has wrapped the bind exception several times.
            throw new IOException(address + ": " + root(e).getMessage(), e);
        }
    }

    int port() {
        return javalin.port();
    }

    /** Stops listening, and waits briefly for the requests in progress. */
    @Override
    public void close() {
        try {
            javalin.stop();
        } catch (RuntimeException e) {
            // Only log this. The member has already stopped, so the remaining requests could not have been served
            // anyway.
            ServerLoggers.WEB.warn("Some requests were aborted: {}", root(e).toString());
        }
    }

    private static void configure(JavalinConfig config, int maxBodyBytes) {
        config.startup.showJavalinBanner = false;
        config.startup.showOldJavalinVersionWarning = false;
        config.startup.startupWatcherEnabled = false;
        config.http.maxRequestSize = (long) maxBodyBytes;
        config.http.prefer405over404 = true;
        config.router.ignoreTrailingSlashes = false;
        config.router.javaLangErrorHandler((response, error) -> {
            response.setStatus(500);
            ServerLoggers.WEB.error("A request failed", error);
        });
        // The pool's queue needs no limit of its own, because connections are limited and each has at most one task in
        // the queue.
        QueuedThreadPool threads = new QueuedThreadPool(MAX_THREADS, MAX_THREADS / 4, IDLE_THREAD_MILLIS);
        threads.setName("web");
        config.jetty.threadPool = threads;
        config.jetty.modifyHttpConfiguration(WebServer::configureHttp);
        config.jetty.modifyServer(WebServer::configureServer);
    }

    private static void configureHttp(HttpConfiguration http) {
        http.setRequestHeaderSize(MAX_HEADER_BYTES);
        http.setSendServerVersion(false);
        // Turn off Jetty's URI checks, so that a value in the path may contain "..", "%2F" or ";". Those checks protect
        // file paths and servlet contexts. This server has neither, and matches routes on the raw path.
        http.setUriCompliance(UriCompliance.UNSAFE);
    }

    private static void configureServer(Server server) {
        // Leave file descriptors for the Raft port, which uses up to half of them, and for the log.
        int maxConnections = Math.min(MAX_CONNECTIONS, FileDescriptorCounter.free() / 4);
        server.addBean(new NetworkConnectionLimit(maxConnections, server));
        ErrorHandler errors = new BadMessages();
        errors.setShowStacks(false);
        errors.setShowCauses(false);
        errors.setDefaultResponseMimeType("text/plain");
        server.setErrorHandler(errors);
        server.insertHandler(new GracefulHandler());
        server.setStopTimeout(STOP_MILLIS);
    }

    /** Answers a malformed message, which Jetty refuses before it reaches a route, with one line of text. */
    private static final class BadMessages extends ErrorHandler {
        @Override
        protected void writeErrorPlain(
                Request request, PrintWriter out, int code, @Nullable String message, @Nullable Throwable cause) {
            boolean tooLong = code == 414 || code == 431;
            out.print(
                    tooLong
                            ? "the URL and the headers must have at most " + MAX_HEADER_BYTES + " bytes"
                            : "malformed request: " + message);
        }
    }

    private static Throwable root(Throwable failure) {
        Throwable root = failure;
        while (root.getCause() != null) {
            root = root.getCause();
        }
        return root;
    }
}
