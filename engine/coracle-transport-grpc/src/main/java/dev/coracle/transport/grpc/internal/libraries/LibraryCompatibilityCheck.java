package dev.coracle.transport.grpc.internal.libraries;

import dev.coracle.node.transport.DaemonThreadFactory;
import dev.coracle.transport.tcp.internal.support.LinkageErrors;
import io.grpc.LoadBalancerProvider;
import io.grpc.LoadBalancerRegistry;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Verifies that the gRPC and Netty artifacts on the application's class path work together. Unless their versions are
 * known to be exactly those that Coracle depends on, this class makes a test call. Comparing versions alone is not
 * enough, because an uber JAR lacks the manifests that state them.
 */
public final class LibraryCompatibilityCheck {
    private static final long TIMEOUT_SECONDS = 30;

    // Whether the libraries have been verified for client use (canCall) and for server use (canServe). Verifying server
    // use also verifies client use. Guarded by the class's lock.
    private static boolean canCall;
    private static boolean canServe;

    private LibraryCompatibilityCheck() {}

    /**
     * Verifies that the gRPC and Netty libraries work together. Call this before using gRPC.
     *
     * @param serving whether a port will be opened
     * @throws IllegalStateException if they do not; the message gives their versions and the remedy
     */
    public static synchronized void prepare(boolean serving) {
        if (serving ? canServe : canCall) {
            return;
        }
        LinkageErrors.explainWith(cause -> LibraryVersions.find().explain(cause));
        if (LibraryVersions.find().isTooOld()) {
            throw LinkageErrors.explain(
                    new IllegalStateException("Coracle needs gRPC " + LibraryVersions.MIN_GRPC + " or later"));
        }
        Throwable failure = check(serving);
        // Throw if the test call failed with a LinkageError. If the libraries' versions do not match, throw for any
        // failure, because a LinkageError on the server reaches the client as an ordinary failure. Ignore all other
        // failures, because the application's interceptors may simply have rejected the test call.
        if (failure != null
                && (LinkageErrors.in(failure) != null || LibraryVersions.find().isMixed())) {
            throw LinkageErrors.explain(failure);
        }
        canCall = true;
        canServe = serving;
    }

    /**
     * Checks that the gRPC and Netty libraries work together, and returns the failure or null. The check runs on its
     * own thread, because the libraries keep stack traces from their initialization in static fields, which could leak
     * the caller's class loader.
     */
    private static @Nullable Throwable check(boolean serving) {
        CompletableFuture<Void> outcome = new CompletableFuture<>();
        ScheduledThreadPoolExecutor threads =
                new ScheduledThreadPoolExecutor(2, DaemonThreadFactory.shared("coracle-grpc-check"));
        try {
            var unused = threads.schedule(
                    () -> outcome.completeExceptionally(
                            new TimeoutException("a call within this process got no answer")),
                    TIMEOUT_SECONDS,
                    TimeUnit.SECONDS);
            threads.execute(() -> {
                try {
                    registerBalancer();
                    // Force ImmediateEventExecutor to initialize on this dedicated thread. The class keeps a stack
                    // trace from its initialization. A stack trace from an application thread could leak the
                    // application's class loader.
                    Objects.requireNonNull(ImmediateEventExecutor.INSTANCE);
                    if (LibraryVersions.find().areOurs()) {
                        outcome.complete(null);
                    } else {
                        GrpcSelfCheck.run(serving, outcome);
                    }
                } catch (Throwable thrown) {
                    outcome.completeExceptionally(thrown);
                }
            });
            return outcome.handle((done, failure) -> failure).join();
        } finally {
            threads.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
            threads.shutdown();
        }
    }

    /**
     * Registers gRPC's default load balancer if it is missing. gRPC finds it through a service file, which uber JAR
     * tools may overwrite or drop.
     */
    private static void registerBalancer() throws ReflectiveOperationException {
        LoadBalancerRegistry registry = LoadBalancerRegistry.getDefaultRegistry();
        if (registry.getProvider("pick_first") == null) {
            registry.register(Class.forName("io.grpc.internal.PickFirstLoadBalancerProvider")
                    .asSubclass(LoadBalancerProvider.class)
                    .getConstructor()
                    .newInstance());
        }
    }
}
