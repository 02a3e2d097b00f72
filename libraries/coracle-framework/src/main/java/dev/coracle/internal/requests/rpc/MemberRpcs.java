package dev.coracle.internal.requests.rpc;

import static dev.coracle.internal.foundation.bytes.WireFormat.NOTHING;
import static dev.coracle.internal.foundation.bytes.WireFormat.REST;
import static dev.coracle.internal.foundation.bytes.WireFormat.fieldsOf;

import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.bytes.WireFormat;
import dev.coracle.internal.requests.rpc.Rpc.Purpose;
import dev.coracle.internal.requests.rpc.Rpc.Role;
import org.jspecify.annotations.Nullable;

/** The RPCs that any member serves, and that several components call. */
public final class MemberRpcs {
    /** Returns the receiver's identity. */
    public static final Rpc<VoidResult, RemoteMemberIdentity> IDENTIFY =
            Rpc.of(1, Role.MEMBER, Purpose.OPERATION, NOTHING, RemoteMemberIdentity.FORMAT);

    /** Returns the name of the receiver's wire protocol ({@code Dialect}), in UTF-8. */
    public static final Rpc<VoidResult, byte[]> DIALECT = Rpc.of(14, Role.CLIENT, Purpose.OPERATION, NOTHING, REST);

    /** Waits until the receiver has applied the log up to an index, and returns its priority as a leader. */
    public static final Rpc<AwaitApplied, Long> AWAIT_APPLIED =
            Rpc.of(19, Role.CLIENT, Purpose.PRECONDITION, fieldsOf(AwaitApplied.class), WireFormat.int64("priority"));

    /** Returns the members and the leader. A request that has a receiver, even 0, also gets the attributes. */
    public static final Rpc<Receiver, MemberAttributes> MEMBERS =
            Rpc.of(21, Role.CLIENT, Purpose.OPERATION, fieldsOf(Receiver.class), MemberAttributes.FORMAT);

    /** Takes a snapshot on the receiver, and returns its index. */
    public static final Rpc<Timeout, Long> SNAPSHOT =
            Rpc.of(23, Role.ADMINISTRATOR, Purpose.OPERATION, fieldsOf(Timeout.class), WireFormat.int64("index"));

    /** Returns the receiver's Raft status in raftify's JSON format, in UTF-8. */
    public static final Rpc<VoidResult, byte[]> DEBUG_STATE =
            Rpc.of(28, Role.ADMINISTRATOR, Purpose.OPERATION, NOTHING, REST);

    /** A request without arguments. */
    public record Receiver(@Nullable Long receiver) implements AddressedRequest {}

    /** A request whose only argument is the time for which the caller waits. */
    public record Timeout(long leftNanos, @Nullable Long receiver) implements AddressedRequest {}

    /**
     * A request that waits for a log index.
     *
     * @param asSuccessor whether the receiver must refuse unless it is healthy and its application is running
     * @param leaderStops whether the sender may hand over to the receiver even if the receiver refuses
     */
    public record AwaitApplied(
            long index,
            long leftNanos,
            @Nullable Long receiver,
            @Nullable Boolean asSuccessor,
            @Nullable Boolean leaderStops)
            implements AddressedRequest {
        public static AwaitApplied at(long receiver, long index, long leftNanos) {
            return new AwaitApplied(index, leftNanos, receiver, null, null);
        }
    }

    private MemberRpcs() {}
}
