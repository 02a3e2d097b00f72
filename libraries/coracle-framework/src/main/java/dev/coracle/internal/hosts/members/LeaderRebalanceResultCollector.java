package dev.coracle.internal.hosts.members;

import dev.coracle.internal.assembly.member.ProcessWideServices;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.hosts.client.HostRpcs;
import dev.coracle.internal.requests.retry.RetryingRequest;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Combines the results from local groups and other hosts into the reply to one request to balance leaders. Thread-safe.
 */
public final class LeaderRebalanceResultCollector {
    private final int parts;
    private final Reply<Integer> reply;

    // The fields below are guarded by this object's lock. They no longer change once all results have arrived.
    private int ended;
    private int moved;
    private int failed;
    private @Nullable String firstFailure;

    /**
     * Creates an empty result.
     *
     * @param parts the number of groups and hosts whose results are expected
     */
    public LeaderRebalanceResultCollector(int parts, Reply<Integer> reply) {
        this.parts = parts;
        this.reply = reply;
    }

    public void balance(List<HostedMembershipProtocol> groups, long deadlineNanos) {
        if (parts == 0) {
            reply.done(0);
        }
        for (HostedMembershipProtocol group : groups) {
            group.balance(
                    deadlineNanos,
                    ReplyCallbackFactory.of(
                            hasMoved -> end(hasMoved ? 1 : 0, null),
                            failure -> end(0, "\"" + group.metadata().name() + "\": " + failure.text())));
        }
    }

    /**
     * Asks another host to rebalance the leadership of the groups that it leads. Groups that run on every host are not
     * included. If the host is unreachable, it is assumed to lead no group, and no error is reported.
     */
    public void ask(ProcessWideServices root, long host, long leftNanos) {
        String address = root.contacts().addressOrEmpty(host);
        long nanos = RetryingRequest.forwardedTimeout(leftNanos);
        var request = new HostRpcs.Balance(RetryingRequest.forwardedTimeout(nanos), true);
        var unused = HostRpcs.BALANCE_LEADERS
                .call(root.caller(), 0, address, request, Duration.ofNanos(nanos))
                .whenComplete((count, error) -> end(
                        error == null ? count : 0,
                        error == null || RpcClientUtils.foundNoConnection(error)
                                ? null
                                : "those of " + MemberIds.hostNameOf(host) + ": " + RpcClientUtils.text(error)));
    }

    private void end(int count, @Nullable String failure) {
        synchronized (this) {
            moved += count;
            failed += failure == null ? 0 : 1;
            firstFailure = firstFailure == null ? failure : firstFailure;
            if (++ended < parts) {
                return;
            }
        }
        if (failed == 0) {
            reply.done(moved);
        } else {
            reply.failed(ReplyCallbackFactory.failure(
                    Failure.Kind.UNKNOWN,
                    moved + " leaders have moved, but " + failed + " of " + parts
                            + " groups could not be balanced, such as " + firstFailure));
        }
    }
}
