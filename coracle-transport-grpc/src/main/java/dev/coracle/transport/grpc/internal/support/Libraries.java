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
 * Makes sure that gRPC and Netty work as the application has assembled them. Their parts may have different versions, of
 * which some work together and some do not, and a single jar has lost their manifests. Unless they are exactly
 * those that Coracle brings, a call is therefore tried.
 */
public final class Libraries {
    private static final long TIMEOUT_SECONDS = 30;

    // Guarded by the class. A check for serving includes that for calling.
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
        // A server does not tell its caller of a LinkageError. But interceptors of the application may refuse a call
        // too.
        if (failure != null
                && (linkageErrorIn(failure) != null || LibraryVersions.find().isMixed())) {
            throw explain(failure);
        }
        canCall = true;
        canServe = serving;
    }

    /** Runs on a thread of its own, because the libraries' static fields keep the stack on which they are initialized. */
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
                    // Keeps such a stack, and may otherwise be initialized on a thread of the application.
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

    /** gRPC finds its default balancer through a service file, which packers of a single jar overwrite or drop. */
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
