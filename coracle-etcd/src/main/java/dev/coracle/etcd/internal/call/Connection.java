package dev.coracle.etcd.internal.call;

/** What the calls of one connection have in common: above all, its shares of the server's limits. */
public final class Connection {
    /** What the connections of a server share. */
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

    /** Confined to the connection's event loop. */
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

    /** Notes that the client has made the read with which a probe of health begins. */
    public void beginProbe() {
        probing = true;
    }

    /** Ends a probe of health, and returns whether one had begun. */
    public boolean maybeEndProbe() {
        boolean begun = probing;
        probing = false;
        return begun;
    }
}
