package dev.coracle.internal.management.client;

import dev.coracle.Member;
import dev.coracle.MemberReport;
import dev.coracle.RaftException;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.management.client.ClientClusterMembershipTracker.MembersReply;
import dev.coracle.internal.requests.retry.PendingRequestTracker;
import dev.coracle.internal.requests.retry.RetryingRequest;
import dev.coracle.internal.requests.rpc.MemberRpcs;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.internal.requests.version.RaiseMinimumVersionTask;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Raises a cluster's minimum version for an operator. The leader of a hosted group learns that version from its own
 * host's replica of the root group, so the request also waits until the hosts have applied it.
 *
 * <p>Members accept a requirement from any client, because a client's command may need one. The operator's role is
 * therefore confirmed first.
 *
 * @param usesTls whether this process has a certificate, which may have a role
 */
public record VersionRequirementClient(PendingRequestTracker requests, MemberAdminClient calls, boolean usesTls) {
    public CompletableFuture<@Nullable Void> require(int level, int applicationVersion) {
        RaiseMinimumVersionTask task = RaiseMinimumVersionTask.ofOperator(level, applicationVersion);
        return requests.withoutResult(reply -> {
            if (!usesTls) {
                send(task, reply);
                return;
            }
            var unused = calls.checkAdministrator().whenComplete((confirmed, error) -> {
                if (error == null) {
                    send(task, reply);
                } else if (RpcClientUtils.cause(error) instanceof RaftException refusal
                        && refusal.kind() == RaftException.Kind.REFUSED) {
                    reply.failed(ReplyCallbackFactory.refused(RpcClientUtils.text(error)));
                } else {
                    reply.failed(ReplyCallbackFactory.failure(
                            Failure.Kind.TIMED_OUT,
                            "no member has confirmed the caller's role (" + RpcClientUtils.text(error)
                                    + "); retry the request"));
                }
            });
        });
    }

    private void send(RaiseMinimumVersionTask task, Reply<VoidResult> reply) {
        new RetryingRequest<>(
                        requests.route(),
                        task,
                        requests.deadline(calls.timeout()),
                        ReplyCallbackFactory.onDone(reply, committed -> awaitHosts(reply)))
                .begin();
    }

    private void awaitHosts(Reply<VoidResult> reply) {
        if (!calls.isClusterOfHosts()) {
            reply.done(VoidResult.DONE);
            return;
        }
        // Each of the three steps has its own timeout.
        var unused = calls.run(
                        calls.timeout().multipliedBy(3),
                        () -> calls.find()
                                .thenCompose(
                                        hosts -> calls.reports(hosts).thenCompose(reports -> awaitAll(hosts, reports))))
                .whenComplete((applied, error) -> {
                    if (error == null) {
                        reply.done(VoidResult.DONE);
                    } else {
                        reply.failed(ReplyCallbackFactory.failure(
                                Failure.Kind.TIMED_OUT,
                                "the cluster requires the version, but not every host has applied the requirement yet ("
                                        + RpcClientUtils.text(error) + "); retry the request"));
                    }
                });
    }

    private CompletableFuture<VoidResult> awaitAll(MembersReply hosts, List<MemberReport> reports) {
        long commit = reports.stream().mapToLong(MemberReport::commit).max().orElse(0);
        return CompletableFuture.allOf(reports.stream()
                        .map(report -> awaitApplied(hosts.clusterId(), report, commit))
                        .toArray(CompletableFuture[]::new))
                .thenApply(done -> VoidResult.DONE);
    }

    private CompletableFuture<Long> awaitApplied(long clusterId, MemberReport report, long index) {
        Member host = report.member();
        Duration timeout = calls.timeout();
        var request = MemberRpcs.AwaitApplied.at(host.id(), index, RetryingRequest.forwardedTimeout(timeout.toNanos()));
        CompletableFuture<Long> applied = calls.call(clusterId, host.address(), MemberRpcs.AWAIT_APPLIED, request);
        // Repeating an earlier requirement must succeed while a host is down.
        return report.silence().isEmpty() ? applied : applied.exceptionally(error -> 0L);
    }
}
