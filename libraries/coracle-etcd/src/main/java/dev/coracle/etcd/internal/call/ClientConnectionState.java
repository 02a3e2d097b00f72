package dev.coracle.etcd.internal.call;

/**
 * The state that all calls on one client connection share. It mainly tracks how much of each server-wide limit the
 * connection uses.
 */
public final class ClientConnectionState {
    /** The server-wide limits that all connections share. */
    static final class Capacity {
        private final ConcurrencyLimiter calls;
        private final ConcurrencyLimiter streams;
        private final ConcurrencyLimiter watches;
        private final RequestMemoryBudget callRequests;
        private final RequestMemoryBudget streamRequests;
        private final ResponseMemoryBudget responses;

        Capacity(ServerResourceLimits limits) {
            calls = new ConcurrencyLimiter(limits.calls());
            streams = new ConcurrencyLimiter(limits.streams());
            watches = new ConcurrencyLimiter(limits.watches());
            callRequests = new RequestMemoryBudget(limits.bufferedBytes());
            streamRequests = new RequestMemoryBudget(limits.bufferedBytes());
            responses = new ResponseMemoryBudget(2 * limits.responseBytes());
        }
    }

    final ConcurrencyLimiter.Share calls;
    final ConcurrencyLimiter.Share streams;
    final RequestMemoryBudget.Share callRequests;
    final RequestMemoryBudget.Share streamRequests;
    final ResponseMemoryBudget.Share responses;
    private final ConcurrencyLimiter.Share watches;

    /** Whether a health probe is in progress. Confined to the connection's event loop. */
    private boolean probing;

    ClientConnectionState(Capacity capacity) {
        calls = capacity.calls.new Share();
        streams = capacity.streams.new Share();
        watches = capacity.watches.new Share();
        callRequests = capacity.callRequests.new Share();
        streamRequests = capacity.streamRequests.new Share();
        responses = capacity.responses.new Share();
    }

    public ConcurrencyLimiter.Share watches() {
        return watches;
    }

    /** Records that the client has sent the read request with which an etcd client begins a health check. */
    public void beginProbe() {
        probing = true;
    }

    /** Marks the client's health check as finished, and returns whether one was in progress on this connection. */
    public boolean maybeEndProbe() {
        boolean begun = probing;
        probing = false;
        return begun;
    }
}
