package dev.coracle.internal.hosts.client;

import dev.coracle.HostStatus;
import dev.coracle.StopCheck;
import dev.coracle.internal.foundation.base.AddressValidator;
import dev.coracle.internal.foundation.base.ApplicationKindCompatibility;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.hosts.status.HostStatusRpc;
import dev.coracle.internal.hosts.status.HostStopEvaluator;
import dev.coracle.internal.management.client.MemberAdminClient;
import dev.coracle.internal.management.status.SafeStopEvaluator;
import java.util.concurrent.CompletableFuture;

/** An operator's requests that need the status of the hosts' groups. Thread-safe. */
public record HostStatusClient(MemberAdminClient calls) {
    /**
     * Checks whether a member can be stopped safely, based on the status of all members and, for hosts, of all their
     * groups.
     */
    public CompletableFuture<StopCheck> canStop(long id) {
        return calls.run(
                calls.timeout(),
                () -> calls.find()
                        .thenCompose(found -> calls.reports(found)
                                .thenCompose(reports -> found.list().kind().equals(ApplicationKindCompatibility.HOST)
                                        ? HostStopEvaluator.ofHost(
                                                id,
                                                reports,
                                                host -> HostStatusRpc.ask(
                                                        calls.caller(),
                                                        found.clusterId(),
                                                        host.id(),
                                                        host.address(),
                                                        calls.timeout().dividedBy(3)))
                                        : CompletableFuture.completedFuture(SafeStopEvaluator.ofMember(id, reports)))));
    }

    /** Requests the status of one host and its groups, preferably from a host that knows a leader. */
    public CompletableFuture<HostStatus> hostStatus() {
        return calls.run(
                calls.timeout(), () -> calls.find().thenCompose(found -> askHost(found.clusterId(), found.address())));
    }

    public CompletableFuture<HostStatus> hostStatus(String address) {
        AddressValidator.require("address", address, 1);
        return calls.run(calls.timeout(), () -> calls.find().thenCompose(found -> askHost(found.clusterId(), address)));
    }

    private CompletableFuture<HostStatus> askHost(long clusterId, String address) {
        return MemberAdminClient.failingWithIoException(
                        calls.call(clusterId, address, HostStatusRpc.RPC, VoidResult.DONE))
                .thenApply(HostStatusRpc.Content::status);
    }
}
