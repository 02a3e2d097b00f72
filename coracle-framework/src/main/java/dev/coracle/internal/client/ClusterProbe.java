package dev.coracle.internal.client;

import dev.coracle.Caller;
import dev.coracle.internal.base.ProtocolErrorPhrase;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.membership.ReserveMemberIdTask;
import dev.coracle.internal.request.LeaderTaskCodec;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.internal.rpc.ClusterIdentity;
import dev.coracle.internal.rpc.MemberList;
import dev.coracle.internal.rpc.RpcClientUtils;
import dev.coracle.node.Failure;
import dev.coracle.raft.RawNode;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** Determines which cluster listens at an address. */
final class ClusterProbe {
    private static final long GUESSED_ID = -1;

    private ClusterProbe() {}

    /**
     * Requests the ID and name of the cluster at an address. The name may be empty if the member runs an older version.
     */
    static CompletableFuture<ClusterIdentity> at(Caller caller, String address, Duration timeout) {
        return RpcClientUtils.members(caller, 0, address, timeout)
                .thenCompose(list -> list.isFromOlderMember()
                        ? olderId(caller, address, timeout)
                                .thenCompose(id -> olderName(caller, id, address, list, timeout)
                                        .thenApply(name -> new ClusterIdentity(id, name)))
                        : CompletableFuture.completedFuture(list.cluster()));
    }

    /**
     * Determines the cluster ID of a member of an older version, by calling it with a wrong ID and parsing the real ID
     * from the error message. {@link CallKind#IDENTIFY} is not used, because a client's certificate may lack the role
     * that it requires.
     */
    private static CompletableFuture<Long> olderId(Caller caller, String address, Duration timeout) {
        return RpcClientUtils.members(caller, GUESSED_ID, address, timeout).handle((list, error) -> {
            if (error == null) {
                return GUESSED_ID;
            }
            return ProtocolErrorPhrase.clusterIdIn(RpcClientUtils.text(error))
                    .orElseThrow(() -> new CompletionException(RpcClientUtils.cause(error)));
        });
    }

    /**
     * Determines the cluster name of a member of an older version, by asking to join a cluster with an empty name and
     * parsing the real name from the error message. The request is always refused, because no cluster has an empty
     * name.
     */
    private static CompletableFuture<String> olderName(
            Caller caller, long id, String address, MemberList list, Duration timeout) {
        if (list.leader() == RawNode.NONE) {
            return CompletableFuture.completedFuture("");
        }
        // The member forwards this request to its leader, which may be down. Limit that to a fifth of the timeout,
        // because the wait also delays clients that do not need the cluster's name.
        byte[] request = LeaderTaskCodec.request(new ReserveMemberIdTask("", address, 0), true, timeout.toNanos() / 5);
        return RpcClientUtils.send(caller, id, address, CallKind.JOIN_TICKET, request, timeout)
                .thenApply(RpcClientUtils.decoding(address, reply -> {
                    Failure refusal = LeaderTaskCodec.readFailure(new ByteReader(reply));
                    return refusal == null ? "" : ProtocolErrorPhrase.clusterNameIn(refusal.text());
                }))
                .exceptionally(error -> "");
    }
}
