package dev.coracle.internal.management.raftify;

import dev.coracle.internal.requests.retry.NonCoracleLeaderRequestForwarder;
import dev.coracle.internal.requests.retry.RetryingRequest;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.transport.tcp.CallException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Remembers which members run the Rust library raftify instead of Coracle, and forwards requests to such a member while
 * it is the leader.
 */
public final class RaftifyLeaderRequestForwarder implements NonCoracleLeaderRequestForwarder {
    /** Creates the proxy for a leader that runs raftify. */
    public interface Leaders {
        RaftifyLeaderProxy at(long id, String address);
    }

    private final Leaders leaders;

    /**
     * The addresses of the nodes that are known to run raftify instead of Coracle. The set is cleared when the leader
     * changes.
     */
    private final Set<String> addresses = ConcurrentHashMap.newKeySet();

    public RaftifyLeaderRequestForwarder(Leaders leaders) {
        this.leaders = leaders;
    }

    @Override
    public boolean forward(RetryingRequest<?> attempt, long leader, String address) {
        if (!addresses.contains(address)) {
            return false;
        }
        leaders.at(leader, address).perform(attempt.task(), attempt.deadlineNanos(), attempt);
        return true;
    }

    @Override
    public boolean recognize(Throwable error, String address) {
        if (!RpcClientUtils.is(CallException.Kind.UNKNOWN_METHOD, error)) {
            return false;
        }
        // Return true even if a concurrent request has already recorded that this address runs raftify. The current
        // request must still be resent in raftify's protocol.
        addresses.add(address);
        return true;
    }

    void forgetAll() {
        addresses.clear();
    }
}
