package dev.coracle.etcd.internal.call;

/**
 * The state that all calls on one client connection share. It mainly tracks how much of each server-wide limit the
 * connection uses.
 */
public final class Connection {
    /** The server-wide limits that all connections share. */
    static final class Capacity {
        private final Places calls;
        private final Places streams;
        private final Places watches;
        private final Budget callRequests;
        private final Budget streamRequests;
        private final ResponseRoom responses;

        Capacity(Limits limits) {
            calls = new Places(limits.calls());
            streams = new Places(limits.streams());
            watches = new Places(limits.watches());
            callRequests = new Budget(limits.bufferedBytes());
            streamRequests = new Budget(limits.bufferedBytes());
            responses = new ResponseRoom(2 * limits.bufferedBytes());
        }
    }

    final Places.Share calls;
    final Places.Share streams;
    final Budget.Share callRequests;
    final Budget.Share streamRequests;
    final ResponseRoom.Share responses;
    private final Places.Share watches;

    /** Whether a health probe is in progress. Confined to the connection's event loop. */
    private boolean probing;

    Connection(Capacity capacity) {
        calls = capacity.calls.new Share();
        streams = capacity.streams.new Share();
        watches = capacity.watches.new Share();
        callRequests = capacity.callRequests.new Share();
        streamRequests = capacity.streamRequests.new Share();
        responses = capacity.responses.new Share();
    }

    public Places.Share watches() {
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
