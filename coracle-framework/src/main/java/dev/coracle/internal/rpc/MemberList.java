package dev.coracle.internal.rpc;

import dev.coracle.Member;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.raft.RawNode;
import java.util.ArrayList;
import java.util.List;

/**
 * The reply to {@link CallKind#MEMBERS}.
 *
 * @param leader the leader's id, or {@link RawNode#NONE} if unknown
 * @param cluster {@link ClusterIdentity#UNKNOWN} from older members, which do not send it
 * @param wrapsResults whether the member's result codec is {@code Codec.nullable}; older members do not send it
 */
public record MemberList(long leader, List<Member> members, ClusterIdentity cluster, boolean wrapsResults) {
    private static final Member.Role[] ROLES = {Member.Role.LEADER, Member.Role.VOTER, Member.Role.LEARNER};

    /** The minimum size of an encoded member: id, role and address length. */
    private static final int MIN_BYTES = Long.BYTES + 1 + Integer.BYTES;

    /** The leader's address, or empty if unknown. */
    public String leaderAddress() {
        return members.stream()
                .filter(member -> member.id() == leader)
                .map(Member::address)
                .findFirst()
                .orElse("");
    }

    public boolean isFromOlderMember() {
        return cluster.id() == 0;
    }

    public byte[] encode() {
        ByteWriter out = new ByteWriter().int64(leader).int32(members.size());
        for (Member member : members) {
            out.int64(member.id()).int8(List.of(ROLES).indexOf(member.role())).text(member.address());
        }
        return out.int64(cluster.id()).text(cluster.name()).bool(wrapsResults).toByteArray();
    }

    /** Ignores trailing bytes, which later versions may add. */
    static MemberList decode(byte[] bytes) throws MalformedException {
        ByteReader in = new ByteReader(bytes);
        long leader = in.int64("leader");
        List<Member> members = new ArrayList<>();
        for (int i = in.count("members", MIN_BYTES); i > 0; i--) {
            long id = in.int64("id");
            int role = in.int8("role");
            ByteReader.require(role < ROLES.length, "role", role + " is not known here");
            ByteReader.require(
                    id != 0 && !RawNode.isLocalThread(id),
                    "id",
                    Long.toUnsignedString(id) + " is not a valid member id");
            members.add(new Member(id, in.text("address"), ROLES[role]));
        }
        ClusterIdentity cluster = in.hasMore()
                ? new ClusterIdentity(in.int64("clusterId"), in.text("clusterName"))
                : ClusterIdentity.UNKNOWN;
        boolean wrapsResults = in.hasMore() && in.bool("wrapsResults");
        return new MemberList(leader, List.copyOf(members), cluster, wrapsResults);
    }
}
