package dev.coracle.internal.requests.command;

import static dev.coracle.internal.foundation.bytes.WireFormat.REST;

import dev.coracle.Codec;
import dev.coracle.Consistency;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.requests.retry.LeaderTask;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.rpc.FollowerQuery;
import dev.coracle.internal.requests.rpc.MemberList;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.requests.rpc.Rpc.Purpose;
import dev.coracle.internal.requests.rpc.Rpc.Role;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.node.text.Reason;
import dev.coracle.node.transport.ForwardedRead;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Runs a query on the leader's state machine.
 *
 * @param query the encoded query, which is not written to the log
 * @param runner evaluates the query; null in a client
 * @param mayWait whether the query is a long poll; see {@link LeaderTask#mayWait}
 * @param sender the term of the follower that sends this attempt, or null if the query is sent without one
 */
public record QueryTask<R extends @Nullable Object>(
        byte[] query,
        Codec<R> results,
        @Nullable QueryRunner<?, R> runner,
        boolean mayWait,
        Consistency consistency,
        @Nullable FollowerQuery sender)
        implements StateMachineRequest<R> {
    public static final Rpc<byte[], byte[]> QUERY =
            Rpc.of(20, Role.CLIENT, Purpose.QUERY, REST, REST).retried(Rpc.Retry.ON_TIMEOUT);

    /** Lets the leader rely on its lease. */
    public static final Rpc<byte[], byte[]> LEASE_QUERY =
            Rpc.of(25, Role.CLIENT, Purpose.QUERY, REST, REST).retried(Rpc.Retry.ON_TIMEOUT);

    public static final Rpc<FollowerQuery, byte[]> FOLLOWER_QUERY =
            Rpc.of(26, Role.MEMBER, Purpose.QUERY, FollowerQuery.FORMAT, REST).retried(Rpc.Retry.ON_TIMEOUT);

    public QueryTask(
            byte[] query,
            Codec<R> results,
            @Nullable QueryRunner<?, R> runner,
            boolean mayWait,
            Consistency consistency) {
        this(query, results, runner, mayWait, consistency, null);
    }

    /** Creates a linearizable query. */
    public QueryTask(byte[] query, Codec<R> results, @Nullable QueryRunner<?, R> runner, boolean mayWait) {
        this(query, results, runner, mayWait, Consistency.LINEARIZABLE);
    }

    /** Returns this query as a linearizable one that carries its sender's term. */
    public QueryTask<R> sentBy(long follower, long term) {
        return new QueryTask<>(
                query, results, runner, mayWait, Consistency.LINEARIZABLE, new FollowerQuery(follower, term, query));
    }

    /**
     * Returns the failure for a query that has hung or crashed a member. The failure is not retryable, because the
     * query would harm the next leader too.
     */
    public static Failure notRepeated(String harm) {
        return ReplyCallbackFactory.failure(
                Failure.Kind.COMMAND_REFUSED,
                Reason.QUERY_NOT_RETRIED,
                "the query " + harm + Reason.QUERY_NOT_RETRIED.words()
                        + ". Make it faster, or answer it on another thread with queryAsync");
    }

    @Override
    public boolean isRepeatedAsQuery() {
        return true;
    }

    @Override
    public boolean isSlowAt(MemberList member) {
        return member.slowQuery() == MemberList.fingerprint(query);
    }

    @Override
    public Rpc<?, ?> rpc() {
        if (sender != null) {
            return FOLLOWER_QUERY;
        }
        return consistency == Consistency.LEASE ? LEASE_QUERY : QUERY;
    }

    /** Falls back to a linearizable query if the local replica has failed. */
    @Override
    public @Nullable LeaderTask<R> substituteAfter(Failure failure) {
        boolean fallsBack = consistency == Consistency.STALE && failure.reason() == Reason.LOCAL_REPLICA_FAILED;
        return fallsBack ? new QueryTask<>(query, results, runner, mayWait) : null;
    }

    @Override
    public boolean isReadOnly() {
        return true;
    }

    @Override
    public boolean isBundled() {
        return !mayWait;
    }

    @Override
    public void write(ByteWriter out) {
        if (sender != null) {
            FOLLOWER_QUERY.request().write(sender, out);
        } else {
            out.rest(query);
        }
    }

    @Override
    public void perform(LeaderTaskContext local, long deadlineNanos, Reply<R> reply) {
        QueryRunner<?, R> machine = Objects.requireNonNull(runner, "a client does not lead");
        long term = local.node().view().term();
        Reply<Long> run = ReplyCallbackFactory.onDone(reply, index -> machine.run(query, term, deadlineNanos, reply));
        if (sender != null) {
            local.node().read(deadlineNanos, new ForwardedRead(sender.follower(), sender.term(), run));
        } else if (consistency == Consistency.LEASE) {
            local.node().leaseRead(deadlineNanos, run);
        } else {
            local.node().read(deadlineNanos, run);
        }
    }
}
