package dev.coracle.internal.management.status;

import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.TcpNetworkFactory;
import dev.coracle.internal.requests.rpc.MemberRpcs;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.transport.tcp.CallException;
import dev.coracle.transport.tcp.TlsCredentials;
import dev.coracle.transport.tcp.internal.optional.GrpcSupport;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** Fetches a node's Raft status in raftify's JSON format. */
public final class DebugStateRpc {

    private DebugStateRpc() {}

    /**
     * Asks the node at the given address, and waits for its response.
     *
     * @param credentials the TLS credentials, or null for an unencrypted connection
     * @throws CompletionException if the request fails
     */
    public static String fetch(String address, @Nullable TlsCredentials credentials, Duration timeout) {
        try (Caller caller = new TcpNetworkFactory().caller(credentials)) {
            try {
                return new String(
                        caller.call(address, MemberRpcs.DEBUG_STATE.number(), new byte[0], timeout)
                                .join(),
                        StandardCharsets.UTF_8);
            } catch (CompletionException e) {
                // Members of raftify and of earlier releases offer their status only through raftify's service.
                boolean unknown = RpcClientUtils.is(CallException.Kind.UNKNOWN_METHOD, e)
                        || RpcClientUtils.is(CallException.Kind.REFUSED, e);
                // Without gRPC, a member of raftify closes the connection without a response.
                if (GrpcSupport.INSTALLED.isEmpty()
                        && (unknown || RpcClientUtils.is(CallException.Kind.UNREACHABLE, e))) {
                    throw new CompletionException(new IOException(
                            RpcClientUtils.text(e) + ". Describing a member of raftify or of an earlier release "
                                    + GrpcSupport.NEEDS_MODULE,
                            e.getCause()));
                }
                if (!unknown) {
                    throw e;
                }
                return caller.raftService(address).debugNode(timeout).join().resultJson();
            }
        }
    }
}
