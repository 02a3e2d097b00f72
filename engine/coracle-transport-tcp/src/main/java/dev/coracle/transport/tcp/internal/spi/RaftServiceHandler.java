package dev.coracle.transport.tcp.internal.spi;

import dev.coracle.codec.raftify.ChangeConfigArgs;
import dev.coracle.codec.raftify.ChangeConfigResponse;
import dev.coracle.codec.raftify.DebugNodeResponse;
import dev.coracle.codec.raftify.Empty;
import dev.coracle.codec.raftify.GetPeersResponse;
import dev.coracle.codec.raftify.Peers;
import dev.coracle.codec.raftify.ProposeArgs;
import dev.coracle.codec.raftify.ProposeResponse;
import dev.coracle.codec.raftify.RequestIdArgs;
import dev.coracle.codec.raftify.RequestIdResponse;

/**
 * Handles the requests of raftify's gRPC service, and responds immediately or later. The transport
 * handles the service's {@code SendMessage} method itself. The methods run on one of a few transport threads, so slow
 * work must be handed to another thread. An exception is reported to the caller.
 */
public interface RaftServiceHandler {
    /**
     * Completes one request. Only the first outcome counts, and later ones are ignored. The methods may be called on
     * any thread, and never block.
     *
     * @param <R> the type of the response
     */
    interface Reply<R> {
        /** Sends the response to the caller. */
        void done(R response);

        /** Fails the call with an error message, for a response type that has no error field. */
        void failed(String text);
    }

    /** Handles a joining node's request for a node ID and the list of members. */
    void requestId(RequestIdArgs args, Reply<RequestIdResponse> reply);

    /** Handles a request to change the cluster's membership. */
    void changeConfig(ChangeConfigArgs args, Reply<ChangeConfigResponse> reply);

    /** Handles a request to propose a log entry, and responds when the entry has been applied. */
    void propose(ProposeArgs args, Reply<ProposeResponse> reply);

    /** Handles a request for the list of members, and responds with it as JSON. */
    void getPeers(Reply<GetPeersResponse> reply);

    /** Handles a request to replace this node's list of members and their addresses. */
    void setPeers(Peers peers, Reply<Empty> reply);

    /** Handles a request to leave a joint configuration. */
    void leaveJoint(Reply<Empty> reply);

    /** Handles a request for this node's Raft status, and responds with it as JSON. */
    void debugNode(Reply<DebugNodeResponse> reply);

    /** Handles a request to take a snapshot. */
    void createSnapshot(Reply<Empty> reply);
}
