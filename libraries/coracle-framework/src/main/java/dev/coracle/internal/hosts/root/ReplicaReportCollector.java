package dev.coracle.internal.hosts.root;

import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.status.HostStatusRpc;
import dev.coracle.internal.management.status.ReplicaReport;
import dev.coracle.internal.requests.local.GroupAddressBook;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongFunction;

/**
 * Asks several hosts for the status of their replicas. It uses an RPC that all Coracle releases support. Thread-safe.
 *
 * @param own given a deadline, returns the status reports of this host's own replicas
 */
public record ReplicaReportCollector(
        long host,
        LongFunction<CompletableFuture<List<ReplicaReport>>> own,
        GroupAddressBook contacts,
        Caller caller,
        MemberTiming timing) {

    /** The reports of the hosts that responded, by host ID and then by the group's cluster ID. */
    public record Answers(Map<Long, Map<Long, ReplicaReport>> hosts) {

        /** Returns the reports for one group, by host ID. */
        public Map<Long, ReplicaReport> of(GroupMetadata group) {
            Map<Long, ReplicaReport> found = new TreeMap<>();
            hosts.forEach((id, reports) ->
                    Optional.ofNullable(reports.get(group.clusterId())).ifPresent(report -> found.put(id, report)));
            return found;
        }
    }

    /** Asks the given hosts for their reports. The future completes within the timeout, and never fails. */
    public CompletableFuture<Answers> ask(List<Long> hosts, Duration timeout) {
        Map<Long, Map<Long, ReplicaReport>> answers = new ConcurrentHashMap<>();
        return CompletableFuture.allOf(hosts.stream()
                        .map(id -> ask(id, timeout).thenAccept(reports -> answers.put(id, byClusterId(reports))))
                        .toArray(CompletableFuture<?>[]::new))
                .handle((all, someAreSilent) -> new Answers(answers));
    }

    private CompletableFuture<List<ReplicaReport>> ask(long id, Duration timeout) {
        return id == host
                ? own.apply(timing.nanoTime() + timeout.toNanos())
                : HostStatusRpc.ask(caller, 0, id, contacts.addressOrEmpty(id), timeout)
                        .thenApply(HostStatusRpc.Content::replicas);
    }

    private static Map<Long, ReplicaReport> byClusterId(List<ReplicaReport> reports) {
        Map<Long, ReplicaReport> found = new HashMap<>();
        reports.forEach(report -> found.put(report.status().clusterId(), report));
        return found;
    }
}
