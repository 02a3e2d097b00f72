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
 * Looks up host names. A look-up cannot be interrupted and may take minutes, so each has a thread of its own, and all who
 * ask for the same name meanwhile share it. Thread-safe.
 */
public final class HostLookups {
    /** Asks the JVM, whose cache of names belongs to the process as well. */
    public static final HostLookups SYSTEM = new HostLookups(HostLookups::askSystem);

    /** While this many names are being looked up, further ones count as unknown. */
    private static final int MAX_LOOKUPS = 256;

    private final ThreadFactory threads = DaemonThreads.shared("coracle-name");
    private final Function<String, List<InetAddress>> nameServer;

    /** Guarded by this. A name is a key exactly while a thread looks it up. */
    private final Map<String, List<CompletableFuture<List<InetAddress>>>> waiting = new HashMap<>();

    HostLookups(Function<String, List<InetAddress>> nameServer) {
        this.nameServer = nameServer;
    }

    /** The addresses of a host; none if it is unknown. Does not block. A caller that gives up cancels the future. */
    public synchronized CompletableFuture<List<InetAddress>> find(String host) {
        var futures = waiting.get(host);
        if (futures == null) {
            if (waiting.size() == MAX_LOOKUPS) {
                return CompletableFuture.completedFuture(List.of());
            }
            threads.newThread(() -> lookUp(host)).start();
            futures = new ArrayList<>();
            waiting.put(host, futures);
        }
        futures.removeIf(CompletableFuture::isDone);
        CompletableFuture<List<InetAddress>> future = new CompletableFuture<>();
        futures.add(future);
        return future;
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
