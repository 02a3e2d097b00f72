package dev.coracle.internal.requests.route;

import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.records.CodecSchema;
import dev.coracle.internal.requests.retry.LeaderTask;
import dev.coracle.internal.requests.retry.LeaderTaskCodec;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.rpc.MemberAttributes;
import dev.coracle.internal.requests.rpc.MemberRpcs;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.raft.Check;
import dev.coracle.raft.RawNode;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Gets the attributes of a group's leader. Any member responds to {@link MemberRpcs#MEMBERS}, so the sender converts the
 * response to that of a task. A {@link RemoteRequestRouter} then follows the leader as for any other request.
 */
public record LeaderAttributesTask() implements LeaderTask<Map<String, String>> {
    /** Sends one attempt, and returns the response in {@link LeaderTaskCodec}'s format. */
    CompletableFuture<byte[]> send(RequestDestination destination, long leftNanos) {
        RequestTargetMember target = destination.target();
        String address = target.peer.address;
        return MemberRpcs.MEMBERS
                .call(
                        target.caller,
                        target.clusterId,
                        address,
                        new MemberRpcs.Receiver(RawNode.NONE),
                        Duration.ofNanos(leftNanos))
                .thenApply(reply -> {
                    long leader = reply.list().leader();
                    boolean leads =
                            reply.responder() == 0 ? destination.leads(reply.list()) : reply.responder() == leader;
                    return leads
                            ? LeaderTaskCodec.result(this, reply.values(), "")
                            : LeaderTaskCodec.failure(new Failure(
                                    Failure.Kind.NOT_LEADER,
                                    leader,
                                    address + " is not the leader, which the client must reach directly"));
                });
    }

    @Override
    public Rpc<?, ?> rpc() {
        return MemberRpcs.MEMBERS;
    }

    @Override
    public boolean isIdempotent() {
        return true;
    }

    @Override
    public boolean hasTryTimeout() {
        return true;
    }

    @Override
    public boolean isReadOnly() {
        return true;
    }

    @Override
    public void write(ByteWriter out) {
        throw Check.unreachable("the task sends its own request");
    }

    @Override
    public void perform(LeaderTaskContext local, long deadlineNanos, Reply<Map<String, String>> reply) {
        throw Check.unreachable("the task sends its own request");
    }

    @Override
    public void writeResult(Map<String, String> result, ByteWriter out) {
        MemberAttributes.VALUES.write(result, out);
    }

    @Override
    public Map<String, String> readResult(ByteReader in, @Nullable CodecSchema written) throws MalformedException {
        return MemberAttributes.VALUES.read(in);
    }
}
