package dev.coracle.internal.requests.version;

import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.requests.retry.LeaderRequestRouter;
import dev.coracle.internal.requests.retry.RetryingRequest;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Allows a command to be sent only if every member runs a version that can apply it. The check runs on each client or
 * member that handles the command, not just on the leader, because an older leader does not know what a newer command
 * requires. Thread-safe.
 */
public final class CommandVersionGate {
    private final LeaderRequestRouter route;
    private final RaiseMinimumVersionTask.Leader leader;
    private final LongSupplier clusterId;
    private final @Nullable MemberVersionProvider members;

    /**
     * The minimum version that a cluster requires of its members, as confirmed by its leader. The version never
     * decreases within one cluster. The cluster ID is stored with it, because a restored cluster has a new ID and may
     * require a lower version.
     */
    private record Confirmed(long clusterId, CompatibilityVersion version) {}

    private volatile Confirmed confirmed = new Confirmed(0, CompatibilityVersion.NONE);

    private CommandVersionGate(
            LeaderRequestRouter route,
            RaiseMinimumVersionTask.Leader leader,
            LongSupplier clusterId,
            @Nullable MemberVersionProvider members) {
        this.route = route;
        this.leader = leader;
        this.clusterId = clusterId;
        this.members = members;
    }

    public static CommandVersionGate ofMember(
            LeaderRequestRouter route, RaiseMinimumVersionTask.Leader raise, MemberVersionProvider members) {
        return new CommandVersionGate(route, raise, () -> 0, members);
    }

    public static CommandVersionGate ofClient(LeaderRequestRouter route, LongSupplier clusterId) {
        return new CommandVersionGate(route, RaiseMinimumVersionTask.OF_CLIENT, clusterId, null);
    }

    /** Returns the task for another process's request to raise the minimum version that all members must run. */
    public RaiseMinimumVersionTask taskFor(CompatibilityVersion version) {
        return new RaiseMinimumVersionTask(version, leader);
    }

    /**
     * Returns the minimum version that the cluster is known to require. The leader may have confirmed a higher version
     * than this member has applied.
     */
    public CompatibilityVersion required() {
        return members == null ? confirmed.version : members.required().max(confirmed.version);
    }

    /**
     * Runs {@code send} once all members are known to support {@code needed}. Otherwise fails {@code reply} with an
     * outcome that says that the command was not applied. Does not block.
     */
    public void pass(CompatibilityVersion needed, long deadlineNanos, Reply<?> reply, Runnable send) {
        Confirmed known = confirmed;
        long cluster = clusterId.getAsLong();
        if (needed.isNone()
                || (known.clusterId == cluster && known.version.covers(needed))
                || (members != null && members.required().covers(needed))) {
            send.run();
        } else {
            Reply<VoidResult> required = ReplyCallbackFactory.of(
                    done -> {
                        confirm(cluster, needed);
                        send.run();
                    },
                    failure -> reply.failed(forCommand(needed, failure)));
            new RetryingRequest<>(route, new RaiseMinimumVersionTask(needed, leader), deadlineNanos, required).begin();
        }
    }

    private synchronized void confirm(long cluster, CompatibilityVersion version) {
        confirmed = new Confirmed(cluster, confirmed.clusterId == cluster ? confirmed.version.max(version) : version);
    }

    /**
     * Converts the failure of a request to raise the cluster's minimum version into a failure of the command that
     * needed that version. The result always says that the command was not applied, because the command itself was
     * never sent.
     */
    private static Failure forCommand(CompatibilityVersion needed, Failure failure) {
        return failure.certainty() == Failure.Certainty.UNKNOWN
                ? refusal(needed, "the leader has not confirmed it (" + failure.text() + ")", "Try again")
                : failure;
    }

    /**
     * Returns the failure for a command whose version not all members have confirmed. The failure's kind is
     * {@code REFUSED_TRANSFER}, although no leadership transfer is involved. That kind is reused because all Coracle
     * releases handle it in the desired way: they immediately report a retryable refusal to the application.
     */
    static Failure refusal(CompatibilityVersion needed, String obstacles, String advice) {
        return ReplyCallbackFactory.failure(
                Failure.Kind.REFUSED_TRANSFER,
                needed.features() + " need the support of every member, but " + obstacles + ". " + advice);
    }
}
