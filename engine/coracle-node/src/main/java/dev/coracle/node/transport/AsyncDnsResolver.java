package dev.coracle.node.transport;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadFactory;
import java.util.function.Function;

/**
 * Resolves host names without blocking the caller. A DNS lookup cannot be interrupted and may take minutes, so each one
 * gets its own thread. Concurrent requests for the same name share one lookup. Thread-safe.
 */
public final class AsyncDnsResolver {
    /** The instance that uses the JVM's resolver. It is shared by the whole process, like the JVM's DNS cache. */
    public static final AsyncDnsResolver SYSTEM =
            new AsyncDnsResolver(DaemonThreadFactory.shared("coracle-name"), AsyncDnsResolver::askSystem);

    /** The maximum number of concurrent lookups. Beyond it, further names are reported as unknown. */
    private static final int MAX_LOOKUPS = 256;

    private final ThreadFactory threads;
    private final Function<String, List<InetAddress>> nameServer;

    /**
     * The futures that wait for each host name. A name is in the map exactly while a thread looks it up. Guarded by
     * this.
     */
    private final Map<String, List<CompletableFuture<List<InetAddress>>>> waiting = new HashMap<>();

    AsyncDnsResolver(ThreadFactory threads, Function<String, List<InetAddress>> nameServer) {
        this.threads = threads;
        this.nameServer = nameServer;
    }

    /**
     * Returns a future for a host's addresses, which are empty if the host is unknown or no thread can be started for
     * the lookup. A caller that stops waiting should cancel the future.
     */
    public synchronized CompletableFuture<List<InetAddress>> find(String host) {
        var futures = waiting.get(host);
        if (futures == null) {
            if (waiting.size() == MAX_LOOKUPS || !tryStartLookup(host)) {
                return CompletableFuture.completedFuture(List.of());
            }
            futures = new ArrayList<>();
            waiting.put(host, futures);
        }
        futures.removeIf(CompletableFuture::isDone);
        CompletableFuture<List<InetAddress>> future = new CompletableFuture<>();
        futures.add(future);
        return future;
    }

    private boolean tryStartLookup(String host) {
        try {
            threads.newThread(() -> lookUp(host)).start();
            return true;
        } catch (OutOfMemoryError noThread) {
            return false;
        }
    }

    private void lookUp(String host) {
        List<InetAddress> found = List.of();
        try {
            found = nameServer.apply(host);
        } finally {
            for (var future : takeWaiting(host)) {
                future.complete(found);
            }
        }
    }

    private synchronized List<CompletableFuture<List<InetAddress>>> takeWaiting(String host) {
        return Objects.requireNonNull(waiting.remove(host));
    }

    private static List<InetAddress> askSystem(String host) {
        try {
            return List.of(InetAddress.getAllByName(host));
        } catch (UnknownHostException e) {
            return List.of();
        }
    }
}
