package dev.coracle.transport.grpc.internal.support;

import dev.coracle.node.transport.DaemonThreads;
import io.grpc.LoadBalancerProvider;
import io.grpc.LoadBalancerRegistry;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Verifies that the gRPC and Netty artifacts on the application's class path work together. Their versions may be
 * mixed, and an uber JAR has lost the manifests that state them. So unless the versions are exactly those that Coracle
 * depends on, this class makes a test call.
 */
public final class Libraries {
    private static final long TIMEOUT_SECONDS = 30;

    // Guarded by the class's lock. A successful server check implies a successful client check.
    private static boolean canCall;
    private static boolean canServe;

    private Libraries() {}

    /**
     * Called before gRPC is used.
     *
     * @param serving whether a port will be opened
     * @throws IllegalStateException if the libraries do not work together, with their versions and the remedy
     */
    public static synchronized void prepare(boolean serving) {
        if (serving ? canServe : canCall) {
            return;
        }
        Throwable failure = check(serving);
        // A server does not report a LinkageError to its caller, so other failures count too. They count only with
        // mixed versions, because the application's interceptors may also reject the call.
        if (failure != null
                && (linkageErrorIn(failure) != null || LibraryVersions.find().isMixed())) {
            throw explain(failure);
        }
        canCall = true;
        canServe = serving;
    }

    /**
     * Runs the compatibility check, and returns its failure or null. It uses a dedicated thread, because the libraries'
     * static fields retain the stack on which they are initialized.
     */
    private static @Nullable Throwable check(boolean serving) {
        CompletableFuture<Void> outcome = new CompletableFuture<>();
        ScheduledThreadPoolExecutor threads =
                new ScheduledThreadPoolExecutor(2, DaemonThreads.shared("coracle-grpc-check"));
        try {
            var unused = threads.schedule(
                    () -> outcome.completeExceptionally(
                            new TimeoutException("a call within this process got no answer")),
                    TIMEOUT_SECONDS,
                    TimeUnit.SECONDS);
            threads.execute(() -> {
                try {
                    registerBalancer();
                    // Initialize this class here. It retains its initializing stack, and might otherwise be initialized
                    // on an application thread.
                    Objects.requireNonNull(ImmediateEventExecutor.INSTANCE);
                    if (LibraryVersions.find().areOurs()) {
                        outcome.complete(null);
                    } else {
                        Rehearsal.run(serving, outcome);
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

    /** The first {@link LinkageError} among a failure and its causes. */
    public static @Nullable Throwable linkageErrorIn(@Nullable Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .filter(LinkageError.class::isInstance)
                .findFirst()
                .orElse(null);
    }

    /** Adds the libraries' versions and the remedy to a failure. */
    public static IllegalStateException explain(Throwable failure) {
        Throwable cause = Objects.requireNonNullElse(linkageErrorIn(failure), failure);
        return new IllegalStateException(LibraryVersions.find().explain(cause), cause);
    }
}
