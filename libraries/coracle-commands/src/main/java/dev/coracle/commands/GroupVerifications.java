package dev.coracle.commands;

import dev.coracle.HostClient;
import dev.coracle.PlacementDetails;
import dev.coracle.Verification;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * Verifies groups in order. Small groups are verified concurrently, because most of their time is spent in a deliberate
 * delay. Large groups are verified alone, so that they do not compete for the hosts' memory and disks.
 */
final class GroupVerifications {
    private static final int MAX_GROUPS = 32;
    private static final long MAX_BYTES = 64 << 20;

    private final HostClient hosts;
    private final List<String> groups;
    private final Duration timeout;
    private final Map<String, PlacementDetails.Size> sizes;
    private final Map<String, CompletableFuture<Verification>> started = new HashMap<>();

    GroupVerifications(HostClient hosts, List<String> groups, Duration timeout) {
        this.hosts = hosts;
        this.groups = groups;
        this.timeout = timeout;
        sizes = groups.size() < 2
                ? Map.of()
                : hosts.placement()
                        .thenApply(placement -> placement.details().sizes())
                        .exceptionally(unavailable -> Map.of())
                        .join();
    }

    /** Waits for a group's verification. Must be called for each group in order. */
    Verification await(String group) {
        int first = groups.indexOf(group);
        long bytes = 0;
        for (String next : groups.subList(first, Math.min(groups.size(), first + MAX_GROUPS))) {
            PlacementDetails.Size size = sizes.get(next);
            bytes += size == null ? MAX_BYTES + 1 : Math.max(size.bytes(), size.heapBytes());
            if (bytes > MAX_BYTES && !next.equals(group)) {
                break;
            }
            var unused = started.computeIfAbsent(next, name -> hosts.verify(name, timeout));
        }
        return ClusterConnectionOptions.await(Objects.requireNonNull(started.remove(group)));
    }
}
